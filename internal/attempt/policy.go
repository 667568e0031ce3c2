package attempt

import (
	"cmp"
	"errors"
	"fmt"
	"time"

	"github.com/ringmaster/ringmaster/internal/backoff"
)

// Policy mirrors the fields of actors.TaskPolicy, which converts to Policy.
type Policy struct {
	MaxAttempts int
	Backoff     time.Duration
	MaxBackoff  time.Duration
	Timeout     time.Duration
	Concurrency int
}

const (
	// Unlimited is the MaxAttempts of a task that is retried forever.
	Unlimited = -1
	// backoffDefault is the first delay of a policy without Backoff.
	backoffDefault = time.Second
	// maxBackoffDefault is the longest delay of a policy without MaxBackoff.
	maxBackoffDefault = time.Minute
	// delayMax keeps the time of a retry within an int64.
	delayMax = 100 * 365 * 24 * time.Hour
)

// Check returns an error if the policy cannot be what its author meant.
func (p Policy) Check() error {
	switch {
	case p.MaxAttempts < Unlimited:
		return fmt.Errorf("MaxAttempts is %d; use a positive number or actors.UnlimitedAttempts", p.MaxAttempts)
	case p.Backoff < 0 || p.MaxBackoff < 0 || p.Timeout < 0 || p.Concurrency < 0:
		return errors.New("its Backoff, MaxBackoff, Timeout and Concurrency must not be negative")
	case p.MaxAttempts == 0 && (p.Backoff > 0 || p.MaxBackoff > 0):
		return errors.New("it has a backoff but no retries; set MaxAttempts")
	case p.MaxBackoff > 0 && p.MaxBackoff < p.Backoff:
		return fmt.Errorf("MaxBackoff (%v) is shorter than Backoff (%v)", p.MaxBackoff, p.Backoff)
	}
	return nil
}

// Retries reports whether another attempt follows after that many failures, the last one with err.
func (p Policy) Retries(failures uint32, err error) bool {
	if e, ok := errors.AsType[*Error](err); ok && e.Permanent {
		return false
	}
	return p.MaxAttempts == Unlimited || int64(failures) < int64(p.MaxAttempts)
}

// Delay is the time from the last of that many failures to the next attempt. random is any random
// number, for the jitter.
func (p Policy) Delay(failures uint32, random uint64) time.Duration {
	first := min(cmp.Or(p.Backoff, backoffDefault), delayMax)
	limit := min(cmp.Or(p.MaxBackoff, max(first, maxBackoffDefault)), delayMax)
	delay := backoff.Delay(first, limit, int64(failures)-1)
	return delay - time.Duration(random%uint64(delay/2+1))
}
