package schema

import (
	"go/ast"
	"go/parser"
	"go/token"
	"regexp"
	"strconv"
	"strings"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protodesc"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/descriptorpb"
)

// This file compares two versions of messages, and finds the changes after which stored
// data would be misread. It can read the descriptors that generated Go code embeds, so a project
// needs no other record of its proto files.

// Code is one generated file.
type Code struct {
	// Proto is the file that the code was generated from; nil for the code of services. The types
	// that it imports are placeholders.
	Proto protoreflect.FileDescriptor
	// Names are its top-level Go names.
	Names []string
	// kinds lists the kinds of the file's services.
	kinds []string
}

var kindConstant = regexp.MustCompile(`(?m)^const \w+ActorKind = "(.*)"`)

// ParseCode reads a file of generated code. It ignores what it cannot read.
func ParseCode(text []byte) *Code {
	c := &Code{}
	for _, match := range kindConstant.FindAllSubmatch(text, -1) {
		c.kinds = append(c.kinds, string(match[1]))
	}
	file, _ := parser.ParseFile(token.NewFileSet(), "", append([]byte{}, text...), parser.SkipObjectResolution)
	for _, declaration := range file.Decls {
		switch d := declaration.(type) {
		case *ast.FuncDecl:
			if d.Recv == nil {
				c.declare(d.Name)
			}
		case *ast.GenDecl:
			for _, spec := range d.Specs {
				c.read(spec)
			}
		}
	}
	return c
}

func (c *Code) declare(names ...*ast.Ident) {
	for _, name := range names {
		if name.Name != "_" && name.Name != "init" {
			c.Names = append(c.Names, name.Name)
		}
	}
}

func (c *Code) read(spec ast.Spec) {
	switch s := spec.(type) {
	case *ast.TypeSpec:
		c.declare(s.Name)
	case *ast.ValueSpec:
		c.declare(s.Names...)
		if strings.HasSuffix(s.Names[0].Name, "_rawDesc") {
			c.Proto = descriptorIn(s)
		}
	}
}

// descriptorIn decodes a descriptor that is written as strings, or as bytes by older generators.
func descriptorIn(spec *ast.ValueSpec) protoreflect.FileDescriptor {
	var raw []byte
	for node := range ast.Preorder(spec) {
		literal, ok := node.(*ast.BasicLit)
		if !ok {
			continue
		}
		if text, err := strconv.Unquote(literal.Value); err == nil {
			raw = append(raw, text...)
		} else if b, err := strconv.ParseUint(literal.Value, 0, 8); err == nil {
			raw = append(raw, byte(b))
		}
	}
	decoded := &descriptorpb.FileDescriptorProto{}
	if proto.Unmarshal(raw, decoded) != nil {
		return nil
	}
	file, err := protodesc.FileOptions{AllowUnresolvable: true}.New(decoded, nil)
	if err != nil {
		return nil
	}
	return file
}

// A container is a file or a message.
type container interface {
	Messages() protoreflect.MessageDescriptors
	Enums() protoreflect.EnumDescriptors
}

// typesIn returns the messages and enums of a container, including nested ones.
func typesIn(c container) (types []protoreflect.Descriptor) {
	for i := range c.Enums().Len() {
		types = append(types, c.Enums().Get(i))
	}
	for i := range c.Messages().Len() {
		types = append(append(types, c.Messages().Get(i)), typesIn(c.Messages().Get(i))...)
	}
	return types
}

func (c *Code) types() []protoreflect.Descriptor {
	if c == nil || c.Proto == nil {
		return nil
	}
	return typesIn(c.Proto)
}

// shortName is the name of a declaration without its package.
func shortName(d protoreflect.Descriptor) string {
	return strings.TrimPrefix(string(d.FullName()), string(d.ParentFile().Package())+".")
}
