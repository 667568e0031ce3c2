package client

import (
	"bufio"
	"fmt"
	"net"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/cluster/client/wire"
	"github.com/ringmaster/ringmaster/internal/dev/testnodes"
	"github.com/ringmaster/ringmaster/internal/sched"
	"github.com/ringmaster/ringmaster/messages"
)

// A node that hangs, as after SIGSTOP, does not block the client: its calls are retried on
// other nodes, with the same request IDs.
func TestClientLeavesHangingNodes(t *testing.T) {
	testnodes.InVirtualTime(t, testClientLeavesHangingNodes)
}

func testClientLeavesHangingNodes(t *testing.T) {
	w := newFakeCluster(t, 1)
	l, err := sched.Listen("127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	silent := &fakeNode{cluster: w, id: "silent", addr: l.Addr().String()}
	w.nodes = append(w.nodes, silent)
	w.form(w.nodes)
	var standing sync.WaitGroup
	standing.Go(func() { serveOnce(l, silent.route.Load()) })
	defer standing.Wait()
	defer l.Close()
	c := w.dial()
	awaitThat(t, "links", func() bool {
		peers := *c.peers.Load()
		return len(peers) == 2 && peers[0].up() && peers[1].up()
	})
	begin := time.Now()
	for i := range 8 {
		if _, err := addOne(within(t, 30*time.Second), c, fmt.Sprint(i)); err != nil {
			t.Fatal(err)
		}
	}
	if took := time.Since(begin); took > 15*time.Second {
		t.Errorf("eight calls took %v", took)
	}
}

// A node that does not answer a ping loses its calls to other nodes, once, before its link
// is closed. When it answers, it gets calls again.
func TestClientSuspectsSilentNodes(t *testing.T) {
	c := &Client{epoch: time.Now()}
	silent, other := &peer{client: c}, &peer{client: c}
	link := func(p *peer) *link {
		near, far := net.Pipe()
		t.Cleanup(func() { near.Close(); far.Close() })
		l := newLink(p, near, bufio.NewReader(near))
		l.heard.Store(0)
		p.link.Store(l)
		return l
	}
	l := link(silent)
	c.peers.Store(&[]*peer{silent, other})
	op := &operation{call: &messages.Call{}, deadline: int64(time.Minute)}
	l.inflight.put(op, int64(time.Minute))
	pinged := int64(pingAfter + 1)
	if late := l.sweep(pinged); len(late) != 0 || l.pinged != pinged {
		t.Fatalf("after %v it gave up %d calls and sent a ping at %d", pingAfter, len(late), l.pinged)
	}
	suspected := pinged + int64(suspectAfter) + 1
	if late := l.sweep(suspected); len(late) != 0 || !silent.healthy() {
		t.Fatalf("without another node it gave up %d calls", len(late))
	}
	link(other)
	if late := l.sweep(suspected); !slices.Equal(late, []*operation{op}) || silent.healthy() {
		t.Fatalf("after %v more it gave up %d calls", suspectAfter, len(late))
	}
	if p := c.choose(op); p != other {
		t.Error("a call goes to a suspected node")
	}
	l.inflight.put(op, int64(time.Minute)) // sent before the suspicion was seen
	if late := l.sweep(suspected + 1); len(late) != 0 {
		t.Errorf("it gave up %d calls a second time", len(late))
	}
	l.heard.Store(suspected + 2)
	l.sweep(suspected + 3)
	if !silent.healthy() {
		t.Error("a node that answered is still suspected")
	}
}

// serveOnce accepts one link, sends the route, and then hangs. Later connections get no
// answer at all.
func serveOnce(l net.Listener, route *messages.Route) {
	var held []net.Conn
	for {
		conn, err := l.Accept()
		if err != nil {
			break
		}
		held = append(held, conn)
		if len(held) > 1 {
			continue
		}
		frame, at := wire.BeginFrame(
			[]byte("HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: " + wire.LinkProtocol + "\r\n\r\n"),
		)
		frame, err = wire.AppendRoute(frame, route)
		if err != nil {
			break
		}
		wire.EndFrame(frame, at)
		if _, err := conn.Write(frame); err != nil {
			break
		}
	}
	for _, conn := range held {
		conn.Close()
	}
}
