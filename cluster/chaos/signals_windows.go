package chaos

import (
	"fmt"
	"os"
	"os/exec"
	"syscall"
)

// Windows has no signals. These numbers only select a case of sendSignal.
const signalPause, signalResume syscall.Signal = 0x13, 0x12

// ownGroup lets a node get a Ctrl-Break of its own, and no Ctrl-C from the terminal.
func ownGroup(cmd *exec.Cmd) {
	cmd.SysProcAttr = &syscall.SysProcAttr{CreationFlags: syscall.CREATE_NEW_PROCESS_GROUP}
}

// sendSignal does what the signal does on Unix.
func sendSignal(p *os.Process, s syscall.Signal) error {
	switch s {
	case signalPause:
		return callWithProcess("NtSuspendProcess", p)
	case signalResume:
		return callWithProcess("NtResumeProcess", p)
	case syscall.SIGTERM:
		send := syscall.NewLazyDLL("kernel32.dll").NewProc("GenerateConsoleCtrlEvent")
		if sent, _, _ := send.Call(syscall.CTRL_BREAK_EVENT, uintptr(p.Pid)); sent != 0 {
			return nil
		}
		// Without a console, a process can only be killed.
	}
	return unlessEnded(p, p.Kill())
}

func callWithProcess(function string, p *os.Process) error {
	const suspendResume = 0x0800 // PROCESS_SUSPEND_RESUME
	handle, err := syscall.OpenProcess(suspendResume, false, uint32(p.Pid))
	if err != nil {
		return unlessEnded(p, err)
	}
	defer func() { _ = syscall.CloseHandle(handle) }()
	if status, _, _ := syscall.NewLazyDLL("ntdll.dll").NewProc(function).Call(uintptr(handle)); status != 0 {
		return unlessEnded(p, fmt.Errorf("%s failed with status %#x", function, status))
	}
	return nil
}

// unlessEnded returns err if the process still runs. Windows denies access to one that has just ended.
func unlessEnded(p *os.Process, err error) error {
	const stillActive = 259
	var code uint32
	_ = p.WithHandle(func(handle uintptr) { _ = syscall.GetExitCodeProcess(syscall.Handle(handle), &code) })
	if err != nil && code != stillActive {
		return os.ErrProcessDone
	}
	return err
}
