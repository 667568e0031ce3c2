package chaos

import (
	"os/exec"
	"syscall"
)

// dieWithParent lets the kernel kill a process when the thread that started it ends. It follows ownGroup.
func dieWithParent(cmd *exec.Cmd) { cmd.SysProcAttr.Pdeathsig = syscall.SIGKILL }
