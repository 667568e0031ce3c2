// Code generated from the exported API of f3d49df by internal/dev/released/generate. DO NOT EDIT.

package released

import (
	context "context"
	actors "github.com/ringmaster/ringmaster/actors"
	cmd "github.com/ringmaster/ringmaster/cmd"
	io "io"
)

const _ = cmd.ExitCheck
const _ = cmd.ExitDeadline
const _ = cmd.ExitFailed
const _ = cmd.ExitForbidden
const _ = cmd.ExitNotFound
const _ = cmd.ExitOK
const _ = cmd.ExitUnavailable
const _ = cmd.ExitUnreachable
const _ = cmd.ExitUsage

var _ func(behaviors ...*actors.Behavior) = cmd.Main
var _ func(ctx context.Context, args []string, streams cmd.Streams, behaviors ...*actors.Behavior) int = cmd.Run

func _(v *cmd.Streams) {
	var _ *io.Reader = &v.In
	var _ *io.Writer = &v.Out
	var _ *io.Writer = &v.Err
}
