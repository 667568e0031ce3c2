package protoactor

import (
	"bufio"
	"fmt"
	"log/slog"
	"net"
	"slices"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/ringmaster/ringmaster/actors"
	pb "github.com/ringmaster/ringmaster/examples/protoactor/walletpb"
)

func TestSessionsShareDurableWallets(t *testing.T) {
	t.Parallel()
	n := startNode(t, t.TempDir())
	play(t, n, step{"ann", &pb.Amount{Cents: 100}, "100"})
	ann := connect(t, n.Client(), "ann")
	bob := connect(t, n.Client(), "bob")
	ann.expect("balance 100")
	bob.expect("balance 0")

	ann.send("p1 bob 30")
	ann.expect("p1 ok", "balance 70")
	bob.expect("balance 30")

	for line, answer := range map[string]string{
		"p2 bob 71": "p2 rejected bad_payment",
		"p1 bob 31": "p1 error conflict",
		"p3 bob":    "p3 error invalid",
		"p4 bob 1x": "p4 error invalid",
		" bob 1":    " error invalid",
	} {
		ann.send(line)
		ann.expect(answer)
	}

	// Each wallet has its own IDs.
	bob.send("p1 ann 5")
	bob.expect("p1 ok", "balance 25")
	ann.expect("balance 75")
}

func TestPaymentIsRepeatedInANewSession(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	n := startNode(t, dir)
	play(t, n, step{"ann", &pb.Amount{Cents: 100}, "100"})
	ann := connect(t, n.Client(), "ann")
	ann.expect("balance 100")
	ann.send("p1 bob 30")
	ann.expect("p1 ok", "balance 70")

	ann.root.Stop(ann.session)
	if ann.lines.Scan() || ann.lines.Err() != nil {
		t.Fatalf("a stopped session did not close its connection: %q, %v", ann.lines.Text(), ann.lines.Err())
	}
	if err := n.Kill(); err != nil {
		t.Fatal(err)
	}

	n = startNode(t, dir)
	ann = connect(t, n.Client(), "ann")
	ann.send("p1 bob 30")
	ann.expect("p1 ok", "balance 70")
	play(t, n, step{"ann", balance, "70"}, step{"bob", balance, "30"})
}

func TestSessionStopsWithItsConnection(t *testing.T) {
	t.Parallel()
	ann := connect(t, startNode(t, t.TempDir()).Client(), "ann")
	ann.expect("balance 0")
	stopped := make(chan struct{})
	ann.root.Spawn(actor.PropsFromFunc(func(c actor.Context) {
		switch c.Message().(type) {
		case *actor.Started:
			c.Watch(ann.session)
			_ = ann.conn.Close() // the test fails below if it stays open
		case *actor.Terminated:
			close(stopped)
		}
	}))
	select {
	case <-stopped:
	case <-time.After(time.Minute):
		t.Fatal("the session has outlived its connection")
	}
}

// A user is the other end of a session's connection.
type user struct {
	t       *testing.T
	conn    net.Conn
	lines   *bufio.Scanner
	root    *actor.RootContext
	session *actor.PID
}

// connect starts a session on loopback, in an actor system of its own.
func connect(t *testing.T, client actors.Client, wallet string) user {
	t.Helper()
	listener, err := new(net.ListenConfig).Listen(t.Context(), "tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer listener.Close()
	dialed, err := new(net.Dialer).DialContext(t.Context(), "tcp", listener.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { dialed.Close() })
	if err := dialed.SetDeadline(time.Now().Add(time.Minute)); err != nil {
		t.Fatal(err)
	}
	conn, err := listener.Accept()
	if err != nil {
		t.Fatal(err)
	}
	system := newSystem()
	pid := system.Root.Spawn(Session(conn, client, wallet))
	return user{t, dialed, bufio.NewScanner(dialed), system.Root, pid}
}

func newSystem() *actor.ActorSystem {
	return actor.NewActorSystem(actor.WithLoggerFactory(func(*actor.ActorSystem) *slog.Logger { return slog.New(slog.DiscardHandler) }))
}

func (u user) send(line string) {
	u.t.Helper()
	if _, err := fmt.Fprintln(u.conn, line); err != nil {
		u.t.Fatal(err)
	}
}

// expect reads the next lines, which may come in any order.
func (u user) expect(want ...string) {
	u.t.Helper()
	var got []string
	for len(got) < len(want) && u.lines.Scan() {
		got = append(got, u.lines.Text())
	}
	slices.Sort(got)
	slices.Sort(want)
	if !slices.Equal(got, want) {
		u.t.Fatalf("got %q, %v; want %q", got, u.lines.Err(), want)
	}
}
