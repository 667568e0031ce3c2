// Code generated from the exported API of f3d49df by internal/dev/released/generate. DO NOT EDIT.

package released

import (
	context "context"
	cmd_scaffold "github.com/ringmaster/ringmaster/cmd/scaffold"
)

func _(v *cmd_scaffold.File) {
	var _ *string = &v.Name
	var _ *[]byte = &v.Content
}

var _ func(dir string) (root string, module string, err error) = cmd_scaffold.FindModule
var _ func(dir string) bool = cmd_scaffold.IsCheckout

func _(v *cmd_scaffold.Library) {
	var _ *string = &v.Version
	var _ *string = &v.Dir
	var _ *string = &v.GoVersion
}
func _(v *cmd_scaffold.Project) {
	var _ *string = &v.Name
	var _ *string = &v.Kind
	var _ *string = &v.Module
	var _ *cmd_scaffold.Library = &v.Library
	var _ func() error = v.Check
	var _ func(ctx context.Context) ([]cmd_scaffold.File, error) = v.Files
}

const _ = cmd_scaffold.Ringmaster

var _ func(dir string, files []cmd_scaffold.File) error = cmd_scaffold.Write
