package testkit

import (
	"errors"
	"testing"
	"time"
)

// A Poll waits for a condition that no event announces, such as the state of another process.
type Poll struct {
	// Every is the time between two checks.
	Every time.Duration
	// Within is the time after which the test fails.
	Within time.Duration
}

var errNotYet = errors.New("it did not happen")

// Until waits until holds returns true.
func (p Poll) Until(t testing.TB, what string, holds func() bool) {
	t.Helper()
	p.UntilNil(t, what, func() error {
		if !holds() {
			return errNotYet
		}
		return nil
	})
}

// UntilNil waits until check returns nil. If it never does, the test fails with its last error.
func (p Poll) UntilNil(t testing.TB, what string, check func() error) {
	t.Helper()
	deadline := time.Now().Add(p.Within)
	tick := time.NewTicker(p.Every)
	defer tick.Stop()
	for err := check(); err != nil; err = check() {
		if time.Now().After(deadline) {
			t.Fatalf("waited %v for %s: %v", p.Within, what, err)
		}
		<-tick.C
	}
}
