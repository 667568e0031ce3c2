// Code generated from the exported API of f3d49df by internal/dev/released/generate. DO NOT EDIT.

package released

import (
	context "context"
	cmd_protogo "github.com/ringmaster/ringmaster/cmd/protogo"
	io_fs "io/fs"
)

func _(v *cmd_protogo.File) {
	var _ *string = &v.Source
	var _ *string = &v.Name
	var _ *[]byte = &v.Content
}

var _ func(ctx context.Context, root io_fs.FS, module string, sources ...string) ([]cmd_protogo.File, error) = cmd_protogo.Generate
