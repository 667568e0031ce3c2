//go:build !js

package logqueue

import (
	"os"
	"os/signal"
	"syscall"

	"github.com/ringmaster/ringmaster/internal/sched"
)

// CatchBrokenPipes makes a write to a standard stream without a reader fail, instead of ending the process. Ignoring the
// signal would do that too, but child processes would inherit it.
func CatchBrokenPipes() (stop func()) {
	if sched.VirtualNetwork() != nil {
		return func() {} // a signal to a channel in virtual time would end the process
	}
	if signal.Ignored(syscall.SIGPIPE) {
		return func() {} // Notify would end that for good
	}
	caught := make(chan os.Signal, 1)
	signal.Notify(caught, syscall.SIGPIPE)
	return func() { signal.Stop(caught) }
}
