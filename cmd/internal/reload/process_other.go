//go:build !linux

package reload

import "os/exec"

// killWithParent does nothing here: a child stops when its standard input closes, and a build ends by itself.
func killWithParent(*exec.Cmd) {}
