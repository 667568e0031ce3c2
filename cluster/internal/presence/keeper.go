// Package presence is a node's side of presence and broadcasts. actors/presence_turns.go is the actors' side.
//
// A [Keeper] attaches the node's connections to actors, and renews the node's lease. It guarantees that an actor learns of the
// end of each attachment: the keeper reports it until the actor has answered, or it stops renewing the lease. It has no
// goroutine and no clock, so simulations run it too.
//
// A [Relay] carries broadcasts to the listeners on all nodes.
package presence

import (
	"maps"
	"slices"
	"sync"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/internal/feature"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// TickInterval is the time between two calls of [Keeper.Tick].
const TickInterval = 250 * time.Millisecond

const (
	renewalTicks = int(protocol.LeaseRenewal / TickInterval)
	// silenceMax is how long a keeper waits for a renewal. Its clients then try other nodes, before their grace period ends.
	silenceMax = protocol.LeaseTime + time.Second
	// idleTicks is how long a lease outlasts its last member.
	idleTicks = int(5 * time.Second / TickInterval)
	// callTimeout limits the calls to actors.
	callTimeout = 10 * time.Second
)

// Submit runs a call. It calls done once, from any goroutine, possibly before it returns.
type Submit func(call *messages.Call, done func(*messages.Reply))

// Config configures a Keeper. All functions are required.
type Config struct {
	Submit Submit
	// Table returns the ring's table, or nil.
	Table func() *messages.Table
	// Random draws the IDs of leases, which must never repeat in a cluster.
	Random func() uint64
	// AwaitRestore refuses members until a backup was restored. Their clients keep returning, and only an empty cluster takes a backup.
	AwaitRestore bool
}

// Keeper holds the attachments of one node. Its methods are safe for concurrent use.
type Keeper struct {
	cfg Config

	mu sync.Mutex
	// lease is nil until a client joins.
	lease *lease
	// unlocked are the calls and callbacks that wait for the release of mu, in order. running is set while a goroutine makes them.
	unlocked []func()
	running  bool
}

// lease is the node's view of one of its leases.
type lease struct {
	id uint64
	// recovered is the cluster's newest recovery when the lease began.
	recovered     uint64
	open, calling bool
	// silent counts the ticks since the last renewal, and idle those without members.
	silent, idle int
	confirmed    uint64

	// members is keyed by their numbers. paused are those that wait for the lease to open, or for the next renewal.
	members    map[uint64]*Member
	lastNumber uint64
	paused     []*Member
}

// NewKeeper returns a keeper without a lease.
func NewKeeper(cfg Config) *Keeper { return &Keeper{cfg: cfg} }

// unlock releases the lock, and does what had to wait for that.
func (k *Keeper) unlock() {
	defer k.mu.Unlock()
	if k.running { // one goroutine makes all of them, which keeps their order
		return
	}
	k.running = true
	for len(k.unlocked) > 0 {
		list := k.unlocked
		k.unlocked = nil
		k.mu.Unlock()
		for _, f := range list {
			f()
		}
		k.mu.Lock()
	}
	k.running = false
}

// call makes a call once the lock is free. done has the lock, and runs only if the node still has the same lease.
func (k *Keeper) call(submit Submit, c *messages.Call, done func(*messages.Reply)) {
	l := k.lease
	k.unlocked = append(k.unlocked, func() {
		submit(c, func(r *messages.Reply) {
			k.mu.Lock()
			defer k.unlock()
			if k.lease == l {
				done(r)
			}
		})
	})
}

// Join starts to attach a connection to an actor.
func (k *Keeper) Join(j Join) (*Member, error) {
	k.mu.Lock()
	defer k.unlock()
	switch table := k.cfg.Table(); {
	case table == nil:
		return nil, &actors.Error{Code: actors.CodeUnavailable, Message: "this node belongs to no cluster yet; use another one"}
	case table.GetRestoring() != 0, k.cfg.AwaitRestore && table.GetRestoredBackup() == "":
		return nil, &actors.Error{Code: actors.CodeUnavailable, Message: "nobody can join until a backup is restored (--await-restore)"}
	case !feature.Presence.Writable(table):
		return nil, &actors.Error{Code: actors.CodeFailed, Message: "presence and broadcasts " + protocol.NeedFinalizedUpgrade}
	case k.lease == nil:
		k.lease = &lease{id: k.cfg.Random(), recovered: table.GetRecovered(), members: map[uint64]*Member{}}
		k.callLease(protocol.LeaseOpen)
	}
	l := k.lease
	l.lastNumber++
	l.idle = 0
	m := &Member{keeper: k, join: j, number: l.lastNumber}
	l.members[m.number] = m
	if l.open {
		m.advance()
	} else {
		m.pause() // a lease that does not exist yet would tell the actor that it has expired
	}
	return m, nil
}

// Tick renews the lease when that is due.
func (k *Keeper) Tick() {
	k.mu.Lock()
	defer k.unlock()
	l := k.lease
	if l == nil {
		return
	}
	l.silent++
	if len(l.members) == 0 {
		l.idle++
	}
	switch {
	case l.idle > idleTicks: // its actor expires by itself
		k.lease = nil
	case l.silent > int(silenceMax/TickInterval):
		k.abandon(actors.CodeUnavailable, "this node cannot renew its lease; resume at another node")
	case k.cfg.Table().GetRecovered() != l.recovered:
		k.abandon(actors.CodeOverloaded, "the cluster has recovered, and may have lost members; resume")
	case l.silent >= renewalTicks && !l.calling:
		k.callLease(protocol.LeaseRenew)
	}
}

func (k *Keeper) callLease(method string) {
	l := k.lease
	l.calling = true
	c := &messages.Call{
		Kind: protocol.LeaseKind, Key: protocol.LeaseKey(l.id), Method: method, TimeoutMs: uint32(silenceMax.Milliseconds()),
		Payload: encode(&messages.LeaseChanges{Through: l.confirmed}),
	}
	k.call(k.cfg.Submit, c, func(r *messages.Reply) {
		l.calling = false
		changes := &messages.LeaseChanges{}
		switch {
		case r.GetCode() == messages.Code_CODE_OK && proto.Unmarshal(r.GetPayload(), changes) == nil:
			l.renewed(changes)
		case r.GetCode() == messages.Code_CODE_REJECTED:
			k.abandon(actors.CodeOverloaded, "this node's lease has expired; resume")
		case !l.open: // a repetition could revive a lease that has expired
			k.abandon(actors.CodeUnavailable, "this node cannot open a lease: "+r.GetMessage())
		}
	})
}

func (l *lease) renewed(changes *messages.LeaseChanges) {
	l.open, l.silent = true, 0
	l.confirmed = changes.GetThrough()
	l.recheck(changes.GetSubjects())
	paused := l.paused
	l.paused = nil
	for _, m := range paused {
		m.busy = false
		m.advance()
	}
}

// recheck makes the members that actors have changed read their rights again.
func (l *lease) recheck(subjects []uint64) {
	deleted := map[uint64]bool{}
	for _, subject := range subjects {
		if m := l.members[subject]; m != nil {
			m.recheck()
		} else if subject > l.lastNumber { // not a member that has ended, so an actor's hash
			deleted[subject] = true
		}
	}
	if len(deleted) == 0 {
		return
	}
	for _, m := range l.sorted() {
		if deleted[protocol.ActorHash(m.join.Actor.Kind, m.join.Actor.Key)] {
			m.recheck()
		}
	}
}

func (l *lease) sorted() (list []*Member) {
	for _, number := range slices.Sorted(maps.Keys(l.members)) {
		list = append(list, l.members[number])
	}
	return list
}

// abandon lets the lease expire. Its members get an error after which their clients resume.
func (k *Keeper) abandon(code actors.Code, why string) {
	for _, m := range k.lease.sorted() {
		m.finish(&messages.Reply{Code: code, Message: why})
	}
	k.lease = nil
}

func encode(m proto.Message) []byte {
	data, _ := proto.Marshal(m) // only invalid text fails, and the node makes the IDs of clients
	return data
}
