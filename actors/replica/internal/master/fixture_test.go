package master

import (
	"bytes"
	"errors"
	"iter"
	"log/slog"
	"math/rand/v2"
	"sync"

	"github.com/asynkron/protoactor-go/actor"
	"google.golang.org/protobuf/proto"
	"pgregory.net/rapid"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/internal/call"
	"github.com/ringmaster/ringmaster/actors/loop"
	"github.com/ringmaster/ringmaster/actors/replica/internal/apply"
	"github.com/ringmaster/ringmaster/actors/replica/internal/query"
	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/actors/replica/rows/memstore"
	"github.com/ringmaster/ringmaster/examples/counter/counterpb"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// fixture is a master on a log that the test controls. It does for the master what a replica does.
type fixture struct {
	*Master
	t     rapid.TB
	log   *fakeLog
	now   int64
	loop  *loop.Loop
	store *memstore.Store
	// delivered are the sends that the master has submitted.
	delivered []*messages.Call
	// inNetwork are those of them that the test has not handled yet.
	inNetwork []*call.Request
	// received counts the master's messages since the last call of passes.
	received int
}

// repeatsMax limits each loop that waits for the master, so that a livelock fails its test within seconds.
const repeatsMax = 20_000

// while repeats the body of a range loop as long as a condition holds. what describes that condition.
func (f *fixture) while(what string, holds func() bool) iter.Seq[int] {
	return func(yield func(int) bool) {
		for i := 0; holds(); i++ {
			if i == repeatsMax {
				f.t.Fatalf("%s: %s after %d passes", f.t.Name(), what, repeatsMax)
			}
			if !yield(i) {
				return
			}
		}
	}
}

func (f *fixture) whileInNetwork() iter.Seq[int] {
	return f.while("calls are still in the network", func() bool { return len(f.inNetwork) > 0 })
}

// fakeLog commits entries and confirms the master at each pass, unless the test holds that back.
type fakeLog struct {
	Log
	entries                         [][]byte
	checks                          [][]byte
	holdEntries, holdChecks, refuse bool
	// flushes counts the requests to write rows.
	flushes int
	// onAdvance, if set, is called by the next Advance.
	onAdvance func()
}

func (l *fakeLog) Announce()                {}
func (l *fakeLog) Flush()                   { l.flushes++ }
func (l *fakeLog) HasMaster() bool          { return true }
func (l *fakeLog) MasterNode() string       { return "A" }
func (l *fakeLog) NoSpace() string          { return "" }
func (l *fakeLog) RowsLoaded() bool         { return true }
func (l *fakeLog) LastIndex() uint64        { return uint64(len(l.entries)) }
func (l *fakeLog) ReadIndex(context []byte) { l.checks = append(l.checks, context) }

func (l *fakeLog) Advance() {
	if f := l.onAdvance; f != nil {
		l.onAdvance = nil
		f()
	}
}

func (l *fakeLog) Propose(data []byte) (uint64, error) {
	if l.refuse {
		return 0, errors.New("refused")
	}
	l.entries = append(l.entries, bytes.Clone(data))
	return l.LastIndex(), nil
}

var (
	add  = actors.NewCommand[*counterpb.AddRequest, *counterpb.Count]("counter", "Add")
	pass = actors.NewCommand[*counterpb.AddRequest, *counterpb.Count]("counter", "Pass")
	get  = actors.NewQuery[*counterpb.GetRequest, *counterpb.Count]("counter", "Get")
)

func counter(options ...actors.Option) *actors.Behavior {
	return actors.Define("counter", append(options,
		actors.On(add, func(tx *actors.Tx[*counterpb.Counter], m *counterpb.AddRequest) (*counterpb.Count, error) {
			tx.State.Value += m.GetDelta()
			return &counterpb.Count{Value: tx.State.GetValue()}, nil
		}),
		actors.On(pass, func(tx *actors.Tx[*counterpb.Counter], m *counterpb.AddRequest) (*counterpb.Count, error) {
			add.Send(tx, "receiver", m)
			return &counterpb.Count{}, nil
		}),
		actors.On(move, moveTo),
		actors.On(moveHourly, scheduleMoves),
		actors.Read(get, func(v actors.View[*counterpb.Counter], _ *counterpb.GetRequest) (*counterpb.Count, error) {
			return &counterpb.Count{Value: v.State.GetValue()}, nil
		}))...)
}

// All fixtures share one actor system, because creating one takes longer than most tests. Each has its own loop.
var fixtureSystem = sync.OnceValue(func() *actor.ActorSystem {
	return actor.NewActorSystem(actor.WithLoggerFactory(func(*actor.ActorSystem) *slog.Logger { return slog.New(slog.DiscardHandler) }))
})

func newFixture(t rapid.TB, limits shared.Limits) *fixture {
	return newGroupFixture(t, 1, memstore.New(), &messages.AppliedRow{}, func(cfg *shared.Config) { cfg.Limits = limits })
}

// newGroupFixture returns the master of any group, whose rows are in a store.
func newGroupFixture(
	t rapid.TB, group protocol.GroupID, store *memstore.Store, applied *messages.AppliedRow, configure func(*shared.Config),
) *fixture {
	f := &fixture{t: t, log: &fakeLog{entries: make([][]byte, applied.GetIndex())}, now: 1e18, loop: loop.New(), store: store}
	system := fixtureSystem()
	cfg := shared.Config{
		System: system, Loop: f.loop, NodeID: "A", Store: f.store, Clock: func() int64 { return f.now },
		Rand: rand.New(rand.NewPCG(1, 2)), Behaviors: map[string]*actors.Behavior{"counter": counter()},
		PartitionOf: func(string, string) uint64 { return 1 },
		Submit: func(c *messages.Call, done func(*messages.Reply)) {
			f.delivered = append(f.delivered, c)
			f.inNetwork = append(f.inNetwork, &call.Request{Call: c, Done: done})
		},
	}
	configure(&cfg)
	node := shared.NewNode(cfg)
	env := shared.NewEnv(node, group, 1)
	env.Term = applied.GetTerm()
	env.PID = system.Root.Spawn(actor.PropsFromFunc(f.receive, call.OnLoop(f.loop)))
	host := NewHost(node)
	// The shared system keeps its actors, which would keep all data of the test.
	t.(interface{ Cleanup(func()) }).Cleanup(func() { *f, *host = fixture{}, Host{} })
	state := apply.New(env, &apply.Buffers{})
	state.Reset(applied)
	f.Master = &Master{env: env, state: state, host: host, reader: query.New(env, state, f.log, &host.Turns)}
	f.elect()
	f.passes()
	return f
}

// elect starts the next term. Its first entry replaces the uncommitted ones.
func (f *fixture) elect() {
	f.env.Term++
	f.log.entries = append(f.log.entries[:f.state.Applied], nil)
	f.Master = New(f.env, f.state, f.log, shared.NewMode(func() bool { return true }), f.reader, f.host)
}

func (f *fixture) receive(ctx actor.Context) {
	// A mailbox that refills itself never returns to the test, and it would recover the panic of a failure. So the master
	// gets no further messages, and passes reports the failure.
	f.received++
	if f.received > repeatsMax {
		return
	}
	switch m := ctx.Message().(type) {
	case *shared.Wakeup:
		f.env.Woken = false
		f.reader.Work()
		f.Work()
	case *query.Batch:
		f.reader.Finished(m)
	case *call.Request:
		f.Request(m)
	case Result:
		m.Deliver()
	}
}

// passes runs everything that needs no tick.
func (f *fixture) passes() {
	f.received = 0
	busy := true
	for range f.while("the log is still busy", func() bool { return busy }) {
		f.loop.Drain(nil)
		if f.received > repeatsMax {
			f.t.Fatalf("%s: the master is still busy after %d messages", f.t.Name(), repeatsMax)
		}
		checks, entries := f.log.checks, f.log.entries[f.state.Applied:]
		if f.log.holdChecks {
			checks = nil
		}
		if f.log.holdEntries {
			entries = nil
		}
		f.log.checks = f.log.checks[len(checks):]
		for _, context := range checks {
			if !f.reader.Confirmed(context, f.state.Applied) {
				f.Confirmed(context, f.state.Applied)
			}
		}
		for _, data := range entries {
			f.state.Applied++
			if data != nil {
				f.state.Add(f.env.Term, data, nil)
			}
			f.Committed(f.state.Applied, f.env.Term)
		}
		busy = len(checks)+len(entries) > 0
		if busy {
			f.env.Wake()
		}
	}
}

func (f *fixture) ticks(count int) {
	for range count {
		f.now += int64(f.env.Cfg.Limits.Tick)
		f.env.Tick++
		f.env.Throttle.PassEnded(0) // no time has passed, so the window stays as it is
		f.Tick()
		f.StartWork()
		f.env.Wake()
		f.passes()
	}
}

// flush writes the rows of the applied entries.
func (f *fixture) flush() {
	f.store.Edit(f.state.Build(f.env.Term)...)
	f.state.Written(f.state.Applied)
	f.RowsWritten(f.state.Applied)
}

// pending is a request, with its reply once there is one.
type pending struct{ *messages.Reply }

// value decodes the reply of a counter; -1 unless it succeeded.
func (p *pending) value() int64 {
	count := &counterpb.Count{}
	if p.GetCode() != messages.Code_CODE_OK || proto.Unmarshal(p.GetPayload(), count) != nil {
		return -1
	}
	return count.GetValue()
}

// send gives the master a call, without running anything.
func (f *fixture) send(c *messages.Call) *pending {
	p := &pending{}
	f.Request(&call.Request{Call: proto.CloneOf(c), Done: func(reply *messages.Reply) { p.Reply = reply }})
	return p
}

// call is send followed by passes.
func (f *fixture) call(c *messages.Call) *pending {
	p := f.send(c)
	f.passes()
	return p
}

// command is a call with a delta. Unless sequence is 0, it is numbered.
func command(key, method string, delta int64, sequence uint64) *messages.Call {
	c := &messages.Call{
		Kind: "counter", Key: key, Method: method,
		Payload: rows.PutMessage(nil, &counterpb.AddRequest{Delta: delta}).Value,
	}
	if sequence > 0 {
		c.Request = &messages.RequestID{Client: []byte("0123456789abcdef"), Sequence: sequence, LowWater: 1}
	}
	return c
}

func getOf(key string) *messages.Call {
	return &messages.Call{Kind: "counter", Key: key, Method: "Get", Query: true}
}
