package transport

import (
	"encoding/binary"
	"errors"
	"io"
	"net"
	"os"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/messages"
)

const (
	codeMalformed   = messages.LinkRefusalCode_LINK_REFUSAL_CODE_MALFORMED
	codeProtocol    = messages.LinkRefusalCode_LINK_REFUSAL_CODE_PROTOCOL
	codeCluster     = messages.LinkRefusalCode_LINK_REFUSAL_CODE_CLUSTER
	codeWrongNode   = messages.LinkRefusalCode_LINK_REFUSAL_CODE_WRONG_NODE
	codeSelf        = messages.LinkRefusalCode_LINK_REFUSAL_CODE_SELF
	codeDuplicate   = messages.LinkRefusalCode_LINK_REFUSAL_CODE_DUPLICATE_NODE
	codeStale       = messages.LinkRefusalCode_LINK_REFUSAL_CODE_STALE_BOOT
	codeCertificate = messages.LinkRefusalCode_LINK_REFUSAL_CODE_CERTIFICATE
	codeLevel       = messages.LinkRefusalCode_LINK_REFUSAL_CODE_LEVEL
)

// Programs that differ by one feature level connect and exchange their versions. With a
// larger difference they refuse each other, whichever is older.
func TestFeatureLevels(t *testing.T) {
	at := func(level uint32) *Transport { return &Transport{config: Config{NodeID: "one", Level: level}} }
	for _, test := range []struct {
		ours, theirs uint32
		fits         bool
	}{{0, 0, true}, {0, 1, true}, {1, 0, true}, {8, 9, true}, {0, 2, false}, {2, 0, false}, {10, 8, false}} {
		h := validHello()
		h.Level = test.theirs
		if r := at(test.ours).checkPeer(h); (r == nil) != test.fits || (r != nil && r.code != codeLevel) {
			t.Errorf("level %d with level %d: %v", test.ours, test.theirs, r)
		}
	}
	b := newBook()
	startNode(t, b, "one", func(c *Config) {
		c.Level, c.Behaviors = 1, []*messages.KindVersion{{Kind: "counter", Version: 3}}
	})
	two := startNode(t, b, "two")
	two.Connect("one")
	two.wantNotice(t, "one", true)
	p := two.Peers()[0]
	if p.Level != 1 || len(p.Behaviors) != 1 || p.Behaviors[0].GetVersion() != 3 {
		t.Errorf("node one reports level %d and behaviors %v", p.Level, p.Behaviors)
	}
}

// Programs of level 1 refuse a hello whose level is above 2. A program of level 7 must link to
// them until the upgrade is finalized, and only to its like afterwards.
func TestLevel7LinksToEveryRelease(t *testing.T) {
	var needed atomic.Uint32
	b := newBook()
	one := startNode(t, b, "one", func(c *Config) { c.Level, c.LevelNeeded = 7, needed.Load })
	if h := one.hello("two", 0); h.GetLevel() != 2 || h.GetNewestLevel() != 7 {
		t.Errorf("the hello has level %d and newest level %d, want 2 and 7", h.GetLevel(), h.GetNewestLevel())
	}
	for _, test := range []struct {
		needed, level, newest uint32
		fits                  bool
	}{
		{0, 1, 0, true},
		{0, 2, 0, true},
		{0, 2, 3, true},
		{2, 1, 0, false},
		{2, 2, 0, true},
		{3, 2, 0, false},
		{3, 2, 3, true},
		{4, 2, 3, false},
		{4, 2, 4, true},
		{5, 2, 4, false},
		{5, 2, 5, true},
		{6, 2, 5, false},
		{6, 2, 6, true},
		{7, 2, 6, false},
		{7, 2, 7, true},
	} {
		h := validHello()
		h.Level, h.NewestLevel = test.level, test.newest
		needed.Store(test.needed)
		if r := one.checkPeer(h); (r == nil) != test.fits {
			t.Errorf("%+v: %v", test, r)
		}
	}
	two := startNode(t, b, "two", func(c *Config) { c.Level = 7 })
	two.Connect("one")
	two.wantNotice(t, "one", true)
	if got := two.Peers()[0].Level; got != 7 {
		t.Errorf("node one reports level %d, want 7", got)
	}
}

// testConn is the other side of a link, controlled by the test.
type testConn struct {
	net.Conn
	t testing.TB
}

