package smoke

import (
	"os"
	"os/exec"
	"syscall"
)

// makeInterruptible gives a command its own process group in the test's console, so that a Ctrl-Break reaches only the command.
func makeInterruptible(c *exec.Cmd) {
	kernel := syscall.NewLazyDLL("kernel32.dll")
	if hasConsole, _, _ := kernel.NewProc("GetConsoleCP").Call(); hasConsole == 0 {
		// A failure shows in interrupt.
		_, _, _ = kernel.NewProc("FreeConsole").Call()
		_, _, _ = kernel.NewProc("AllocConsole").Call()
	}
	c.SysProcAttr = &syscall.SysProcAttr{CreationFlags: syscall.CREATE_NEW_PROCESS_GROUP}
}

func interrupt(p *os.Process) error {
	send := syscall.NewLazyDLL("kernel32.dll").NewProc("GenerateConsoleCtrlEvent")
	if sent, _, err := send.Call(syscall.CTRL_BREAK_EVENT, uintptr(p.Pid)); sent == 0 {
		return err
	}
	return nil
}
