package consensus

import (
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"testing"

	"github.com/asynkron/protoactor-go/actor"
	pb "go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors/internal/call"
	"github.com/ringmaster/ringmaster/actors/replica/internal/apply"
	"github.com/ringmaster/ringmaster/actors/replica/internal/pass"
	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/actors/replica/rows/memstore"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// fixture is replica 1 of group 1, on node A. The test plays the replicas 2, 3, ... on the nodes B, C, ...
// The log starts after entry 10 of term 1.
type fixture struct {
	*Member
	t      *testing.T
	disk   *memstore.Store
	limits shared.Limits
	table  *messages.Table
	stub   *stub
	// sent holds the messages that the test has not taken yet.
	sent []any
}

// stub is the member's master, and counts its calls.
type stub struct {
	pending, returned, ended int
	written                  uint64
	gathering                bool
	splits                   [][]uint64
}

func (*stub) Committed(_, _ uint64)                {}
func (*stub) Proposed(_, _ uint64) *messages.Entry { return nil }
func (*stub) Confirmed([]byte, uint64)             {}
func (s *stub) RowsWritten(index uint64)           { s.written = index }
func (s *stub) Gathering() bool                    { return s.gathering }
func (s *stub) Pending() int                       { return s.pending }
func (s *stub) ReturnTurns()                       { s.returned++ }
func (s *stub) End()                               { s.ended++ }

func (s *stub) ProposeSplit(starts []uint64) (uint64, bool) {
	s.splits = append(s.splits, starts)
	return 99, true
}

// notice is a call of the member's reader.
type notice string

func (*fixture) Applied()        {}
func (*fixture) Now() int64      { return 0 }
func (f *fixture) RowsRestored() { f.sent = append(f.sent, notice("restored")) }
func (f *fixture) RowsReplaced() { f.sent = append(f.sent, notice("replaced")) }
func (f *fixture) Shrunk()       { f.sent = append(f.sent, notice("shrunk")) }

func (f *fixture) Confirmed(_ []byte, index uint64) bool {
	f.sent = append(f.sent, notice(fmt.Sprint("confirmed ", index)))
	return true
}

// wire receives everything that the member sends.
type wire struct{ f *fixture }

func (wire) SendSystemMessage(*actor.PID, any) {}
func (wire) Stop(*actor.PID)                   {}

func (w wire) SendUserMessage(_ *actor.PID, message any) {
	switch m := actor.UnwrapEnvelopeMessage(message).(type) {
	case *pass.Done:
		w.f.host.Disk.Finish(m)
	case *messages.RaftBatch:
		w.f.must(pass.DecodeMessages(m.GetFrames(), func(_ protocol.GroupID, m *pb.Message) { w.f.sent = append(w.f.sent, m) }))
	default:
		w.f.sent = append(w.f.sent, m)
	}
}

func nodeOf(id uint64) string { return string(rune('A' + id - 1)) }

func addresses(ids ...uint64) (list []*messages.ReplicaAddress) {
	for _, id := range ids {
		list = append(list, &messages.ReplicaAddress{ReplicaId: id, NodeId: nodeOf(id)})
	}
	return list
}

// newSlave returns one of three voters. edits change its applied row.
func newSlave(t *testing.T, edits ...func(*messages.AppliedRow)) *fixture {
	f := &fixture{t: t, disk: memstore.New()}
	applied := &messages.AppliedRow{Index: 10, Term: 1, Voters: []uint64{1, 2, 3}}
	for _, edit := range edits {
		edit(applied)
	}
	applied.Peers = addresses(members(ConfStateOf(applied))...)
	f.disk.Edit(Creation(&messages.ReplicaRow{Partition: 1, ReplicaId: 1, Others: uint32(len(applied.GetOthers()))}, 1, applied)...)
	f.must(f.restart())
	return f
}

func withLearner(a *messages.AppliedRow)   { a.Learners = []uint64{4} }
func twoPartitions(a *messages.AppliedRow) { a.Others = make([][]byte, 1) }

// newMaster returns the master of term 2. All voters have its entry 11.
func newMaster(t *testing.T, edits ...func(*messages.AppliedRow)) *fixture {
	f := newSlave(t, edits...)
	f.election.stand()
	f.settle()
	others := f.roster.conf.voters()[1:]
	for _, kind := range []pb.MessageType{pb.MsgPreVoteResp, pb.MsgVoteResp} {
		for _, id := range others {
			f.hear(message(kind, id, 2))
		}
	}
	f.confirm(11, others...)
	f.raft.leading.mode.Set(shared.BlockLoading, false)
	f.sent = nil
	return f
}

// system takes megabytes, so the fixtures share it. It delivers to the newest one.
var system = actor.NewActorSystem(actor.WithLoggerFactory(func(*actor.ActorSystem) *slog.Logger { return slog.New(slog.DiscardHandler) }))

func (f *fixture) restart() error {
	system.ProcessRegistry.RemoteHandlers = []actor.AddressResolver{func(*actor.PID) (actor.Process, bool) { return wire{f}, true }}
	node := shared.NewNode(shared.Config{
		System: system, NodeID: "A", Store: f.disk, Parent: actor.NewPID("A", "node"), Clock: func() int64 { return 0 },
		Table: func() *messages.Table { return f.table }, Tick: func() uint64 { return 100 },
	})
	env := shared.NewEnv(node, 1, 1)
	env.PID = actor.NewPID("A", "replica")
	host := NewHost(node)
	f.disk.Crash(0)
	f.limits, f.stub, f.sent = node.Cfg.Limits, &stub{}, nil
	f.Member = New(env, apply.New(env, &host.Buffers), host, nil)
	return f.Load(f, func(*shared.Mode) Master { return f.stub })
}

// work runs one pass, whose write stays pending.
func (f *fixture) work() {
	f.env.Woken = false
	f.Work()
	f.host.Disk.Submit()
	f.host.Network.Flush()
}

func (f *fixture) settle() {
	for f.work(); f.disk.Sync(); {
		f.work()
	}
}

func (f *fixture) flush() {
	f.Flush()
	f.settle()
}

func (f *fixture) hear(m *pb.Message) {
	f.Deliver(nodeOf(m.GetFrom()), m)
	f.settle()
}

// confirm lets replicas acknowledge the entries up to an index.
func (f *fixture) confirm(index uint64, ids ...uint64) {
	for _, id := range ids {
		m := message(pb.MsgAppResp, id, f.env.Term)
		m.Index = &index
		f.hear(m)
	}
}

// commit proposes an entry, which some replicas acknowledge.
func (f *fixture) commit(e *messages.Entry, ids ...uint64) {
	e.Term = f.env.Term
	index, err := f.Propose(encoded(e))
	f.must(err)
	f.settle()
	f.confirm(index, ids...)
}

// place announces a table in which each of two partitions is a group with these replicas.
func (f *fixture) place(epoch uint64, ids ...uint64) {
	f.table = &messages.Table{Epoch: epoch, PartitionCount: 2, Assignments: []*messages.Assignment{
		{}, {Partition: 1, Replicas: addresses(ids...)}, {Partition: 2, Replicas: addresses(ids...)},
	}}
	f.Receive(&call.TableChanged{Table: f.table})
}

func (f *fixture) link(node string, up bool) { f.Receive(&call.PeerChanged{Node: node, Up: up}) }

func message(kind pb.MessageType, from, term uint64) *pb.Message {
	return &pb.Message{Type: &kind, From: &from, To: new(uint64(1)), Term: &term}
}

// appendOf returns an append from replica 2, and numbers its entries.
func appendOf(term uint64, after entryID, commit uint64, entries ...*pb.Entry) *pb.Message {
	m := message(pb.MsgApp, 2, term)
	m.Index, m.LogTerm = &after.index, &after.term
	m.Commit, m.Entries = &commit, entries
	for i, e := range entries {
		e.Index = new(after.index + 1 + uint64(i))
		e.Term = &term
	}
	return m
}

var origin = entryID{10, 1}

func blanks(count int) (list []*pb.Entry) {
	for range count {
		list = append(list, &pb.Entry{})
	}
	return list
}

func encoded(m proto.Message) []byte { return rows.PutMessage(nil, m).Value }

// take removes the sent messages of a type.
func take[M any](f *fixture) (list []M) {
	f.sent = slices.DeleteFunc(f.sent, func(message any) bool {
		m, ok := message.(M)
		if ok {
			list = append(list, m)
		}
		return ok
	})
	return list
}

// receivers takes raft's messages, and returns the receivers of those of one type that reject nothing.
func (f *fixture) receivers(kind pb.MessageType) (ids []uint64) {
	for _, m := range take[*pb.Message](f) {
		if m.GetType() == kind && !m.GetReject() {
			ids = append(ids, m.GetTo())
		}
	}
	return ids
}

func (f *fixture) storedLog() (indexes []uint64) {
	f.must(EachEntry(f.disk, 1, 0, func(e *pb.Entry) error {
		indexes = append(indexes, e.GetIndex())
		return nil
	}))
	return indexes
}

// storedRows returns the keys of partition 1 in a generation.
func (f *fixture) storedRows(generation uint32) (keys []string) {
	from, to := rows.SpaceSpan(rows.Space(generation, 1))
	f.must(f.disk.Scan(from, to, func(key, _ []byte) error {
		keys = append(keys, string(rows.RelativeKey(key)))
		return nil
	}))
	return keys
}

// put stores rows of partition 1 in a generation.
func (f *fixture) put(generation uint32, keys ...string) {
	for _, key := range keys {
		f.disk.Edit(rows.Op{Kind: rows.Put, Key: rows.Key(rows.Space(generation, 1), []byte(key)), Value: []byte("value")})
	}
}

func (f *fixture) must(err error) {
	f.t.Helper()
	if err != nil {
		f.t.Fatal(err)
	}
}

// check compares values with their text, separated by commas.
func (f *fixture) check(what, want string, values ...any) {
	f.t.Helper()
	got := strings.TrimSuffix(fmt.Sprintf(strings.Repeat("%v,", len(values)), values...), ",")
	if got != want {
		f.t.Errorf("%s: got %s, want %s", what, got, want)
	}
}

func panicOf(run func()) (reason any) {
	defer func() { reason = recover() }()
	run()
	return nil
}
