package protogo

import (
	"cmp"
	"fmt"
	"strings"

	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"
)

// examples are linked into the ringmaster program, but not into programs that import the
// library.
const examples = "github.com/ringmaster/ringmaster/examples/"

// checkLinkable rejects a file with a path, name or extension number that this program has
// registered. Every program that uses Ringmaster links the same packages, and would panic at startup.
func checkLinkable(f protoreflect.FileDescriptor, module string) error {
	const panics = "and a program with both would panic at startup"
	// ownerOf returns the Go package of a declaration, unless that is the project's own code.
	ownerOf := func(d protoreflect.Descriptor) string {
		owner := goPackageOf(d.ParentFile())
		if owner == goPackageOf(f) || strings.HasPrefix(owner, examples) || (module != "" && within(owner, module)) {
			return ""
		}
		return cmp.Or(owner, d.ParentFile().Path())
	}
	if other, err := protoregistry.GlobalFiles.FindFileByPath(f.Path()); err == nil && ownerOf(other) != "" {
		return fmt.Errorf("%s: %s has a proto file with the same path, %s; "+
			"rename this file, or move it to a subdirectory and generate from the parent",
			f.Path(), ownerOf(other), panics)
	}
	// A package may have files of many owners, but no other declaration may have its name.
	declared, packages := map[protoreflect.FullName]bool{}, map[protoreflect.FullName]bool{}
	for _, name := range topLevelNames(f) {
		declared[name] = true
	}
	for _, name := range packagesOf(f) {
		packages[name] = true
	}
	var problem error
	protoregistry.GlobalFiles.RangeFiles(func(other protoreflect.FileDescriptor) bool {
		names := topLevelNames(other)
		for i, name := range append(names, packagesOf(other)...) {
			if (declared[name] || (packages[name] && i < len(names))) && ownerOf(other) != "" {
				problem = fmt.Errorf("%s: %s also declares %s, %s; give this file another proto package",
					f.Path(), ownerOf(other), name, panics)
				return false
			}
		}
		return true
	})
	for i := range f.Extensions().Len() {
		e := f.Extensions().Get(i)
		other, err := protoregistry.GlobalTypes.FindExtensionByNumber(e.ContainingMessage().FullName(), e.Number())
		if err == nil && ownerOf(other.TypeDescriptor()) != "" {
			return fmt.Errorf("%s: %s has the number of %s, %s; choose another number",
				f.Path(), e.FullName(), other.TypeDescriptor().FullName(), panics)
		}
	}
	return problem
}

// topLevelNames returns the names that a file adds to its package.
func topLevelNames(f protoreflect.FileDescriptor) (names []protoreflect.FullName) {
	for i := range f.Messages().Len() {
		names = append(names, f.Messages().Get(i).FullName())
	}
	for i := range f.Services().Len() {
		names = append(names, f.Services().Get(i).FullName())
	}
	for i := range f.Extensions().Len() {
		names = append(names, f.Extensions().Get(i).FullName())
	}
	for i := range f.Enums().Len() {
		enum := f.Enums().Get(i)
		names = append(names, enum.FullName())
		for j := range enum.Values().Len() {
			names = append(names, enum.Values().Get(j).FullName())
		}
	}
	return names
}

// packagesOf returns the package of a file and those that enclose it.
func packagesOf(f protoreflect.FileDescriptor) (names []protoreflect.FullName) {
	for name := f.Package(); name != ""; name = name.Parent() {
		names = append(names, name)
	}
	return names
}
