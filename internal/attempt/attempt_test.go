package attempt

import (
	"context"
	"errors"
	"math"
	"testing"
	"time"
)

func TestDelay(t *testing.T) {
	for _, test := range []struct {
		policy   Policy
		failures uint32
		most     time.Duration
	}{
		{Policy{}, 1, time.Second},
		{Policy{}, 4, 8 * time.Second},
		{Policy{}, math.MaxUint32, time.Minute},
		{Policy{Backoff: time.Hour}, 3, time.Hour},
		{Policy{MaxBackoff: time.Millisecond}, 1, time.Millisecond},
		{Policy{Backoff: 1}, 1, 1},
		{Policy{Backoff: 1, MaxBackoff: math.MaxInt64}, 200, delayMax},
		{Policy{Backoff: math.MaxInt64}, 2, delayMax},
	} {
		longest := test.policy.Delay(test.failures, 0)
		shortest := test.policy.Delay(test.failures, uint64(test.most/2))
		if longest != test.most || shortest != test.most-test.most/2 {
			t.Errorf("%+v after %d failures: %v to %v, want up to %v", test.policy, test.failures, shortest, longest, test.most)
		}
	}
}

func TestCheck(t *testing.T) {
	for _, p := range []Policy{
		{MaxAttempts: -2}, {Timeout: -1}, {Concurrency: -1}, {Backoff: 1}, {MaxAttempts: 2, Backoff: 2, MaxBackoff: 1},
	} {
		if p.Check() == nil {
			t.Errorf("%+v is accepted", p)
		}
	}
}

func TestReportEndsWithItsContext(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	delivered := 0
	a := &Attempt{Deliver: func([]byte, func(error)) { delivered++; cancel() }}
	ctx = a.Into(ctx)
	for _, ctx := range []context.Context{ctx, context.WithoutCancel(ctx)} {
		if err := a.Report(ctx, nil); !errors.Is(err, context.Canceled) || delivered != 1 {
			t.Errorf("%v, after %d deliveries", err, delivered)
		}
	}
}
