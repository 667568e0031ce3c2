// Code generated from the exported API of d8fed1c by internal/dev/released/generate. DO NOT EDIT.

package released

import (
	cmd_configfile "github.com/ringmaster/ringmaster/cmd/configfile"
)

var _ = &cmd_configfile.ErrFormat
var _ func(name string, text []byte) ([]cmd_configfile.Setting, []cmd_configfile.Problem, error) = cmd_configfile.Parse

func _(v *cmd_configfile.Problem) {
	var _ *int = &v.Line
	var _ *string = &v.Key
	var _ *string = &v.Text
}
func _(v *cmd_configfile.Setting) {
	var _ *string = &v.Key
	var _ *int = &v.Line
	var _ *[]string = &v.Values
	var _ *bool = &v.List
}
