// Protoc-gen-ringmaster is a plugin for protoc and buf. It generates the same code for services
// as 'ringmaster generate'. Run it with protoc-gen-go, and give both the same options.
package main

import (
	"google.golang.org/protobuf/compiler/protogen"

	"github.com/ringmaster/ringmaster/cmd/protogo"
)

func main() { protogen.Options{}.Run(protogo.Plugin) }
