package timers

import (
	"maps"
	"reflect"
	"slices"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/internal/feature"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// refreshTicks is the interval at which a node reads the declarations of the other nodes again.
const refreshTicks = 10

// ScheduleWatcher keeps the census that the masters of a node share.
type ScheduleWatcher struct {
	node   *shared.Node
	own    []*messages.DeclaredSchedule
	census *ScheduleCensus
	next   uint64 // tick
}

// NewScheduleWatcher returns the watcher of a node.
func NewScheduleWatcher(node *shared.Node) *ScheduleWatcher { return &ScheduleWatcher{node: node} }

// Census returns a recent census. It returns the same pointer until something changes.
func (w *ScheduleWatcher) Census(tick uint64) *ScheduleCensus {
	if w.census == nil {
		w.own = protocol.DeclaredSchedules(slices.Collect(maps.Values(w.node.Cfg.Behaviors)))
	} else if tick < w.next {
		return w.census
	}
	w.next = tick + refreshTicks
	if c := w.count(); !reflect.DeepEqual(c, w.census) {
		w.census = c
	}
	return w.census
}

// MayHaveRun reports whether this node's program declares schedules that don't wait for a restore.
func (w *ScheduleWatcher) MayHaveRun() bool { return len(w.own) > 0 && !w.node.Cfg.AwaitRestore }

func (w *ScheduleWatcher) count() *ScheduleCensus {
	cfg := &w.node.Cfg
	table := w.node.Table()
	c := &ScheduleCensus{members: 1, digests: map[timerID]map[uint64]int{}, kinds: map[string]int{}, closed: w.whyClosed()}
	c.unplaced = len(table.GetMembers()) == 0
	c.add(slices.Collect(maps.Keys(cfg.Behaviors)), w.own)
	for _, m := range table.GetMembers() {
		node := m.GetNodeId()
		if node == cfg.NodeID || cfg.SchedulesOf == nil {
			continue
		}
		if list, linked := cfg.SchedulesOf(node); linked {
			c.members++
			c.add(cfg.KindsOf(node), list)
		} else if !isDead(table, node) {
			c.members++
		}
	}
	return c
}

func isDead(table *messages.Table, node string) bool {
	return slices.ContainsFunc(table.GetStandings(), func(s *messages.Standing) bool {
		return s.GetNodeId() == node && s.GetState() == messages.StandingState_STANDING_STATE_DEAD
	})
}

// whyClosed returns why no schedule may start, or an empty string.
func (w *ScheduleWatcher) whyClosed() string {
	switch table := w.node.Table(); {
	case !feature.DeclaredSchedules.InUse(table):
		// After a downgrade, nothing would ever end its timer.
		return "the upgrade of the cluster is not finalized; once every node runs the new version, run 'ringmaster upgrade finalize'"
	case table.GetRestoring() != 0:
		return "a backup is being restored"
	case w.node.Cfg.AwaitRestore && table.GetRestoredBackup() == "":
		return "the node was started with --await-restore, and no backup was restored yet"
	}
	return ""
}

// ScheduleCensus is what the linked nodes declare, including this one.
type ScheduleCensus struct {
	// members counts the members that are linked or may return. linked counts only the linked members.
	members, linked int
	// kinds counts the nodes that serve each kind. digests counts the nodes that declare each form of a schedule.
	kinds   map[string]int
	digests map[timerID]map[uint64]int
	// unplaced is set while the node has no table, and so knows neither members nor partitions.
	unplaced bool
	// closed is why no schedule may start, or empty.
	closed string
}

// timerID identifies the timer of a schedule.
type timerID struct {
	actor actors.ActorID
	name  string
}

func (c *ScheduleCensus) add(kinds []string, list []*messages.DeclaredSchedule) {
	c.linked++
	for _, kind := range kinds {
		c.kinds[kind]++
	}
	for _, s := range list {
		id := timerID{actors.ActorID{Kind: s.GetKind(), Key: s.GetKey()}, s.GetTimer()}
		if c.digests[id] == nil {
			c.digests[id] = map[uint64]int{}
		}
		c.digests[id][s.GetDigest()]++
	}
}

// Actors returns the actors for which any node declares a schedule, sorted.
func (c *ScheduleCensus) Actors() []actors.ActorID {
	if c.unplaced {
		return nil
	}
	var list []actors.ActorID
	for id := range c.digests {
		list = append(list, id.actor)
	}
	slices.SortFunc(list, rows.CompareActors)
	return slices.Compact(list)
}

// Open reports whether schedules may start.
func (c *ScheduleCensus) Open() bool { return c.closed == "" }

// Declares reports whether any node declares exactly this timer.
func (c *ScheduleCensus) Declares(actor actors.ActorID, timer *messages.TimerChange) bool {
	return c.declaring(actor, timer) > 0
}

// declaring counts the nodes that declare exactly this timer.
func (c *ScheduleCensus) declaring(actor actors.ActorID, timer *messages.TimerChange) int {
	return c.digests[timerID{actor, timer.GetName()}][protocol.ScheduleDigest(timer.GetTimer())]
}

func (c *ScheduleCensus) hasMajority() bool { return 2*c.linked > c.members }
