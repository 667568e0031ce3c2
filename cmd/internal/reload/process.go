package reload

import (
	"encoding/json"
	"fmt"
	"io"
	"io/fs"
	"os"
	"os/exec"
	"runtime"
	"time"

	"github.com/ringmaster/ringmaster/cmd/internal/term"
)

// stopLimit is how long a child may take to stop. It interrupts its tasks, but waits five seconds for pending calls.
// A kill loses no acknowledged write.
const stopLimit = 10 * time.Second

// process is a child, as its watcher sees it.
type process struct {
	cmd   *exec.Cmd
	stdin io.Closer
	// file identifies the executable.
	file   fs.FileInfo
	exited <-chan struct{}
}

func startProcess(t *term.Terminal, executable string, args []string, child *Child) (*process, error) {
	text, err := json.Marshal(child)
	if err != nil {
		return nil, err
	}
	p := &process{cmd: exec.Command(executable, args...)} //nolint:noctx // stop ends it gracefully
	p.cmd.Env = append(os.Environ(), childVariable+"="+string(text))
	p.cmd.Stdout, p.cmd.Stderr = t.Out, t.Err
	p.cmd.WaitDelay = time.Second // a child of the program may keep the output open
	p.file, err = identify(executable)
	if err == nil {
		p.stdin, err = p.cmd.StdinPipe()
	}
	if err == nil {
		p.exited, err = start(p.cmd)
	}
	if err != nil {
		return nil, fmt.Errorf("start the program: %w", err)
	}
	return p, nil
}

// start starts a command that must not outlive the watcher. Once the channel is closed, c.ProcessState is set.
func start(c *exec.Cmd) (<-chan struct{}, error) {
	killWithParent(c)
	started := make(chan error)
	exited := make(chan struct{})
	go func() {
		defer close(exited)
		// To Linux, the parent is the thread that started the process.
		runtime.LockOSThread()
		defer runtime.UnlockOSThread()
		err := c.Start()
		started <- err
		if err == nil {
			_ = c.Wait() // ProcessState has the result
		}
	}()
	return exited, <-started
}

// identify opens the file, because on Windows os.Stat would look up its identity only later, by name.
func identify(name string) (fs.FileInfo, error) {
	f, err := os.Open(name)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	return f.Stat()
}

// runs reports whether the process still runs, and runs this file. 'go build' replaces only a file that is out of date.
func (p *process) runs(executable string) bool {
	file, err := identify(executable)
	return err == nil && os.SameFile(file, p.file) && !p.hasExited()
}

func (p *process) hasExited() bool {
	select {
	case <-p.exited:
		return true
	default:
		return false
	}
}

// stop ends the process, and reports whether it stopped by itself.
func (p *process) stop() bool {
	p.stdin.Close()
	timer := time.NewTimer(stopLimit)
	defer timer.Stop()
	select {
	case <-p.exited:
		return true
	case <-timer.C:
		_ = p.cmd.Process.Kill() // it may just have exited
		<-p.exited
		return false
	}
}
