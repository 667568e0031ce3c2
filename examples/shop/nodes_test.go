package shop_test

import (
	"context"
	"os"
	"os/exec"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/internal/dev/testkit"
)

// patience limits each wait, and is long enough for an overloaded machine.
const patience = 4 * time.Minute

var await = testkit.Poll{Every: 50 * time.Millisecond, Within: patience}.Until

func limited(t *testing.T) context.Context {
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	t.Cleanup(cancel)
	return ctx
}

func command(t *testing.T, program string, args ...string) *exec.Cmd {
	c := exec.CommandContext(limited(t), program, args...)
	c.Env = append(os.Environ(), "no_proxy=127.0.0.1")
	c.Stderr = t.Output()
	c.WaitDelay = time.Minute
	return c
}

// run returns the output of a program that must succeed.
func run(t *testing.T, program string, args ...string) string {
	t.Helper()
	c := command(t, program, args...)
	out, err := c.Output()
	if err != nil {
		t.Fatalf("%s: %v\n%s", c, err, out)
	}
	return string(out)
}
