//go:build !linux

package chaos

import "os/exec"

func dieWithParent(*exec.Cmd) {}
