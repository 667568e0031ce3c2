//go:build !unix

package chaos

import (
	"os/exec"
	"syscall"
)

// Sending one of them is an error here: processes cannot be paused.
const (
	signalPause  = syscall.Signal(0x13)
	signalResume = syscall.Signal(0x12)
)

func ownGroup(*exec.Cmd) {}
