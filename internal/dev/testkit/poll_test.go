package testkit

import (
	"fmt"
	"runtime"
	"testing"
	"testing/synctest"
	"time"
)

// stoppable records the failure that ends a test.
type stoppable struct {
	testing.TB
	failure string
}

func (s *stoppable) Fatalf(format string, args ...any) {
	s.failure = fmt.Sprintf(format, args...)
	runtime.Goexit()
}

func TestPoll(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		poll := Poll{Every: time.Second, Within: 5 * time.Second}
		began := time.Now()
		poll.Until(t, "three seconds", func() bool { return time.Since(began) >= 3*time.Second })
		if took := time.Since(began); took != 3*time.Second {
			t.Errorf("waited %v for three seconds", took)
		}

		s := &stoppable{TB: t}
		ended := make(chan struct{})
		go func() {
			defer close(ended)
			poll.UntilNil(s, "a master", func() error { return fmt.Errorf("none after %v", time.Since(began)) })
		}()
		<-ended
		if want := "waited 5s for a master: none after 9s"; s.failure != want {
			t.Errorf("failed with %q, want %q", s.failure, want)
		}
	})
}
