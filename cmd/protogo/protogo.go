package protogo

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path"
	"strings"
	"unicode/utf8"

	"github.com/bufbuild/protocompile"
	"github.com/bufbuild/protocompile/linker"
	"github.com/bufbuild/protocompile/protoutil"
	"github.com/bufbuild/protocompile/reporter"
	"google.golang.org/protobuf/cmd/protoc-gen-go/internal_gengo"
	"google.golang.org/protobuf/compiler/protogen"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/pluginpb"

	"github.com/ringmaster/ringmaster/internal/schema"
	"github.com/ringmaster/ringmaster/messages"
)

// errorsMax limits the reported errors. Later ones often follow from the first.
const errorsMax = 20

// A File is generated code.
type File struct {
	// Source is the name of the proto file.
	Source string
	// Name is the slash-separated path of the code, relative to the root of the module, or
	// of the proto files if there is no module.
	Name    string
	Content []byte
	// ImportsOptions reports whether the proto file imports [OptionsFile].
	ImportsOptions bool
	// Notes name the services of the proto file that get no code, with the reason.
	Notes []string
}

// Generate generates the code of proto files. Their names and imports are paths within
// root; google/protobuf/*.proto and [OptionsFile] are built in. module is the path of the Go
// module for the code; if empty, the code goes next to its source. A source with services
// gets a second file; see [ServiceFile]. An error lists mistakes with file:line:column, one
// per line. Generate is safe for concurrent use.
func Generate(ctx context.Context, root fs.FS, module string, sources ...string) ([]File, error) {
	compiled, err := compile(ctx, root, sources)
	if err != nil {
		return nil, err
	}
	if err := checkPackages(compiled, module); err != nil {
		return nil, err
	}
	request := &pluginpb.CodeGeneratorRequest{FileToGenerate: sources}
	added := map[string]bool{}
	for _, f := range compiled {
		addFile(request, f, added)
	}
	for _, f := range request.GetProtoFile() {
		if f.GetOptions().GetGoPackage() == "" {
			return nil, fmt.Errorf("%s is imported but has no option go_package; add one that names the package with its Go code",
				f.GetName())
		}
	}
	plugin, err := newPlugin(request)
	if err != nil {
		return nil, fmt.Errorf("generate code: %w", err)
	}
	services, err := generateServices(plugin)
	if err != nil {
		return nil, err
	}
	var files []File
	for _, f := range plugin.Files {
		if !f.Generate {
			continue
		}
		content, err := internal_gengo.GenerateFile(plugin, f).Content()
		if err != nil {
			return nil, fmt.Errorf("generate code for %s: %w", f.Desc.Path(), err)
		}
		file := File{
			Source: f.Desc.Path(), Name: target(f.Desc.Path(), string(f.GoImportPath), module),
			Content: content, ImportsOptions: importsOptions(f),
		}
		file.Notes = skippedServices(f)
		files = append(files, file)
		if services[f] == nil {
			continue
		}
		file.Name = ServiceFile(file.Name)
		file.Notes = nil
		file.Content, err = services[f].Content()
		if err != nil {
			return nil, fmt.Errorf("generate code for the services of %s: %w", f.Desc.Path(), err)
		}
		files = append(files, file)
	}
	if err := checkCollisions(files); err != nil {
		return nil, err
	}
	return files, nil
}

// newPlugin passes the request through its binary form, as protoc does. That gives the compiler's
// dynamic options the Go types of package actorpb.
func newPlugin(request *pluginpb.CodeGeneratorRequest) (*protogen.Plugin, error) {
	data, err := proto.MarshalOptions{Deterministic: true}.Marshal(request)
	if err != nil {
		return nil, err
	}
	decoded := &pluginpb.CodeGeneratorRequest{}
	if err := proto.Unmarshal(data, decoded); err != nil {
		return nil, err
	}
	return protogen.Options{}.New(decoded)
}

