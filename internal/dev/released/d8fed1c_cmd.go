// Code generated from the exported API of d8fed1c by internal/dev/released/generate. DO NOT EDIT.

package released

import (
	cmd "github.com/ringmaster/ringmaster/cmd"
)

const _ = cmd.ExitIncomplete
