package cluster

import (
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/gobwas/ws"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/ticket"
	"github.com/ringmaster/ringmaster/internal/apitypes"
)

func TestSocketCallsAndLiveQueries(t *testing.T) {
	inVirtualTime(t, testSocketCallsAndLiveQueries)
}

func testSocketCallsAndLiveQueries(t *testing.T) {
	s := startLounges(t, 1, time.Second, nil)
	sk := s.guest("n1", "ann")
	live := sk.request("live", "diary/ann", `"method":"Read"`)
	who := sk.request("live", "diary/ann", `"method":"Who"`)
	sk.expect(live, `"reply":""`)
	sk.expect(who, "map[]")
	sk.expect(sk.request("call", "diary/ann", `"method":"Write","request":"a","idempotency_key":"k"`), `"reply":"ann:a "`)
	repeated := httpRequest("POST /v1/actors/diary/ann/Write", `"a"`, "Idempotency-Key", "k")
	s.expect(s.ticket("ann", "ann", 0), repeated, http.StatusOK, `"ann:a "`)
	digest := sk.expect(live, `"reply":"ann:a "`).Digest
	sk.expect(sk.request("live", "diary/ann", `"method":"Read","digest":%q`, digest), digest+`"}`)

	for _, tc := range []struct{ what, actor, fields, want string }{
		{"call", "diary/bob", `"method":"Read"`, "forbidden"},
		{"call", "diary/eu/1", `"method":"Read"`, "forbidden"},
		{"call", "diary/ann", `"delete":true`, "forbidden"},
		{"call", "diary/ann", `"method":"Write","idempotencyKey":"k"`, "unknown field"},
		{"call", "diary/ann", `"method":"Fail"`, "cannot read"},
		{"live", "diary/ann", `"method":"Fail"`, "cannot read"},
		{"live", "diary/bob", `"method":"Read"`, "forbidden"},
		{"live", "diary/ann", `"method":"Write"`, "is a command"},
		{"join", "lounge/ann", `"resume":true`, "forbidden"},
		{"join", "diary/ann", `"attempt":1`, "needs actors.Presence"},
		{"join", "lounge/eu/1", `"caller":{"name":"bob"}`, "chaos run"},
		{"events", "lounge/us/1", `"types":["` + textEvent + `"]`, "forbidden"},
		{"events", "lounge/eu/1", `"types":["google.protobuf.BytesValue"]`, "forbidden"},
		{"events", "lounge/eu/1", `"types":["` + textEvent + `"],"from":"x"`, "invalid position"},
		{"watch", "lounge/eu/1", `"from":"now"`, "no message of the type"},
	} {
		sk.expect(sk.request(tc.what, tc.actor, "%s", tc.fields), tc.want)
	}

	renewed := guestTicket("ann")
	renewed.Claims = map[string][]string{"plan": {"pro"}}
	renewed.Grants[1].Methods = []string{"Who"}
	sk.hello(s.issue("admin", renewed))
	sk.expect(who, "plan:[pro]")
	sk.expect(live, "forbidden")
	sk.send(`{"type":"hello","token":%q}`, s.issue("admin", guestTicket("bob")))
	sk.expect(0, "another user")
}

func TestSocketEndsWithItsTicketUnlessRenewed(t *testing.T) {
	inVirtualTime(t, testSocketEndsWithItsTicketUnlessRenewed)
}

func testSocketEndsWithItsTicketUnlessRenewed(t *testing.T) {
	s := startLounges(t, 1, time.Second, nil)
	renewed := openSocket(t, s.Addrs()[0])
	expiring := openSocket(t, s.Addrs()[0])
	short := s.ticket("ann", "ann", 5*time.Second)
	renewed.hello(short).hello(s.ticket("ann", "ann", time.Hour))
	expiring.hello(short).expect(0, "has expired")
	renewed.expect(renewed.request("call", "diary/ann", `"method":"Read"`), `"status":200`)
}

func TestGrantsKeepKindsApart(t *testing.T) {
	inVirtualTime(t, testGrantsKeepKindsApart)
}