// compile parses and links the sources, and collects their errors.
func compile(ctx context.Context, root fs.FS, sources []string) (linker.Files, error) {
	var mistakes []error
	report := func(err reporter.ErrorWithPos) error {
		if strings.Contains(err.Error(), "unknown extension ringmaster.") {
			err = reporter.Errorf(err, "%w; import %q, which has (ringmaster.actor.kind), key_header, ignore, query, internal and key",
				err.Unwrap(), OptionsFile)
		}
		mistakes = append(mistakes, err)
		if len(mistakes) >= errorsMax {
			return fmt.Errorf("more than %d errors; showing the first ones", errorsMax)
		}
		return nil
	}
	compiler := protocompile.Compiler{
		Resolver: protocompile.WithStandardImports(&protocompile.SourceResolver{
			Accessor: func(name string) (io.ReadCloser, error) { return open(root, name) },
		}),
		// Sequential, so that errors have a stable order.
		MaxParallelism: 1,
		SourceInfoMode: protocompile.SourceInfoStandard,
		Reporter:       reporter.NewReporter(report, nil),
	}
	files, err := compiler.Compile(ctx, sources...)
	switch {
	case len(mistakes) >= errorsMax:
		return nil, errors.Join(append(mistakes, err)...)
	case len(mistakes) > 0:
		return nil, errors.Join(mistakes...)
	case err != nil:
		return nil, err
	}
	return files, nil
}

// open opens a source. It checks for UTF-8 itself, because the compiler's error message
// does not help.
func open(root fs.FS, name string) (io.ReadCloser, error) {
	if name == OptionsFile {
		return io.NopCloser(strings.NewReader(messages.OptionsProto)), nil
	}
	text, err := fs.ReadFile(root, name)
	if err != nil {
		return nil, err
	}
	if !utf8.Valid(text) || bytes.IndexByte(text, 0) >= 0 {
		return nil, fmt.Errorf("%s is not UTF-8", name)
	}
	return io.NopCloser(bytes.NewReader(text)), nil
}

// checkPackages rejects files whose go_package is missing or in another module, and files
// that cannot be linked together with Ringmaster.
func checkPackages(files linker.Files, module string) error {
	var problems []error
	for _, f := range files {
		goPackage := goPackageOf(f)
		switch {
		case goPackage == "":
			problems = append(problems, fmt.Errorf("%s: the option go_package is missing; add: option go_package = %q;",
				f.Path(), path.Join(cmp.Or(module, "example.com/shop"), path.Dir(f.Path()))))
		case !within(path.Clean(goPackage), module):
			problems = append(problems, fmt.Errorf("%s: option go_package = %q is not in the module %s; "+
				"use the import path of the directory for the generated code",
				f.Path(), goPackage, module))
		}
		problems = append(problems, checkLinkable(f, module))
	}
	return errors.Join(problems...)
}

// goPackageOf returns the import path of the go_package option.
func goPackageOf(f protoreflect.FileDescriptor) string {
	importPath, _, _ := strings.Cut(protoutil.ProtoFromFileDescriptor(f).GetOptions().GetGoPackage(), ";")
	return importPath
}

// addFile adds a file after its imports.
func addFile(request *pluginpb.CodeGeneratorRequest, f protoreflect.FileDescriptor, added map[string]bool) {
	if added[f.Path()] {
		return
	}
	added[f.Path()] = true
	imports := f.Imports()
	for i := range imports.Len() {
		addFile(request, imports.Get(i).FileDescriptor, added)
	}
	request.ProtoFile = append(request.ProtoFile, protoutil.ProtoFromFileDescriptor(f))
}

// target returns the path for the code of a source.
func target(source, importPath, module string) string {
	base := strings.TrimSuffix(path.Base(source), ".proto") + ".pb.go"
	if module == "" {
		return path.Join(path.Dir(source), base)
	}
	return strings.TrimPrefix(path.Join(strings.TrimPrefix(importPath, module), base), "/")
}

func within(importPath, module string) bool {
	return module == "" || importPath == module || strings.HasPrefix(importPath, module+"/")
}

// Renumbered compares two versions of generated code, and describes the fields and enum values
// whose numbers differ. Stored messages have only the numbers, so they would be misread.
func Renumbered(before, after []byte) []string {
	file := func(text []byte) map[string]*schema.Code {
		return map[string]*schema.Code{"": schema.ParseCode(text)}
	}
	return schema.CompareCode(file(before), file(after)).Renumbered
}
