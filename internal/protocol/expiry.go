package protocol

import (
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
