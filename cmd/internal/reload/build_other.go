//go:build !unix

package reload

import "os/exec"

// cancelWithTools does nothing here: the tools of a canceled go command finish their step, and exit.
func cancelWithTools(*exec.Cmd) {}
