//go:build unix

package smoke

import (
	"os"
	"os/exec"
)

func makeInterruptible(*exec.Cmd) {}

func interrupt(p *os.Process) error { return p.Signal(os.Interrupt) }
