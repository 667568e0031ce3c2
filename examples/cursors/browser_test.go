package main

import (
	"cmp"
	"errors"
	"flag"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/cluster/access"
	"github.com/ringmaster/ringmaster/cluster/ticket"
	"github.com/ringmaster/ringmaster/examples/cursors/board"
	"github.com/ringmaster/ringmaster/examples/webdemo"
	"github.com/ringmaster/ringmaster/internal/dev/testnginx"
	"github.com/ringmaster/ringmaster/internal/dev/testnodes"
	"github.com/ringmaster/ringmaster/internal/sched"
)

var (
	nginx       = flag.String("cursors.nginx", "", "the program nginx, for TestBrowser; 'make chat' sets it")
	screenshots = flag.String("cursors.screenshots", "", "directory for the screenshots of TestBrowser")
)

// asProgram makes the test's binary act as the program, so that no other one has to be built.
const asProgram = "CURSORS_TEST_AS_PROGRAM"

func TestMain(m *testing.M) {
	if os.Getenv(asProgram) != "" {
		main()
		return
	}
	m.Run()
}

// test/browser.mjs uses the page in Chromium. nginx serves the page and three node processes under one origin.
func TestBrowser(t *testing.T) {
	if *nginx == "" {
		t.Skip("needs Node.js, Chromium and nginx: make chat")
	}
	chromium, err := exec.LookPath(cmp.Or(os.Getenv("CHROMIUM"), "chromium"))
	if err != nil {
		t.Fatal(err)
	}
	accessFile := filepath.Join(t.TempDir(), "access.yaml")
	token, err := webdemo.CreateAccessFile(t.Context(), accessFile, board.Kind)
	if err != nil {
		t.Fatal(err)
	}
	n := testnodes.New(t, func(int) *exec.Cmd {
		c := exec.CommandContext(t.Context(), os.Args[0], "--access-file", accessFile)
		c.Env = append(os.Environ(), asProgram+"=1")
		return c
	})
	n.StartAll()
	proxyURL := "http://" + n.SpareAddr(0)
	backend := httptest.NewServer(webdemo.Backend(static, token, []string{proxyURL + "/rm"}, shortTicketForCleo))
	t.Cleanup(backend.Close)
	stop := testnginx.Start(t, *nginx, testnginx.Addrs{
		HTTP: n.SpareAddr(0), GRPC: n.SpareAddr(1), Pages: backend.Listener.Addr().String(), Nodes: n.Addrs,
	})
	t.Cleanup(func() {
		if log := stop(); t.Failed() {
			t.Logf("log of nginx:\n%s", log)
		}
	})
	control := httptest.NewServer(controls(t, n, accessFile, token, backend.URL))
	t.Cleanup(control.Close)

	n.RunScript("test/browser.mjs", chromium, proxyURL, control.URL, *screenshots)
}

func shortTicketForCleo(user string) ticket.Ticket {
	allowed := ticketFor(user)
	if user == "cleo" {
		allowed.Lifetime = 10 * time.Second
	}
	return allowed
}

// controls returns the routes that the script calls.
func controls(t *testing.T, n *testnodes.Cluster, accessFile, token, backendURL string) http.Handler {
	mux := http.NewServeMux()
	mux.HandleFunc("/backend", func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, backendURL) })
	mux.HandleFunc("/ready", func(_ http.ResponseWriter, r *http.Request) { n.AwaitReady(r.Context()) })
	mux.HandleFunc("/restart", func(_ http.ResponseWriter, r *http.Request) {
		node, _ := strconv.Atoi(r.FormValue("arg"))
		if err := n.Stop(node); err != nil {
			t.Error(err)
		}
		n.Start(node)
	})
	mux.HandleFunc("/revoke", func(_ http.ResponseWriter, r *http.Request) {
		user := r.FormValue("arg")
		text, err := ticket.Issue(token, ticketFor(user))
		if err := errors.Join(err, access.RevokeUser(accessFile, user)); err != nil {
			t.Error(err)
		}
		for _, url := range n.URLs { // each node notices the change at its own time
			for testnodes.Status(r.Context(), url+"/v1/actors/board/plan/Who", text) != http.StatusUnauthorized {
				if sched.Sleep(r.Context(), 50*time.Millisecond) != nil {
					return
				}
			}
		}
	})
	return mux
}