func testGrantsKeepKindsApart(t *testing.T) {
	s := startLounges(t, 1, time.Second, nil)
	for _, key := range []string{"ann", "bob", "eu%2F1"} {
		s.expect("admin", httpRequest("POST /v1/actors/diary/"+key+"/Write", `"x"`), http.StatusOK, "")
	}
	rights := guestTicket("ann")
	rights.Grants = append(rights.Grants, ticket.Grant{Kind: "diary", Keys: []string{"bob"}, Methods: []string{"Who"}})
	token := s.issue("admin", rights)
	for line, status := range map[string]int{
		"POST /v1/actors/diary/ann/Read": 200, "GET /v1/actors/diary/ann": 200, "POST /v1/actors/diary/bob/Who": 200,
		"POST /v1/actors/lounge/eu%2F1/Log": 200, "POST /v1/actors/diary/bob/Read": 403, "GET /v1/actors/diary/bob": 403,
		"POST /v1/actors/diary/eu%2F1/Read": 403, "POST /v1/actors/lounge/ann/Log": 403, "GET /v1/actors/lounge/eu%2F1": 403,
		"GET /v1/actors/lounge/eu%2F1/watch": 403, "GET /v1/actors/lounge": 403,
	} {
		s.expect(token, httpRequest(line, ""), status, "")
	}
	if keys := s.listAll(token, url.Values{}); !slices.Equal(keys, []string{"ann"}) {
		t.Errorf("the list has %q", keys)
	}
	s.expect(s.issue("backend", rights), httpRequest("POST /v1/actors/lounge/eu%2F1/Log", ""), http.StatusForbidden, "")
	for method, status := range map[string]int{"Enter": 200, textEvent: 200, "Exit": 400, "Write": 404} {
		body := fmt.Sprintf(`{"subject":"ann","grants":[{"kind":"lounge","keys":["a"],"methods":[%q]}]}`, method)
		s.expect("admin", httpRequest("POST /v1/tickets", body), status, "")
	}
}

func TestSocketEventsResumeInOrder(t *testing.T) {
	t.Parallel()
	s := startLounges(t, 2, time.Second, func(cfg *Config) {
		cfg.APILimits.Heartbeat, cfg.APILimits.WriteTimeout = time.Hour, time.Hour
	})
	follow := func(node, from string) (next func(n int) string) {
		sk := s.guest(node, "ann")
		id := sk.request("events", "lounge/eu/1", `"types":[%q],"from":%q`, textEvent, from)
		sk.expect(id, `"type":"position"`)
		return func(n int) string {
			t.Helper()
			m := sk.expect(id, "")
			for m.Type == apitypes.SocketPosition && !m.Gap {
				m = sk.expect(id, "")
			}
			if !strings.Contains(m.text, fmt.Sprintf(`"name":%q,"data":"%d `, textEvent, n)) {
				t.Fatalf("got %.200s; want event %d", m.text, n)
			}
			return m.Position
		}
	}
	const count = 100 // too much for the buffers of a client that reads nothing meanwhile
	quick := follow("n1", "")
	slow := follow("n1", "now")
	speaker := s.guest("n2", "bob")
	var positions []string
	for n := range count {
		speaker.do(fmt.Sprintf("say %d %s", n, strings.Repeat("x", 40<<10)), http.StatusOK)
		positions = append(positions, quick(n))
	}
	resumed := follow("n2", positions[count-3])
	speaker.do(fmt.Sprintf("say %d ", count), http.StatusOK)
	for first, next := range map[int]func(int) string{0: slow, count - 2: resumed, count: quick} {
		for n := first; n <= count; n++ {
			next(n)
		}
	}
}

func TestSocketRefusesBadClients(t *testing.T) {
	inVirtualTime(t, testSocketRefusesBadClients)
}

