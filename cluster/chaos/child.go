package chaos

import (
	"os/exec"
	"runtime"
)

// startChild starts a process, and returns a channel that is closed when it has ended. On Linux, the
// process never outlives this one: a run that crashes or is killed leaves no nodes behind.
func startChild(cmd *exec.Cmd) (ended chan struct{}, err error) {
	ownGroup(cmd)
	dieWithParent(cmd)
	started := make(chan error)
	done := make(chan struct{})
	go func() {
		defer close(done)
		// Another goroutine could end this thread, and with it the process.
		runtime.LockOSThread()
		defer runtime.UnlockOSThread()
		err := cmd.Start()
		started <- err
		if err == nil {
			_ = cmd.Wait() // how it ended is in its log
		}
	}()
	return done, <-started
}
