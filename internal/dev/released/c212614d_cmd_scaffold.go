// Code generated from the exported API of c212614d by internal/dev/released/generate. DO NOT EDIT.

package released

import (
	context "context"
	cmd_scaffold "github.com/ringmaster/ringmaster/cmd/scaffold"
)

func _(v *cmd_scaffold.Project) {
	var _ *string = &v.Name
	var _ *string = &v.Kind
	var _ *string = &v.Module
	var _ *cmd_scaffold.Library = &v.Library
	var _ *bool = &v.Service
	var _ *bool = &v.Web
	var _ func() error = v.Check
	var _ func(ctx context.Context) ([]cmd_scaffold.File, error) = v.Files
}
