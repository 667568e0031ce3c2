package committed

import (
	"fmt"
	"maps"
	"math"
	"slices"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/internal/runlist"
	"github.com/ringmaster/ringmaster/messages/runpb"
)

// WaitsWithin is [Log.Waits] for the horizon of a scenario. It leaves out the timers that only delete an
// actor, which final checks may still read. It shortens the waits that Waits omits as too long a jump.
func (l *Log) WaitsWithin(now int64, horizon time.Duration, periodic bool) []time.Duration {
	waits, most := l.waits(now, horizon, func(id actors.ActorID, set *timerSet) bool {
		return (periodic || !repeats(set.change.GetTimer())) && !l.deletes(id, set)
	})
	if most <= 0 {
		return nil
	}
	for i := range waits {
		waits[i] = min(waits[i], most)
	}
	return waits
}

// FarthestWait is the longest result of [Log.WaitsWithin] for one-time timers and retries; 0 if there is none.
func (l *Log) FarthestWait(now int64, horizon time.Duration) time.Duration {
	return slices.Max(append(l.WaitsWithin(now, horizon, false), 0))
}

// LongestJump shortens a jump after which a timer would have to make up for too many missed times.
func (l *Log) LongestJump(now int64, d time.Duration) time.Duration {
	_, most := l.waits(now, d, func(actors.ActorID, *timerSet) bool { return false })
	return most
}

// UntilExpiry is the time until an actor expires; the longest duration if it never does.
func (l *Log) UntilExpiry(now int64, id actors.ActorID) time.Duration {
	for _, set := range l.timers[id] {
		if protocol.IsExpiry(set.change) {
			return time.Duration(set.due() - now)
		}
	}
	return math.MaxInt64
}

// TimerWithin describes a one-time timer that WaitsWithin waits for; "" if there is none.
func (l *Log) TimerWithin(now int64, horizon time.Duration) string {
	for _, id := range sortedActors(l.timers) {
		for _, name := range slices.Sorted(maps.Keys(l.timers[id])) {
			set := l.timers[id][name]
			if watchesClients(id, set) {
				continue
			}
			if t := set.change.GetTimer(); !repeats(t) && time.Duration(set.due()-now) <= horizon && !l.deletes(id, set) {
				return fmt.Sprintf("the timer for %s of %s", t.GetMethod(), id)
			}
		}
	}
	return ""
}

// deletes reports whether a timer is an expiry, or the retention of a run that has ended.
func (l *Log) deletes(id actors.ActorID, set *timerSet) bool {
	if b := l.behavior(id.Kind); b == nil || !runlist.IsWorkflow(b) {
		return protocol.IsExpiry(set.change)
	}
	run := &runpb.Run{}
	return proto.Unmarshal(l.Stored(id).State, run) == nil && run.GetInfo().GetEnded()
}
