package master

import (
	"fmt"
	"maps"
	"slices"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/replica/internal/apply"
	"github.com/ringmaster/ringmaster/actors/replica/internal/query"
	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/messages"
)

// newerActors tracks the actors that were written by a newer behavior version than this node runs. That
// happens during a rolling upgrade and after a rollback. This node's handlers would misread them.
//
// The master transfers to a node with a newer version if there is one; see transferForKind. Otherwise it
// refuses these actors, lets their timers, sends and tasks wait, and serves all others.
type newerActors struct {
	env   *shared.Env
	state *apply.State
	// kinds are the kinds that a newer version has ever written in this group, sorted.
	kinds []*newerKind
}

// newerKind counts the newer actors of a kind, a page at a time: they may all be deleted, or in
// another group since a split.
type newerKind struct {
	name string
	// count and version are the result of the last scan, or the partial result of the first scan.
	count, version uint64
	scan           *newerScan // nil: none is in progress
	// changed is set if an actor was deleted or replaced since the last scan began.
	changed bool
}

type newerScan struct {
	offset         int
	after          string
	count, version uint64
}

// newerPartitionsPerTick limits the partitions with few actors that a scan reads in a tick.
const newerPartitionsPerTick = 16

// rescanTicks is the shortest interval between two scans, so that one scan covers many deletions.
const rescanTicks = 20

// findNewer compares the group's committed data with this node's behaviors.
func findNewer(env *shared.Env, state *apply.State) newerActors {
	n, kinds := newerActors{env: env, state: state}, map[string]bool{}
	note := func(kind string, version uint64) {
		if b := n.env.Cfg.Behaviors[kind]; b != nil && version > b.Version() {
			kinds[kind] = true
		}
	}
	for _, k := range n.state.Base.GetKinds() {
		note(k.GetKind(), k.GetVersion())
	}
	n.state.EachWaiting(func(e *messages.Entry, _ uint64) {
		for _, t := range e.GetTurns() {
			note(t.GetKind(), t.GetBehaviorVersion())
		}
	})
	for _, kind := range slices.Sorted(maps.Keys(kinds)) {
		n.kinds = append(n.kinds, &newerKind{name: kind, scan: &newerScan{}})
	}
	return n
}

func (n *newerActors) find(kind string) *newerKind {
	if i := slices.IndexFunc(n.kinds, func(k *newerKind) bool { return k.name == kind }); i >= 0 {
		return n.kinds[i]
	}
	return nil
}

// versionOf returns the version that wrote an actor if it is newer than this node's, else 0.
func (n *newerActors) versionOf(pt *apply.Partition, id actors.ActorID) uint64 {
	if n.find(id.Kind) == nil {
		return 0
	}
	row, err := pt.Actor(id)
	if err != nil && !rows.IsDamage(err) { // its activation reports damage
		panic(fmt.Errorf("partition %d: read %s: %w", pt.Number, id, err))
	}
	if version := row.GetBehaviorVersion(); version > n.env.Cfg.Behaviors[id.Kind].Version() {
		return version
	}
	return 0
}

// committed notes a committed turn, which may have deleted or replaced a newer actor.
func (n *newerActors) committed(t *messages.Turn) {
	// No handler runs on a newer actor, so only a deletion or a put can lower the count. A running scan may have passed the actor.
	if k := n.find(t.GetKind()); k != nil &&
		(t.GetState().GetDeleted() || t.GetMethod() == messages.MethodPut) && (k.count > 0 || k.scan != nil) {
		k.changed = true
	}
}

func (n *newerActors) counting() bool {
	return slices.ContainsFunc(n.kinds, func(k *newerKind) bool { return k.scan != nil || k.changed })
}

// ticked continues the scans.
func (n *newerActors) ticked() {
	for _, k := range n.kinds {
		if k.scan == nil && k.changed && n.env.Tick%rescanTicks == 0 {
			k.scan, k.changed = &newerScan{}, false
		}
		for rows, partitions := 0, 0; k.scan != nil && rows < query.ListMax && partitions < newerPartitionsPerTick; partitions++ {
			rows += n.scanPage(k)
		}
	}
}

// scanPage reads the next actors of a kind, and returns how many.
func (n *newerActors) scanPage(k *newerKind) int {
	s := k.scan
	list, err := query.ListActors(n.state.Partitions()[s.offset], &messages.ListActors{Kind: k.name, After: s.after}, n.env.Budget())
	if rows.IsDamage(err) {
		return query.ListMax // the scan continues after the repair
	}
	if err != nil {
		panic(err)
	}
	for _, a := range list.GetActors() {
		if a.GetBehaviorVersion() > n.env.Cfg.Behaviors[k.name].Version() {
			s.count++
			s.version = max(s.version, a.GetBehaviorVersion())
		}
	}
	k.count, k.version = max(k.count, s.count), max(k.version, s.version)
	s.after = list.GetNextAfter()
	if !list.GetMore() {
		s.offset++
	}
	if s.offset >= len(n.state.Partitions()) {
		k.count, k.version, k.scan = s.count, s.version, nil
	}
	return len(list.GetActors())
}

// report lists the kinds with actors that this master refuses.
func (n *newerActors) report() []*messages.NewerActors {
	var list []*messages.NewerActors
	for _, k := range n.kinds {
		if k.count > 0 {
			list = append(list, &messages.NewerActors{
				Kind: k.name, Written: k.version, Running: n.env.Cfg.Behaviors[k.name].Version(), Count: k.count,
			})
		}
	}
	return list
}
