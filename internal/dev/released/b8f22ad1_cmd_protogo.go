// Code generated from the exported API of b8f22ad1 by internal/dev/released/generate. DO NOT EDIT.

package released

import (
	cmd_protogo "github.com/ringmaster/ringmaster/cmd/protogo"
)

func _(v *cmd_protogo.File) {
	var _ *string = &v.Source
	var _ *string = &v.Name
	var _ *[]byte = &v.Content
	var _ *bool = &v.ImportsOptions
	var _ *[]string = &v.Notes
}
