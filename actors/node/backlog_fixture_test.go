package node

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/emptypb"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/replica"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// cost is the work of all nodes. A get or a scan counts as one row, besides the rows that the scan visits.
type cost struct{ rows, bytes, commits int }

func (c cost) minus(o cost) cost {
	return cost{c.rows - o.rows, c.bytes - o.bytes, c.commits - o.commits}
}

// meteredStore adds the reads of a store to a cost.
type meteredStore struct {
	*memory
	read func(bytes int)
}

func (s meteredStore) Get(key []byte) ([]byte, bool, error) {
	value, found, err := s.memory.Get(key)
	s.read(len(value))
	return value, found, err
}

func (s meteredStore) Scan(from, to []byte, visit func(key, value []byte) error) error {
	return s.scan(s.memory.Scan, from, to, visit)
}

func (s meteredStore) ScanBack(from, to []byte, visit func(key, value []byte) error) error {
	return s.scan(s.memory.ScanBack, from, to, visit)
}

func (s meteredStore) scan(scan rows.ScanFunc, from, to []byte, visit func(key, value []byte) error) error {
	s.read(0)
	return scan(from, to, func(key, value []byte) error {
		s.read(len(value))
		return visit(key, value)
	})
}

// The backlog is in the partition here. Another node is the master of there, which has a log of its own.
const here, there = 1, 2

type (
	item     = *wrapperspb.Int64Value
	nothing  = *emptypb.Empty
	itemTurn = *actors.Tx[item]
)

var (
	// produce runs backlog.effect for an item. consume finishes an item, but fails while the backlog is blocked.
	produce = actors.NewCommand[item, nothing]("worker", "Produce")
	consume = actors.NewCommand[item, nothing]("worker", "Consume")
	// touch only changes its actor's state.
	touch   = actors.NewCommand[item, nothing]("worker", "Touch")
	noticed = actors.NewCommand[*actors.Notice, nothing]("worker", "Noticed")
	joined  = actors.NewCommand[item, *actors.Rights]("worker", "Joined")
	left    = actors.NewCommand[*actors.Departure, nothing]("worker", "Left")
	compute = actors.NewTask[item, item]("worker", "Compute")
	news    = actors.NewTopic[item]("news")
)

// backlog is a cluster of three nodes with n items of waiting work.
type backlog struct {
	*world
	n int
	// spent is the cost so far, and passBegan what it was when the current pass of a loop began.
	spent, passBegan cost
	// largestPass has the most that one pass has read.
	largestPass cost

	effect  func(tx itemTurn, i int)
	blocked bool
	// pause is the hold of the partition there.
	pause *stillness
	// attempts are the functions of tasks, which only drain runs.
	attempts []func()
	consumed map[string]bool
	keys     map[uint64][]string
	nextKey  int
}

// backlogLimits shrinks the pages and windows, so that a small backlog fills them.
func backlogLimits() replica.Limits {
	return replica.Limits{ScanRows: 100, SendsWaiting: 1 << 30, LogBytes: 1 << 10, HoldTicks: 1 << 30}
}

func newBacklog(t *testing.T, limits replica.Limits, n int) *backlog {
	t.Helper()
	b := &backlog{n: n, blocked: true, consumed: map[string]bool{}, keys: map[uint64][]string{}}
	b.world = &world{t: t, limits: limits, parts: 2, configure: b.configure}
	b.form(Level, 3)
	b.settled()
	b.keepMasters()
	if b.masterOf(here) == b.masterOf(there) {
		t.Fatal("one node is the master of both partitions")
	}
	return b
}

func (b *backlog) configure(cfg *Config) {
	cfg.Behaviors = []*actors.Behavior{b.behavior()}
	cfg.Store = meteredStore{b.nodes[cfg.Self.GetNodeId()].disk, b.read}
	cfg.Faults = nil // with faults, each tick checks all tasks
	cfg.TasksMax = 32
	cfg.Work = func(f func()) { b.attempts = append(b.attempts, f) }
	cfg.Observer.Replica = func(e replica.Event) {
		if e.Name == replica.EventCommit {
			b.spent.commits++
		}
	}
	cfg.Loop.AtPassStart(func() { b.passBegan = b.spent })
}

func (b *backlog) read(bytes int) {
	b.spent.rows++
	b.spent.bytes += bytes
	pass := b.spent.minus(b.passBegan)
	b.largestPass = cost{rows: max(b.largestPass.rows, pass.rows), bytes: max(b.largestPass.bytes, pass.bytes)}
}

func (b *backlog) behavior() *actors.Behavior {
	finish := func(name string) (nothing, error) {
		if b.blocked {
			return nil, errors.New("blocked")
		}
		b.consumed[name] = true
		return nil, nil
	}
	return actors.Define("worker",
		actors.On(produce, func(tx itemTurn, i item) (nothing, error) {
			tx.State.Value++
			b.effect(tx, int(i.GetValue()))
			return nil, nil
		}),
		actors.On(consume, func(tx itemTurn, i item) (nothing, error) { return finish(fmt.Sprint(tx.Actor(), i.GetValue())) }),
		actors.On(touch, func(tx itemTurn, _ item) (nothing, error) {
			tx.State.Value++
			return nil, nil
		}),
		actors.On(noticed, func(tx itemTurn, _ *actors.Notice) (nothing, error) { return finish(tx.Actor().Key) }),
		actors.Presence(joined, left, time.Second),
		actors.On(joined, func(itemTurn, item) (*actors.Rights, error) { return nil, nil }),
		actors.On(left, func(tx itemTurn, _ *actors.Departure) (nothing, error) { return finish(tx.Member()) }),
		actors.Do(compute, func(_ context.Context, i item) (item, error) { return i, nil }),
	)
}

