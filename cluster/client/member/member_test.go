package member_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/gobwas/ws"
	"github.com/gobwas/ws/wsutil"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/client/member"
	"github.com/ringmaster/ringmaster/cluster/ticket"
	"github.com/ringmaster/ringmaster/internal/apitypes"
)

var note = actors.NewBroadcast[*wrapperspb.StringValue]("lock", "Note")

// peer is a fake node's end of a socket, after the client's first two messages.
type peer struct {
	net.Conn
	hello, join apitypes.SocketRequest
}

func (p *peer) send(format string, args ...any) {
	wsutil.WriteServerText(p, fmt.Appendf(nil, format, args...))
}

func (p *peer) receive() (r apitypes.SocketRequest) {
	text, _ := wsutil.ReadClientText(p)
	json.Unmarshal(text, &r)
	return r
}

// joinFake joins at a fake node, which leaves all but the first join to the test.
func joinFake(t *testing.T, cfg member.Config) (*member.Member, <-chan *peer) {
	peers := make(chan *peer, 16)
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		conn, _, _, err := ws.UpgradeHTTP(r, w)
		if err != nil {
			return
		}
		context.AfterFunc(t.Context(), func() { conn.Close() })
		p := &peer{Conn: conn}
		p.hello = p.receive()
		p.join = p.receive()
		p.send(`{"type":"hello","client":"c1","heartbeat_ms":3600000}`)
		if !p.join.Resume {
			p.send(`{"id":1,"type":"joined","send":["Note"]}`)
		}
		if p.join.Type == apitypes.SocketJoin {
			peers <- p
		}
	}))
	t.Cleanup(server.Close)
	cfg.Nodes = []string{server.URL}
	m, err := member.Join(t.Context(), cfg, Acquire, "report", nil)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { m.Leave(t.Context()) })
	return m, peers
}

func TestMemberResumesAfterSilenceButNeverRejoins(t *testing.T) {
	m, peers := joinFake(t, member.Config{})
	first := <-peers
	m.WhileConnected(t.Context(), func(ctx context.Context) error {
		first.send(`{"type":"hello","client":"c1","heartbeat_ms":1}`)
		<-ctx.Done()
		return nil
	})
	second := <-peers
	if second.hello.Session != first.hello.Session || !second.join.Resume || second.join.Attempt <= first.join.Attempt {
		t.Errorf("got %+v after %+v", second, first)
	}
	if err := member.Send(m, note, wrapperspb.String("")); actors.CodeOf(err) != actors.CodeUnavailable {
		t.Errorf("a broadcast without a connection: %v", err)
	}
	second.send(`{"id":1,"type":"end","error":{"code":"not_member"}}`)
	if err := m.WhileConnected(t.Context(), nil); !errors.Is(err, member.ErrNotMember) {
		t.Errorf("got %v", err)
	}
}

func TestJoinOutlastsBackoffButNotFailure(t *testing.T) {
	var attempts atomic.Int64
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		conn, _, _, err := ws.UpgradeHTTP(r, w)
		if err != nil {
			return
		}
		defer conn.Close()
		p := &peer{Conn: conn}
		p.hello = p.receive()
		p.join = p.receive()
		p.send(`{"id":1,"type":"end","error":{"code":"failed","retry_after_ms":%d}}`, 2-attempts.Add(1))
	}))
	defer server.Close()
	_, err := member.Join(t.Context(), member.Config{Nodes: []string{server.URL}}, Acquire, "report", nil)
	if actors.CodeOf(err) != actors.CodeFailed || attempts.Load() != 2 {
		t.Errorf("got %v after %d attempts", err, attempts.Load())
	}
}

func TestLeaveOutlastsItsSocket(t *testing.T) {
	m, peers := joinFake(t, member.Config{})
	left := make(chan error, 1)
	go func() { left <- m.Leave(t.Context()) }()
	for _, code := range []string{"unavailable", "not_member"} {
		p := <-peers
		if got := p.receive(); got.Type != apitypes.SocketCancel {
			t.Fatalf("got %+v", got)
		}
		p.send(`{"id":1,"type":"end","error":{"code":%q}}`, code)
	}
	if err := <-left; err != nil {
		t.Error(err)
	}
}

func TestTicketIsRenewedOnItsSocket(t *testing.T) {
	var calls atomic.Int64
	_, peers := joinFake(t, member.Config{Token: func(context.Context) (string, error) {
		return ticket.Issue("secret", ticket.Ticket{
			Actor: actors.ActorID{Kind: "lock", Key: "report"}, Methods: []string{"Acquire"}, Subject: "ann", Lifetime: time.Second,
			Claims: map[string][]string{"number": {strconv.FormatInt(calls.Add(1), 10)}},
		})
	}})
	p := <-peers
	if got := p.receive(); got.Type != apitypes.SocketHello || got.Token == "" || got.Token == p.hello.Token {
		t.Errorf("got %+v", got)
	}
}

func TestSlowListenerLosesOnlyOldBroadcasts(t *testing.T) {
	m, peers := joinFake(t, member.Config{})
	p := <-peers
	notes := member.Listen(t.Context(), m, note)
	for i := range cap(notes) + 10 {
		p.send(`{"id":1,"type":"broadcast","name":"Note","data":"%d"}`, i)
	}
	ws.WriteFrame(p, ws.NewPingFrame(nil))
	if f, err := ws.ReadHeader(p); f.OpCode != ws.OpPong {
		t.Fatalf("the answer to a ping is %v, %v", f, err)
	}
	if oldest := <-notes; oldest.Message.GetValue() != "10" {
		t.Errorf("the oldest broadcast is %v", oldest)
	}
}

func TestSendChecksRightsAndSize(t *testing.T) {
	m, _ := joinFake(t, member.Config{})
	other := actors.NewBroadcast[*wrapperspb.StringValue]("lock", "Other")
	if err := member.Send(m, other, wrapperspb.String("")); actors.CodeOf(err) != actors.CodeForbidden {
		t.Errorf("without the right: %v", err)
	}
	large := wrapperspb.String(strings.Repeat("x", actors.BroadcastBytesMax))
	if err := member.Send(m, note, large); actors.CodeOf(err) != actors.CodeInvalid {
		t.Errorf("above the limit: %v", err)
	}
}