func dialTestConn(t testing.TB, n *testNode) *testConn {
	t.Helper()
	conn, err := net.Dial("tcp", n.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	conn.SetDeadline(time.Now().Add(deadline))
	t.Cleanup(func() { conn.Close() })
	return &testConn{conn, t}
}

// validHello returns a valid hello of node "x" to node "one", which a test then changes.
func validHello() *messages.LinkHello {
	return &messages.LinkHello{
		Protocol: 1, ProtocolMin: 1, ClusterId: "c1", NodeId: "x", Name: "mister-x", Boot: 5, Instance: newInstance(),
		WantNodeId: "one", Types: []string{"ringmaster.Unheard", "ringmaster.Call"},
	}
}

func (s *testConn) exchange(h *messages.LinkHello) *messages.LinkHello {
	s.t.Helper()
	if err := writeHello(s, h); err != nil {
		s.t.Fatal(err)
	}
	answer, err := readHello(s)
	if err != nil {
		s.t.Fatal(err)
	}
	return answer
}

// wantClosed waits until the other side closes the connection.
func (s *testConn) wantClosed() {
	s.t.Helper()
	if _, err := io.Copy(io.Discard, s); errors.Is(err, os.ErrDeadlineExceeded) {
		s.t.Fatal("the connection was not closed")
	}
}

func TestRefusedHellos(t *testing.T) {
	b := newBook()
	one := startNode(t, b, "one")
	tests := []struct {
		name   string
		change func(*messages.LinkHello)
		want   messages.LinkRefusalCode
		reason string
	}{
		{"too new", func(h *messages.LinkHello) { h.Protocol, h.ProtocolMin = 9, 8 }, codeProtocol, "upgrade the older"},
		{"too old", func(h *messages.LinkHello) { h.NodeId, h.Protocol, h.ProtocolMin = "y", 0, 0 }, codeProtocol, "upgrade the older"},
		{"too far ahead", func(h *messages.LinkHello) { h.Level = MaxSkew + 1 }, codeLevel, "upgrade the older one"},
		{"other cluster", func(h *messages.LinkHello) { h.ClusterId = "c2" }, codeCluster, "cluster c2"},
		{"dialed another", func(h *messages.LinkHello) { h.WantNodeId = "two" }, codeWrongNode, "this is node one"},
		{"itself", func(h *messages.LinkHello) { h.NodeId, h.Instance = "one", one.instance }, codeSelf, "reached itself"},
		{"a duplicate", func(h *messages.LinkHello) { h.NodeId = "one" }, codeDuplicate, "copy of the other"},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			h := validHello()
			test.change(h)
			s := dialTestConn(t, one)
			r := s.exchange(h).GetRefusal()
			if r.GetCode() != test.want || !strings.Contains(r.GetReason(), test.reason) {
				t.Errorf("refusal %v, want %v with %q", r, test.want, test.reason)
			}
			s.wantClosed()
			if e := receive(t, one.refused, "refusal"); e.Code != test.want || e.Remote {
				t.Errorf("reported %+v, want %v", e, test.want)
			}
		})
	}
}

func TestInvalidHellos(t *testing.T) {
	b := newBook()
	one := startNode(t, b, "one")
	frame := func(h *messages.LinkHello) []byte {
		body, err := proto.Marshal(h)
		if err != nil {
			t.Fatal(err)
		}
		return append(binary.BigEndian.AppendUint32([]byte(helloMagic), uint32(len(body))), body...)
	}
	changed := func(change func(*messages.LinkHello)) []byte {
		h := validHello()
		change(h)
		return frame(h)
	}
	many := make([]string, typesMax+1)
	tests := map[string][]byte{
		"http":         []byte("GET / HTTP/1.1\r\nHost: x\r\n\r\n"),
		"4 GiB":        []byte(helloMagic + "\xff\xff\xff\xff"),
		"too large":    binary.BigEndian.AppendUint32([]byte(helloMagic), helloMax+1),
		"no protobuf":  []byte(helloMagic + "\x00\x00\x00\x02\xff\xff"),
		"empty":        frame(&messages.LinkHello{}),
		"no id":        changed(func(h *messages.LinkHello) { h.NodeId = "" }),
		"long id":      changed(func(h *messages.LinkHello) { h.NodeId = strings.Repeat("x", nodeIDMax+1) }),
		"long name":    changed(func(h *messages.LinkHello) { h.Name = strings.Repeat("x", 300) }),
		"no instance":  changed(func(h *messages.LinkHello) { h.Instance = nil }),
		"no such lane": changed(func(h *messages.LinkHello) { h.Lane = 77 }),
		"many types":   changed(func(h *messages.LinkHello) { h.Types = many }),
		"versions":     changed(func(h *messages.LinkHello) { h.ProtocolMin = 3 }),
	}
	for name, bytes := range tests {
		t.Run(name, func(t *testing.T) {
			s := dialTestConn(t, one)
			if _, err := s.Write(bytes); err != nil {
				t.Fatal(err)
			}
			s.wantClosed()
		})
	}
	if e := receive(t, one.refused, "refusal"); e.Code != codeMalformed {
		t.Errorf("reported %+v, want %v", e, codeMalformed)
	}
	if got := one.Stats().Refused; got != uint64(len(tests)) {
		t.Errorf("Refused = %d, want %d", got, len(tests))
	}
}

