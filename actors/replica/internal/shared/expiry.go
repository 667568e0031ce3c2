package shared

import (
	"slices"
	"strings"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// Expires reports whether the actors of a behavior can expire. The behavior may be nil.
func Expires(b *actors.Behavior) bool { return b != nil && b.ExpireAfter() > 0 }

// OverdueExpiry returns the due times of the firings that delete an expired actor, or nil if the actor has not
// expired. timers are the actor's timers, sorted by name. If the period has grown since the timer was set, the first
// firing only moves the timer, and a second firing follows.
//
// An actor has not expired while timers are paused, or while it has a timer that is due before the expiry: that
// timer's command restarts the period.
func (e *Env) OverdueExpiry(b *actors.Behavior, timers []*messages.TimerChange, now int64) []int64 {
	i, found := slices.BinarySearchFunc(timers, protocol.ExpiryTimer, func(c *messages.TimerChange, name string) int {
		return strings.Compare(c.GetName(), name)
	})
	if !found || !Expires(b) || timers[i].GetTimer().GetDue() > now || e.Paused(protocol.PauseTimers) {
		return nil
	}
	timer := timers[i].GetTimer()
	due := timer.GetDue() + int64(max(b.ExpireAfter()-protocol.ExpiryPeriod(timer), 0))
	if due > now || PrecedeExpiry(timers, due) {
		return nil
	}
	return slices.Compact([]int64{timer.GetDue(), due})
}

// PrecedeExpiry reports whether any of an actor's own timers is due by the time of its expiry.
func PrecedeExpiry(timers []*messages.TimerChange, expiry int64) bool {
	return slices.ContainsFunc(timers, func(c *messages.TimerChange) bool {
		return !protocol.IsExpiry(c) && c.GetTimer().GetDue() <= expiry
	})
}
