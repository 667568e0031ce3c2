package attempt

import (
	"errors"
	"fmt"
	"time"
)

// Limit mirrors the fields of actors.TaskLimit, which converts to Limit. The zero value limits nothing.
type Limit struct {
	Rate        int
	Per         time.Duration
	Concurrency int
}

// Limits are the cluster-wide limits of a task.
type Limits struct {
	// All applies to all attempts together, and ByKey to the attempts with the same key.
	All, ByKey Limit
	// Key returns the key of an encoded request; it is nil without a limit by key. It runs user code, which
	// may block. A panic becomes an error.
	Key func(payload []byte) (string, error)
}

// intervalMax limits the time between two attempts, because a limiter must remember a grant for that long.
const intervalMax = time.Hour

// Check returns an error if the limit cannot be what its author meant.
func (l Limit) Check() error {
	switch {
	case l.Rate < 0 || l.Per < 0 || l.Concurrency < 0:
		return errors.New("its Rate, Per and Concurrency must not be negative")
	case l.Rate == 0 && l.Per > 0:
		return errors.New("it has a Per, but no Rate")
	case l.Rate == 0 && l.Concurrency == 0:
		return errors.New("it limits nothing; set Rate or Concurrency")
	case l.Per > 0 && l.Per < time.Second:
		return fmt.Errorf("its Per is %v; use a second or more", l.Per)
	case l.Rate > 0 && l.Per/time.Duration(l.Rate) > intervalMax:
		return fmt.Errorf("%d in %v is less than one attempt an hour; use a timer instead", l.Rate, l.Per)
	}
	return nil
}
