//go:build unix

package reload

import (
	"os/exec"
	"syscall"
)

// cancelWithTools makes a canceled go command take its compilers and its linker with it.
func cancelWithTools(c *exec.Cmd) {
	c.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	c.Cancel = func() error { return syscall.Kill(-c.Process.Pid, syscall.SIGKILL) }
}
