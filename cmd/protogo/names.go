package protogo

import (
	"fmt"

	"google.golang.org/protobuf/compiler/protogen"
	"google.golang.org/protobuf/reflect/protoreflect"
)

// goNames maps generated Go names to their declarations, so that a collision is reported in
// terms of the proto file.
type goNames map[protogen.GoIdent]protoreflect.Descriptor

// declaredNames returns the names of top-level messages and enums.
func declaredNames(files []*protogen.File) goNames {
	names := goNames{}
	for _, f := range files {
		for _, m := range f.Messages {
			names[m.GoIdent] = m.Desc
		}
		for _, e := range f.Enums {
			names[e.GoIdent] = e.Desc
		}
	}
	return names
}

// addService adds the names that service.go.tmpl declares.
func (n goNames) addService(s *service) error {
	client := s.Base + "ActorClient"
	fake := "Fake" + client
	if err := n.add(s.File, s.Desc, s.Base+"ActorKind", s.Base+"Handlers", "Define"+s.Base, client, "New"+client, fake); err != nil {
		return err
	}
	for _, m := range s.All {
		if err := n.add(s.File, m.Desc, m.Token, fake+"."+m.GoName, fake+"."+m.GoName+"Func"); err != nil {
			return err
		}
	}
	return nil
}

func (n goNames) add(f *protogen.File, d protoreflect.Descriptor, names ...string) error {
	for _, name := range names {
		id := f.GoImportPath.Ident(name)
		if other := n[id]; other != nil {
			at := f.Desc.SourceLocations().ByDescriptor(d)
			return fmt.Errorf("%s:%d:%d: %s and %s both need the Go name %s; rename one of them",
				f.Desc.Path(), at.StartLine+1, at.StartColumn+1, d.FullName(), other.FullName(), name)
		}
		n[id] = d
	}
	return nil
}
