//go:build unix

package chaos

import (
	"os"
	"os/exec"
	"syscall"
)

const signalPause, signalResume = syscall.SIGSTOP, syscall.SIGCONT

// ownGroup protects a process from Ctrl-C in a terminal: the run stops its nodes itself.
func ownGroup(cmd *exec.Cmd) { cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true} }

func sendSignal(p *os.Process, s syscall.Signal) error { return p.Signal(s) }