func TestSilentConnectionsAreClosed(t *testing.T) {
	b := newBook()
	one := startNode(t, b, "one", func(c *Config) { c.HandshakeTimeout = 50 * time.Millisecond })
	dialTestConn(t, one).wantClosed()
	s := dialTestConn(t, one)
	s.Write([]byte(helloMagic))
	s.wantClosed()
}

func TestConnectionsAreBounded(t *testing.T) {
	b := newBook()
	one := startNode(t, b, "one", func(c *Config) { c.ConnectionsMax = 2 })
	dialTestConn(t, one)
	dialTestConn(t, one)
	until(t, "two are admitted", func() bool {
		one.mu.Lock()
		defer one.mu.Unlock()
		return one.accepted == 2
	})
	dialTestConn(t, one).wantClosed()
}

func TestUnknownTypesAndKindsAreSkipped(t *testing.T) {
	b := newBook()
	one := startNode(t, b, "one")
	s := dialTestConn(t, one)
	if r := s.exchange(validHello()); r.GetRefusal() != nil {
		t.Fatal(r.GetRefusal())
	}
	call, err := proto.Marshal(&messages.Call{Id: 7})
	if err != nil {
		t.Fatal(err)
	}
	var enc encoder
	record := func(kind byte, body []byte) []byte {
		return append(append(binary.AppendUvarint(nil, uint64(1+len(body))), kind), body...)
	}
	var out []byte
	out = append(out, record(99, []byte("from the future"))...)
	out = append(out, record(kindEnvelope, append(enc.header(nil, 1, "inbox", ""), "whatever"...))...)
	out = append(out, record(kindEnvelope, append(enc.header(nil, 3, "inbox", ""), "beyond the list"...))...)
	out = append(out, record(kindEnvelope, append(enc.header(nil, 2, "inbox", ""), "\xff\xff\xff"...))...)
	out = append(out, record(kindEnvelope, append(enc.header(nil, 2, "inbox", "asker"), call...))...)
	if _, err := s.Write(out); err != nil {
		t.Fatal(err)
	}
	g := receive(t, one.inbox, "call")
	if id := g.message.(*messages.Call).GetId(); id != 7 || g.sender.GetAddress() != "x" || g.sender.GetId() != "asker" {
		t.Errorf("got call %d from %v", id, g.sender)
	}
	if st := one.Stats(); st.UnknownType != 2 || st.Malformed != 1 {
		t.Errorf("stats %+v, want 2 unknown types and 1 malformed message", st)
	}
}

func TestInvalidRecordsEndTheConnection(t *testing.T) {
	b := newBook()
	one := startNode(t, b, "one")
	tests := map[string]string{
		"oversized":      "\xff\xff\xff\xff\x7f\x03",
		"endless length": "\xff\xff\xff\xff\xff\xff\xff\xff\xff\xff\xff\xff",
		"zero length":    "\x00\x00\x00",
		"no target":      "\x03\x03\x02\x00",
		"unknown name":   "\x05\x03\x02\x09\x00\x00",
		"name cut off":   "\x05\x03\x02\x01\x7f\x61",
	}
	for name, bytes := range tests {
		t.Run(name, func(t *testing.T) {
			s := dialTestConn(t, one)
			if r := s.exchange(validHello()); r.GetRefusal() != nil {
				t.Fatal(r.GetRefusal())
			}
			s.Write([]byte(bytes))
			s.wantClosed()
		})
	}
	two := startNode(t, b, "two")
	two.send("one", "inbox", &messages.Call{Id: 1})
	receive(t, one.inbox, "call")
}

