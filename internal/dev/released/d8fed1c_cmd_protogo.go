// Code generated from the exported API of d8fed1c by internal/dev/released/generate. DO NOT EDIT.

package released

import (
	cmd_protogo "github.com/ringmaster/ringmaster/cmd/protogo"
	google_golang_org_protobuf_compiler_protogen "google.golang.org/protobuf/compiler/protogen"
)

func _(v *cmd_protogo.File) {
	var _ *string = &v.Source
	var _ *string = &v.Name
	var _ *[]byte = &v.Content
	var _ *bool = &v.ImportsOptions
}

const _ = cmd_protogo.OptionsFile

var _ func(p *google_golang_org_protobuf_compiler_protogen.Plugin) error = cmd_protogo.Plugin
var _ func(before []byte, after []byte) []string = cmd_protogo.Renumbered
var _ func(messageFile string) string = cmd_protogo.ServiceFile

const _ = cmd_protogo.ServiceHeader
