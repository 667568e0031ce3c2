package testkit

import (
	"fmt"
	"os"
	"testing"
	"time"

	"go.uber.org/goleak"
)

// This file finds leaked goroutines. goleak alone waits only half a second, but some goroutines of
// libraries outlive Close for longer: memberlist's last probe waits for its timeout.

// leakPatience is the time after which a remaining goroutine is a leak.
const leakPatience = 30 * time.Second

// MainWithoutLeaks is a TestMain that fails if the tests leave a goroutine behind.
func MainWithoutLeaks(m *testing.M) {
	fixSeed()
	code := m.Run()
	if code == 0 {
		if err := findLeaks(); err != nil {
			fmt.Fprintln(os.Stderr, err)
			code = 1
		}
	}
	os.Exit(code) //nolint:forbidigo // this is the main function of a test
}

// NoLeaks returns a check that all goroutines end that have started since this call.
func NoLeaks(t testing.TB) func() {
	before := goleak.IgnoreCurrent()
	return func() {
		t.Helper()
		if err := findLeaks(before); err != nil {
			t.Error(err)
		}
	}
}

func findLeaks(options ...goleak.Option) error {
	deadline := time.Now().Add(leakPatience)
	for {
		if err := goleak.Find(options...); err == nil || time.Now().After(deadline) {
			return err
		}
	}
}