func testSocketRefusesBadClients(t *testing.T) {
	s := startLounges(t, 1, time.Second, func(cfg *Config) { cfg.APILimits.UserStreams = 2 })
	for first, want := range map[string]string{
		`{"type":"hello"}`: "unauthenticated", `{"type":"hello","token":"admin","session":"1"}`: "generate a random text",
		`{"type":"call","id":1}`: "first message", `{}{}`: "more than one", "\xff": "UTF-8", strings.Repeat(" ", 1<<17): "too_large",
	} {
		sk := openSocket(t, s.Addrs()[0])
		sk.send("%s", first)
		sk.expect(0, want)
	}
	upgrade := []string{"Upgrade", "websocket", "Connection", "Upgrade", "Origin", "https://other.example"}
	s.expect("", httpRequest("GET "+apitypes.SocketPath, "", upgrade...), http.StatusForbidden, "--allow-origin")
	s.expect("", httpRequest("GET "+apitypes.SocketPath, ""), http.StatusBadRequest, "a proxy must")

	greedy := s.guest("n1", "ann")
	for range 20 {
		greedy.expect(greedy.request("live", "diary/ann", `"method":"Read"`), "value")
	}
	greedy.expect(greedy.request("live", "diary/ann", `"method":"Read"`), "--user-streams")
	greedy.close(ws.StatusNormalClosure)
	<-greedy.arrivals
	s.guest("n1", "ann")
	s.guest("n1", "ann")
}

func TestSocketThatFloodsOrNeverReadsIsClosed(t *testing.T) {
	t.Parallel()
	s := startLounges(t, 1, time.Second, func(cfg *Config) { cfg.APILimits.WriteTimeout = 3 * time.Second })
	closed := func(cause string) bool {
		_, metrics := s.do("admin", httpRequest("GET /metrics", ""))
		return strings.Contains(metrics, fmt.Sprintf("ringmaster_sockets_closed_total{cause=%q} 1", cause))
	}
	deaf := s.guest("n1", "deaf")
	deaf.join(`"attempt":1`)
	sk := s.guest("n1", "ann")
	id := sk.join(`"attempt":1`)
	for !closed("unread") {
		for range 20 {
			sk.do("announce "+strings.Repeat("x", actors.BroadcastBytesMax-2), http.StatusOK)
			sk.expect(id, "Notice")
		}
		deaf.write(ws.NewPongFrame(nil))
	}
	s.awaitLog("+deaf +ann -deaf:TIMED_OUT ")

	go func() {
		for range sk.arrivals { // it only keeps reading
		}
	}()
	waitFor(t, "the end of the flood", func() bool {
		for range 1000 {
			sk.broadcast(id, "Wave", "")
		}
		return closed("flood")
	})
}

// FuzzSocket sends each line as a message, and then raw bytes. The node must answer with JSON, not panic, and end the socket.
func FuzzSocket(f *testing.F) {
	cfg := testConfig(f)
	cfg.Behaviors = []*actors.Behavior{lounge(time.Second)}
	cfg.Logger = slog.New(slog.DiscardHandler)
	n := startNode(f, cfg)
	<-n.Ready()
	const actor = `"id":2,"kind":"lounge","key":"a"`
	for _, lines := range []string{
		`{"type":"call",` + actor + `,"method":"Do","request":"say x","idempotency_key":"k","timeout_ms":9}`,
		`{"type":"live",` + actor + `,"method":"Log","digest":"00"}` + "\n" + `{"type":"cancel","id":2}`,
		`{"type":"events",` + actor + `,"types":["` + textEvent + `"],"from":"start"}`,
		`{"type":"join",` + actor + `,"resume":true,"attempt":2}` + "\n" + `{"type":"hello","token":"x"}`,
		`{"type":"broadcast","id":1,"name":"Wave","data":"x"}` + "\n" + `{"type":"cancel","id":1}`,
	} {
		f.Add(lines, ws.MustCompileFrame(ws.MaskFrameWith(ws.NewFrame(ws.OpText, false, []byte("{")), [4]byte{})))
	}
	f.Fuzz(func(t *testing.T, lines string, raw []byte) {
		sk := openSocket(t, n.Addr())
		sk.send(`{"type":"hello"}`)
		if strings.Contains(lines, `"id":1`) {
			sk.join(`"attempt":1`)
		}
		for line := range strings.Lines(lines) {
			sk.send("%s", line)
		}
		_, _ = sk.conn.Write(raw)
		_ = sk.conn.(*net.TCPConn).CloseWrite()
		for m := range sk.arrivals {
			if m.Type == "" || (m.Error != nil && m.Error.Code == apitypes.CodeInternal) {
				t.Errorf("the node sent %s", m.text)
			}
		}
	})
}
