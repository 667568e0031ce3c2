package cluster

import (
	"bufio"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/gobwas/ws"
	"github.com/gobwas/ws/wsutil"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/ticket"
	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/internal/sched"
)

const textEvent = "google.protobuf.StringValue"

var (
	loungeEnter  = actors.NewCommand[diaryText, *actors.Rights]("lounge", "Enter")
	loungeExit   = actors.NewCommand[*actors.Departure, diaryText]("lounge", "Exit")
	loungeDo     = actors.NewCommand[diaryText, diaryText]("lounge", "Do")
	loungeLog    = actors.NewQuery[diaryText, diaryText]("lounge", "Log")
	loungeWave   = actors.NewBroadcast[diaryText]("lounge", "Wave")
	loungeNotice = actors.NewBroadcast[diaryText]("lounge", "Notice")
)

// lounge logs its joins and departures. Do takes a verb and a text.
func lounge(grace time.Duration) *actors.Behavior {
	return actors.Define("lounge",
		actors.Presence(loungeEnter, loungeExit, grace), loungeWave, loungeNotice, actors.PublicEvent[diaryText](),
		actors.On(loungeEnter, func(tx *actors.Tx[diaryText], m diaryText) (*actors.Rights, error) {
			if m.GetValue() == "rude" {
				return nil, actors.Reject("rude", "stay out")
			}
			tx.State.Value += "+" + tx.Caller().Name + " "
			return &actors.Rights{Send: []string{"Wave"}, Listen: []string{"Wave", "Notice"}}, nil
		}),
		actors.On(loungeExit, func(tx *actors.Tx[diaryText], d *actors.Departure) (diaryText, error) {
			tx.State.Value += "-" + tx.Caller().Name + ":" + strings.TrimPrefix(d.GetReason().String(), "REASON_") + " "
			return tx.State, nil
		}),
		actors.On(loungeDo, doInLounge),
		actors.Read(loungeLog, func(v actors.View[diaryText], _ diaryText) (diaryText, error) { return v.State, nil }),
	)
}

func doInLounge(tx *actors.Tx[diaryText], m diaryText) (diaryText, error) {
	switch verb, text, _ := strings.Cut(m.GetValue(), " "); verb {
	case "say":
		tx.Emit(wrapperspb.Bytes([]byte("private")))
		tx.Emit(wrapperspb.String(text))
	case "announce":
		loungeNotice.Send(tx, wrapperspb.String(text))
	case "together":
		loungeNotice.Send(tx, wrapperspb.String(text))
		loungeDo.Send(tx, "other", wrapperspb.String(text), actors.Atomic())
	case "reject":
		loungeNotice.Send(tx, m)
		return nil, actors.Reject("no", "no")
	case "mute":
		tx.SetRights(text, &actors.Rights{Listen: []string{"Notice"}})
	case "dismiss":
		tx.Dismiss(text)
	case "delete":
		tx.Delete()
	}
	return m, nil
}

func startLounges(t *testing.T, nodes int, grace time.Duration, change func(*Config)) *site {
	t.Helper()
	return startSite(t, nodes, func(cfg *Config) {
		cfg.Behaviors = []*actors.Behavior{lounge(grace), diary()}
		if change != nil {
			change(cfg)
		}
	})
}

// guestTicket allows all of a user's own diary, and the lounges below eu/.
func guestTicket(user string) ticket.Ticket {
	return ticket.Ticket{Subject: user, Grants: []ticket.Grant{
		{Kind: "lounge", KeyPrefixes: []string{"eu/"}, Methods: []string{"Enter", "Do", "Log", textEvent}},
		{Kind: "diary", Keys: []string{user}, Methods: []string{"Write", "Read", "Who", "Fail", "(list)"}, ReadState: true},
	}}
}

// guest opens a socket of a user, whose sockets all belong to one client.
func (s *site) guest(node, user string) *testSocket {
	s.t.Helper()
	return openSocket(s.t, s.Node(node).Addr()).hello(s.issue("admin", guestTicket(user)))
}

// awaitLog waits until the lounge eu/1 has a log of some length, and compares it.
func (s *site) awaitLog(want string) {
	s.t.Helper()
	got, err := loungeLog.WaitUntil(within(s.t, 3*patience), s.dial("admin"), "eu/1", nil, func(log diaryText) bool {
		return strings.Count(log.GetValue(), " ") >= strings.Count(want, " ")
	})
	if err != nil || got.GetValue() != want {
		s.t.Fatalf("the log is %q, %v; want %q", got.GetValue(), err, want)
	}
}

