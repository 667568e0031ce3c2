package protogo

import (
	"fmt"
	"path"
	"strings"

	"google.golang.org/protobuf/compiler/protogen"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/ringmaster/ringmaster/internal/schema"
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
	if live := s.Base + "ActorLiveClient"; len(s.Queries) > 0 {
		if err := n.add(s.File, s.Desc, live, "New"+live); err != nil {
			return err
		}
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

// checkCollisions rejects proto files whose code would have the same path, or declare the same name
// in one Go package. Some file systems ignore case.
func checkCollisions(files []File) error {
	paths, names := map[string]string{}, map[[2]string]string{}
	for _, f := range files {
		if other := paths[strings.ToLower(f.Name)]; other != "" && other != f.Source {
			return fmt.Errorf("%s and %s would get the same Go file, %s; rename one of them, or give it another go_package",
				other, f.Source, f.Name)
		}
		paths[strings.ToLower(f.Name)] = f.Source
		for _, name := range schema.ParseCode(f.Content).Names {
			id := [2]string{path.Dir(f.Name), name}
			switch other := names[id]; other {
			case "":
				names[id] = f.Source
			case f.Source:
				return fmt.Errorf("%s: two declarations need the Go name %s; rename one of them", f.Source, name)
			default:
				return fmt.Errorf("%s and %s both need the Go name %s; rename it in one of them, or give that file another go_package",
					other, f.Source, name)
			}
		}
	}
	return nil
}