// key returns the key of a partition's i-th actor.
func (b *backlog) key(partition uint64, i int) string {
	for ; len(b.keys[partition]) <= i; b.nextKey++ {
		key := fmt.Sprintf("%07d", b.nextKey)
		p := ring.Partition("worker", key, b.parts)
		b.keys[p] = append(b.keys[p], key)
	}
	return b.keys[partition][i]
}

func (b *backlog) command(key, method string, i int) *messages.Call {
	payload, err := proto.Marshal(wrapperspb.Int64(int64(i)))
	if err != nil {
		b.t.Fatal(err)
	}
	return &messages.Call{Id: 1, Kind: "worker", Key: key, Method: method, Payload: payload}
}

// callEach makes n calls, some at a time, which must succeed.
func (b *backlog) callEach(n int, call func(i int) *messages.Call) {
	const together = 500
	for first := 0; first < n; first += together {
		var replies []*reply
		for i := first; i < min(first+together, n); i++ {
			replies = append(replies, b.submit(b.masterOf(there), call(i)))
		}
		for _, r := range replies {
			if r.Reply == nil {
				b.await(r)
			}
			if r.GetCode() != messages.Code_CODE_OK {
				b.t.Fatalf("a call was answered %v", r)
			}
		}
	}
}

// run runs an effect once, in a turn of an actor.
func (b *backlog) run(key string, effect func(tx itemTurn)) {
	b.effect = func(tx itemTurn, _ int) { effect(tx) }
	b.callEach(1, func(int) *messages.Call { return b.command(key, "Produce", 0) })
}

// atOneActor runs an effect for each item, in turns of one actor.
func atOneActor(effect func(b *backlog, tx itemTurn, i int)) func(*backlog) {
	const perTurn = 50
	return func(b *backlog) {
		b.effect = func(tx itemTurn, turn int) {
			for i := range perTurn {
				effect(b, tx, turn*perTurn+i)
			}
		}
		b.callEach(b.n/perTurn, func(turn int) *messages.Call { return b.command(b.key(here, 1), "Produce", turn) })
	}
}

// atManyActors runs an effect for each item, at an actor of its own.
func atManyActors(effect func(b *backlog, tx itemTurn, i int)) func(*backlog) {
	return func(b *backlog) {
		b.effect = func(tx itemTurn, i int) { effect(b, tx, i) }
		b.callEach(b.n, func(i int) *messages.Call { return b.command(b.key(here, 1+i), "Produce", i) })
	}
}

// holdLease opens a lease, and renews it like a node with members, until beforeTick is reset.
func (b *backlog) holdLease(id uint64) {
	call := func(method string) {
		b.submit(b.masterOf(there), &messages.Call{Kind: protocol.LeaseKind, Key: protocol.LeaseKey(id), Method: method})
	}
	call(protocol.LeaseOpen)
	b.settle()
	ticks := 0
	b.beforeTick = func() {
		ticks++
		if ticks%20 == 0 {
			call(protocol.LeaseRenew)
		}
	}
}

// measure returns the cost of a step.
func (b *backlog) measure(step func()) cost {
	before := b.spent
	step()
	return b.spent.minus(before)
}

// unrelatedCall returns the cost until an actor without waiting work has answered a command. The actor has the kind and the
// partition of those with work.
func (b *backlog) unrelatedCall() (c cost) {
	before := b.spent
	var code messages.Code
	b.nodes[b.masterOf(there)].node.Submit(b.command(b.key(here, 0), "Touch", 0), func(r *messages.Reply) {
		code = r.GetCode()
		c = b.spent.minus(before)
	})
	b.settle()
	b.until("a reply", func() bool { return code != messages.Code_CODE_UNSPECIFIED })
	if code != messages.Code_CODE_OK {
		b.t.Fatalf("an unrelated call ended with %v", code)
	}
	return c
}

// drain ticks and runs the attempts of tasks until done returns true.
func (b *backlog) drain(done func() bool) {
	for ticks := 0; !done(); ticks++ {
		if ticks > 2000+b.n {
			b.t.Fatalf("%d of %d items are consumed after %d ticks", len(b.consumed), b.n, ticks)
		}
		b.ticks(1)
		for len(b.attempts) > 0 {
			attempts := b.attempts
			b.attempts = nil
			for _, f := range attempts {
				f()
			}
			b.settle()
		}
	}
}

// skip lets time pass without ticks, and makes the log show it.
func (b *backlog) skip(d time.Duration) {
	b.now += int64(d)
	b.ticks(1)
	b.unrelatedCall()
}

// stored counts the rows of the partition here in a span, at its master.
func (b *backlog) stored(span func(space uint64) (from, to []byte)) (n int) {
	from, to := span(rows.Space(0, here))
	if err := b.nodes[b.masterOf(here)].disk.Scan(from, to, func(_, _ []byte) error { n++; return nil }); err != nil {
		b.t.Fatal(err)
	}
	return n
}
