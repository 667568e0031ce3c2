package clients_test

import (
	"flag"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"strconv"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/internal/dev/testnginx"
	"github.com/ringmaster/ringmaster/internal/sched"
)

var (
	nginx     = flag.String("clients.nginx", "", "the program nginx, for TestPages; 'make pages' sets it")
	longPages = flag.Bool("clients.long", false, "let the outage and the slow link of TestPages last for minutes")
)

// A page runs as it is deployed: in two browsers, behind the guide's nginx with TLS and a host name, without --allow-origin.
func TestPages(t *testing.T) {
	if *nginx == "" {
		t.Skip("needs Node.js, Python, Chromium, Firefox, certutil and nginx: make pages")
	}
	s := newStage(t)
	browsers := s.deploy(t)
	inEach := func(name string, test func(*testing.T, *browser)) {
		passed := t.Run(name, func(t *testing.T) {
			for _, b := range browsers {
				t.Run(b.name, func(t *testing.T) {
					t.Parallel()
					test(t, b)
				})
			}
		})
		if !passed {
			t.FailNow() // the page may still be busy
		}
	}
	inEach("first event", func(t *testing.T, b *browser) { b.expect(t, "told", "firstEvent") })
	inEach("hidden component", func(t *testing.T, b *browser) { b.expect(t, "before,hidden,after", "activity") })
	inEach("navigation", testNavigation)
	inEach("change of user", testChangeOfUser)
	inEach("slow link", testSlowLink)
	t.Run("outage", func(t *testing.T) { s.testOutage(t, browsers) })
}

// deploy builds the page, starts nginx, and opens the page in each browser.
func (s *stage) deploy(t *testing.T) (browsers []*browser) {
	s.install(t, ".")
	s.writeTypes(t)
	s.run(t, tool(t, "esbuild"), "deployed.tsx", "--bundle", "--format=esm", "--outdir=out", "--log-level=warning")
	writeCertificates(t, s.dir)
	mux := http.NewServeMux()
	mux.Handle("/", s.controls())
	backend := httptest.NewServer(mux)
	t.Cleanup(backend.Close)
	stop := testnginx.Start(t, *nginx, testnginx.Addrs{
		HTTP: s.nodes.SpareAddr(0), GRPC: s.nodes.SpareAddr(1), Pages: backend.Listener.Addr().String(), Nodes: s.nodes.Addrs,
		Certificate: filepath.Join(s.dir, "site.crt"), Key: filepath.Join(s.dir, "site.key"),
	})
	t.Cleanup(func() {
		if log := stop(); t.Failed() {
			t.Logf("log of nginx:\n%s", log)
		}
	})
	for _, name := range []string{"Chromium", "Firefox"} {
		b := &browser{name: name, link: newSlowLink(t, s.nodes.SpareAddr(0)), orders: make(chan []string, 1), results: make(chan string, 1)}
		mux.Handle("/next/"+name, b)
		b.start(t, s)
		browsers = append(browsers, b)
	}
	return browsers
}

func testNavigation(t *testing.T, b *browser) {
	b.expect(t, "joined", "join", "travel")
	b.expect(t, "loaded", "visit", b.url(otherHost))
	b.expect(t, "+ann -ann:CLOSED ", "log", "travel", "2")
	how := b.do(t, "back")
	t.Log("the page was", how) // a browser may drop a cached page at any time
	if how != "restored" {
		b.expect(t, "joined", "join", "travel")
	}
	b.expect(t, "+ann -ann:CLOSED +ann ", "log", "travel", "3")
}

func testChangeOfUser(t *testing.T, b *browser) {
	b.expect(t, "joined", "join", "users")
	b.expect(t, "no data", "signOut", "users")
	b.expect(t, "+ann -ann:CLOSED ", "log", "users", "2")
	b.expect(t, "signed in", "signIn", "bob")
	b.expect(t, "+ann -ann:CLOSED +bob ", "log", "users", "3")
	b.expect(t, "signed in", "signIn", "ann")
	got := b.do(t, "log", "users", "5")
	if got != "+ann -ann:CLOSED +bob -bob:CLOSED +ann " && got != "+ann -ann:CLOSED +bob +ann -bob:CLOSED " {
		t.Errorf("the log is %q", got)
	}
}

// Each transfer takes longer than the three heartbeats after which both ends have given up a silent socket.
func testSlowLink(t *testing.T, b *browser) {
	rate, broadcasts := int64(35_000), 150
	if *longPages {
		rate, broadcasts = 10_000, 300
	}
	b.link.rate.Store(rate)
	defer b.link.rate.Store(0)
	b.expect(t, "live: 1, call: 1, HTTP: 0, listener: 1", "slowTransfers", adminToken, strconv.Itoa(broadcasts))
}

func (s *stage) testOutage(t *testing.T, browsers []*browser) {
	for _, b := range browsers {
		b.expect(t, "joined", "join", "outage")
	}
	for node := range s.nodes.Addrs {
		s.nodes.Kill(node)
	}
	for _, b := range browsers {
		b.expect(t, "0", "handshakesWhileDown", "outage")
	}
	if *longPages {
		sched.Sleep(t.Context(), 3*time.Minute) // failed handshakes would bring Firefox to its longest delay
	}
	s.nodes.StartAll()
	for _, b := range browsers {
		b.expect(t, "joined", "join", "outage")
		b.expect(t, "+ann ", "log", "outage", "1")
	}
}
