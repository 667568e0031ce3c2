package protocol

import (
	"slices"
	"strings"
	"time"

	"github.com/ringmaster/ringmaster/messages"
)

const (
	// ExpiryTimer is the name of the timer that deletes an idle actor. It is due at least the period after the
	// actor's last command, and has no handler. Its method records the period for which it was set, so
	// that a program with another period can correct it.
	ExpiryTimer = "~expiry"
	// expiryPrefix precedes the period in that method.
	expiryPrefix = "expire after "
)

// IsExpiry reports whether a change concerns the timer ExpiryTimer.
func IsExpiry(c *messages.TimerChange) bool { return c.GetName() == ExpiryTimer }

// ExpiryMethod returns the method of the timer for a period.
func ExpiryMethod(period time.Duration) string { return expiryPrefix + period.String() }

// ExpiryPeriod returns the period for which the timer was set.
func ExpiryPeriod(timer *messages.Timer) time.Duration {
	period, _ := time.ParseDuration(strings.TrimPrefix(timer.GetMethod(), expiryPrefix)) // 0 can only delay the deletion
	return period
}

// expirySlackMax limits how much later than necessary the timer is set. Commands within that time don't rewrite the timer.
const expirySlackMax = time.Hour

// ExpiryDelay returns how long after a command its timer is due.
func ExpiryDelay(period time.Duration) time.Duration { return period + min(period/16, expirySlackMax) }

// RestartExpiry returns the only effect of a command whose transaction a later actor has rejected: the period
// starts again, as after any rejection. timers are those of an existing actor before the command. The prepared effects
// can't supply the change, because they may delete the actor.
func RestartExpiry(timers []*messages.TimerChange, period time.Duration, now int64) []*messages.TimerChange {
	var timer *messages.Timer
	if i := slices.IndexFunc(timers, IsExpiry); i >= 0 {
		timer = timers[i].GetTimer()
	}
	if (period == 0 && timer == nil) || (ExpiryPeriod(timer) == period && timer.GetDue() >= now+int64(period)) {
		return nil
	}
	change := &messages.TimerChange{Name: ExpiryTimer, WasDue: timer.GetDue()}
	if period > 0 {
		change.Timer = &messages.Timer{Method: ExpiryMethod(period), Due: now + int64(ExpiryDelay(period))}
	}
	return []*messages.TimerChange{change}
}
