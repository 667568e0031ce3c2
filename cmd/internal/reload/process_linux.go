package reload

import (
	"os/exec"
	"syscall"
)

// killWithParent also covers a program that hangs before it reads its standard input.
func killWithParent(c *exec.Cmd) {
	if c.SysProcAttr == nil {
		c.SysProcAttr = &syscall.SysProcAttr{}
	}
	c.SysProcAttr.Pdeathsig = syscall.SIGKILL
}