func TestWrongNodeAtTheAddress(t *testing.T) {
	b := newBook()
	one := startNode(t, b, "one")
	two := startNode(t, b, "two")
	b.set("three", two.Addr().String())
	b.set("four", one.Addr().String())
	one.Connect("three")
	if e := receive(t, one.refused, "refusal"); e.Code != codeWrongNode || !e.Remote || e.Peer != "three" {
		t.Errorf("reported %+v", e)
	}
	one.wantNotice(t, "three", false)
	one.Connect("four")
	if e := await(t, one.refused, "refusal", func(e *HandshakeError) bool { return e.Remote && e.Peer == "four" }); e.Code != codeSelf {
		t.Errorf("reported %+v", e)
	}
}

func TestClusterIDs(t *testing.T) {
	b := newBook()
	none := func(c *Config) { c.ClusterID = "" }
	one := startNode(t, b, "one", none)
	two := startNode(t, b, "two", none)
	one.Connect("two")
	one.wantNotice(t, "two", true)
	two.wantNotice(t, "one", true)
	// They connect while one of them has no cluster.
	if err := one.SetClusterID("c1"); err != nil {
		t.Fatal(err)
	}
	one.send("two", "inbox", &messages.Call{})
	receive(t, two.inbox, "call")
	three := startNode(t, b, "three")
	three.Connect("two")
	three.wantNotice(t, "two", true)
	two.wantNotice(t, "three", true)
	// Two joins a different cluster from three, whose hello it has received.
	if err := two.SetClusterID("c2"); err != nil {
		t.Fatal(err)
	}
	three.wantNotice(t, "two", false)
	if e := await(t, three.refused, "refusal", func(e *HandshakeError) bool { return e.Peer == "two" }); e.Code != codeCluster {
		t.Errorf("reported %+v", e)
	}
	two.wantNotice(t, "three", false)
	if err := two.SetClusterID("c3"); err == nil {
		t.Error("a node changed its cluster")
	}
}

func TestTwoProcessesWithOneNodeID(t *testing.T) {
	b := newBook()
	one := startNode(t, b, "one")
	boot := func(n uint64) *messages.LinkHello {
		h := validHello()
		h.Boot = n
		return h
	}
	first := dialTestConn(t, one)
	hello := boot(5)
	if r := first.exchange(hello); r.GetRefusal() != nil {
		t.Fatal(r.GetRefusal())
	}
	if r := dialTestConn(t, one).exchange(boot(5)).GetRefusal(); r.GetCode() != codeDuplicate {
		t.Errorf("same boot, another process: %v", r)
	}
	if r := dialTestConn(t, one).exchange(boot(4)).GetRefusal(); r.GetCode() != codeStale {
		t.Errorf("older boot: %v", r)
	}
	bulk := proto.Clone(hello).(*messages.LinkHello)
	bulk.Lane = uint32(Bulk)
	if r := dialTestConn(t, one).exchange(bulk).GetRefusal(); r != nil {
		t.Errorf("other lane of the same process: %v", r)
	}
	// The same process again: its old connection must be half-open.
	if r := dialTestConn(t, one).exchange(hello).GetRefusal(); r != nil {
		t.Errorf("same process: %v", r)
	}
	first.wantClosed()
	if r := dialTestConn(t, one).exchange(boot(6)).GetRefusal(); r != nil {
		t.Errorf("newer boot: %v", r)
	}
}

// A restarted peer is detected by its own dial, whatever the backoff.
func TestReturningPeerEndsTheBackoff(t *testing.T) {
	b := newBook()
	one := startNode(t, b, "one", func(c *Config) { c.BackoffMin, c.BackoffMax = time.Hour, time.Hour })
	one.Connect("two")
	one.wantNotice(t, "two", false)
	two := startNode(t, b, "two")
	two.send("one", "inbox", &messages.Call{})
	one.wantNotice(t, "two", true)
}

func TestPeersAreBounded(t *testing.T) {
	b := newBook()
	one := startNode(t, b, "one", func(c *Config) { c.PeersMax = 1 })
	one.Connect("two")
	if p, ok := one.resolve(actor.NewPID("three", "inbox")); ok {
		t.Errorf("resolved %v", p)
	}
	if _, ok := one.resolve(actor.NewPID("", "inbox")); ok {
		t.Error("resolved the empty address")
	}
	if n := one.Stats().PeersRefused; n != 1 {
		t.Errorf("PeersRefused = %d, want 1", n)
	}
}