// testSocket speaks the messages of docs/reference/socket.md. It answers pings until a test leaves many messages unread.
type testSocket struct {
	t        testing.TB
	conn     net.Conn
	client   string
	lastID   uint64
	arrivals chan socketMessage
	// skipped are the messages for other IDs that came before an expected one.
	skipped []socketMessage
}

type socketMessage struct {
	apitypes.SocketMessage
	text string
}

func dialSocket(t testing.TB, address string) net.Conn {
	t.Helper()
	conn, _, _, err := ws.Dialer{NetDial: sched.Dial}.Dial(t.Context(), "ws://"+address+apitypes.SocketPath)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { conn.Close() })
	return conn
}

func openSocket(t testing.TB, address string) *testSocket {
	t.Helper()
	s := &testSocket{t: t, conn: dialSocket(t, address), arrivals: make(chan socketMessage, 16)}
	go s.read()
	return s
}

func (s *testSocket) read() {
	defer close(s.arrivals)
	both := struct {
		io.Reader
		io.Writer
	}{bufio.NewReader(s.conn), io.Discard}
	for {
		text, err := wsutil.ReadServerText(both)
		if err != nil {
			return
		}
		m := socketMessage{text: string(text)}
		if err := json.Unmarshal(text, &m.SocketMessage); err != nil {
			panic(fmt.Sprintf("the node sent %q: %v", text, err))
		}
		if m.Type == apitypes.SocketHeartbeat {
			s.write(ws.NewPongFrame(nil))
			continue
		}
		select {
		case s.arrivals <- m:
		case <-s.t.Context().Done():
			return
		}
	}
}

func (s *testSocket) write(f ws.Frame) {
	_, _ = s.conn.Write(ws.MustCompileFrame(ws.MaskFrame(f))) // the next message tells why the socket has ended
}

func (s *testSocket) send(format string, args ...any) {
	s.write(ws.NewTextFrame(fmt.Appendf(nil, format, args...)))
}

func (s *testSocket) close(status ws.StatusCode) {
	s.write(ws.NewCloseFrame(ws.NewCloseFrameBody(status, "")))
}

func (s *testSocket) hello(token string) *testSocket {
	s.t.Helper()
	s.send(`{"type":"hello","token":%q,"session":"the same for all users"}`, token)
	s.client = s.expect(0, `"type":"hello"`).Client
	return s
}

// request sends a message about an actor, and returns its ID.
func (s *testSocket) request(what, actor, fields string, args ...any) uint64 {
	kind, key, _ := strings.Cut(actor, "/")
	s.lastID++
	s.send(`{"type":%q,"id":%d,"kind":%q,"key":%q,%s}`, what, s.lastID, kind, key, fmt.Sprintf(fields, args...))
	return s.lastID
}

// expect returns the next message with an ID, which must contain a text.
func (s *testSocket) expect(id uint64, part string) socketMessage {
	s.t.Helper()
	for {
		if i := slices.IndexFunc(s.skipped, func(m socketMessage) bool { return m.ID == id }); i >= 0 {
			m := s.skipped[i]
			s.skipped = slices.Delete(s.skipped, i, i+1)
			if !strings.Contains(m.text, part) {
				s.t.Fatalf("got %.300s; want %s", m.text, part)
			}
			return m
		}
		select {
		case m, open := <-s.arrivals:
			if !open {
				s.t.Fatalf("the socket ended before %s; it had sent %.300v", part, s.skipped)
			}
			s.skipped = append(s.skipped, m)
		case <-time.After(patience):
			s.t.Fatalf("no message with the ID %d and %s", id, part)
		}
	}
}

// join joins the lounge eu/1, or resumes there. Like any client, it repeats a request that may succeed later.
func (s *testSocket) join(fields string) uint64 {
	s.t.Helper()
	for {
		id := s.request("join", "lounge/eu/1", "%s", fields)
		m := s.expect(id, "")
		if m.Type == apitypes.SocketJoined {
			return id
		}
		if m.Error.Code != "unavailable" && m.Error.Code != "overloaded" {
			s.t.Fatalf("join: %s", m.text)
		}
	}
}

// do calls the lounge eu/1.
func (s *testSocket) do(text string, status int) {
	s.t.Helper()
	s.expect(s.request("call", "lounge/eu/1", `"method":"Do","request":%q,"timeout_ms":20000`, text), fmt.Sprintf(`"status":%d`, status))
}

func (s *testSocket) broadcast(id uint64, name, text string) {
	s.send(`{"type":"broadcast","id":%d,"name":%q,"data":%q}`, id, name, text)
}
