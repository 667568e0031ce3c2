package scaffold

import (
	"bytes"
	"context"
	"embed"
	"errors"
	"fmt"
	"go/format"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"testing/fstest"
	"text/template"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cmd/protogo"
	"github.com/ringmaster/ringmaster/messages"
)

//go:embed template
var templates embed.FS

// sampleTemplates make up the sample kind.
var sampleTemplates = []string{"messages.proto.tmpl", "behavior.go.tmpl", "behavior_test.go.tmpl", "scenario.go.tmpl"}

// Project describes a new project.
type Project struct {
	// Name of the directory and the proto file.
	Name string
	// Kind of the actors; default: Name.
	Kind string
	// Module is the path of the project's Go module; default: example.com/Name.
	Module string
	// Library is the Ringmaster version to use.
	Library Library
	// Service declares the methods as a protobuf service instead of in Go.
	Service bool
	// Web adds a React page in the directory web, with a copy of the TypeScript package.
	Web bool
	// Empty leaves out the sample kind, with its messages, its test and its scenario.
	Empty bool
}

// Library is the Ringmaster module of a project.
type Library struct {
	// Version of the module, such as v0.1.0.
	Version string
	// Dir is a checkout that replaces that version; empty: none.
	Dir string
	// GoVersion is the Go version of the project, such as 1.27.0. Not needed with Dir.
	GoVersion string
}

// File is a file of a project. Its name is a slash-separated path relative to the project.
type File struct {
	Name    string
	Content []byte
}

// Check validates the project and sets defaults.
func (p *Project) Check() error {
	if p.Empty && (p.Kind != "" || p.Service) {
		return errors.New("--kind and --service describe the sample kind, which --empty leaves out")
	}
	if p.Kind == "" {
		p.Kind = p.Name
	}
	if p.Module == "" {
		p.Module = "example.com/" + p.Name
	}
	if err := actors.ValidateKind(p.Name); err != nil {
		return fmt.Errorf("invalid project name %q: start with a letter and use only a-z, 0-9, "+
			"_ and -, because a directory, a proto file and the actor kind are named after it", p.Name)
	}
	if err := actors.ValidateKind(p.Kind); err != nil {
		return fmt.Errorf("--kind: %w", err)
	}
	if p.Kind == actors.SystemKind && !p.Empty {
		return fmt.Errorf("the kind %q is reserved; choose another with --kind", p.Kind)
	}
	return checkModule(p.Module)
}

// checkModule rejects module paths that the go command or protobuf would reject.
func checkModule(module string) error {
	bad := func(r rune) bool {
		return (r < 'a' || r > 'z') && (r < 'A' || r > 'Z') && (r < '0' || r > '9') && !strings.ContainsRune("-._~/", r)
	}
	switch {
	case !strings.ContainsAny(module, "./"):
		return fmt.Errorf("--module %q: the protobuf generator needs a path with a dot or a slash, such as example.com/%s", module, module)
	case strings.ContainsFunc(module, bad) || path.Clean(module) != module ||
		strings.HasPrefix(module, "/") || strings.HasPrefix(module, "."):
		return fmt.Errorf("--module %q is not a valid Go module path; use one like example.com/shop", module)
	}
	return nil
}

// Files creates the project's files in memory. Call Check first.
func (p *Project) Files(ctx context.Context) ([]File, error) {
	mod, sum, err := p.Library.modFiles(p.Module)
	if err != nil {
		return nil, err
	}
	if p.Web {
		mod = append(mod, "\n"+ignoreWeb+"\n"...)
	}
	files := []File{{"go.mod", mod}}
	if sum != nil {
		files = append(files, File{"go.sum", sum})
	}
	names, err := fs.Glob(templates, "template/*.tmpl")
	if err != nil {
		return nil, err
	}
	for _, name := range names {
		if p.Empty && slices.Contains(sampleTemplates, path.Base(name)) {
			continue
		}
		content, err := p.fill(name)
		if err != nil {
			return nil, err
		}
		files = append(files, File{p.nameOf(name), content})
	}
	generated, err := p.generated(ctx, files)
	if err != nil {
		return nil, err
	}
	if p.Service {
		files = append(files, File{protogo.OptionsFile, []byte(messages.OptionsProto)})
	}
	files = append(files, generated...)
	if !p.Web {
		return files, nil
	}
	web, err := p.webFiles()
	return append(files, web...), err
}

// nameOf returns the file name for a template.
func (p *Project) nameOf(name string) string {
	name = strings.TrimSuffix(path.Base(name), ".tmpl")
	switch name {
	case "gitignore", "dockerignore":
		return "." + name
	case "messages.proto":
		return p.Name + ".proto"
	}
	return name
}

// fill executes a template and formats Go code.
func (p *Project) fill(name string) ([]byte, error) {
	t, err := template.New(path.Base(name)).Option("missingkey=error").ParseFS(templates, name)
	if err != nil {
		return nil, err
	}
	var out bytes.Buffer
	data := map[string]any{
		"Name": p.Name, "Kind": p.Kind, "Module": p.Module, "Service": p.Service, "Web": p.Web, "Empty": p.Empty,
		"WebIgnored": webIgnored,
		"Hyphenated": strings.Contains(p.Kind, "-"), "Ringmaster": Ringmaster, "Package": strings.ReplaceAll(p.Name, "-", "_"),
		// An image's name has no separators in a row or at its end.
		"Image": strings.Join(strings.FieldsFunc(p.Name, func(r rune) bool { return r == '-' || r == '_' }), "-"),
	}
	if err := t.Execute(&out, data); err != nil {
		return nil, err
	}
	if strings.HasSuffix(name, ".go.tmpl") {
		return format.Source(out.Bytes())
	}
	return out.Bytes(), nil
}

// generated returns the Go code of the project's messages.
func (p *Project) generated(ctx context.Context, files []File) ([]File, error) {
	if p.Empty {
		return nil, nil
	}
	root := fstest.MapFS{}
	for _, f := range files {
		root[f.Name] = &fstest.MapFile{Data: f.Content}
	}
	code, err := protogo.Generate(ctx, root, p.Module, p.Name+".proto")
	if err != nil {
		return nil, err
	}
	made := make([]File, len(code))
	for i, f := range code {
		made[i] = File{f.Name, f.Content}
	}
	return made, nil
}

// Write writes the files to a new or empty directory. It never overwrites a file. After an
// error, the directory may be incomplete.
func Write(dir string, files []File) error {
	entries, err := os.ReadDir(dir)
	switch {
	case err != nil && !errors.Is(err, fs.ErrNotExist):
		return err
	case len(entries) > 0:
		return fmt.Errorf("%s already exists and is not empty (%s, ...); choose another name or move it. Nothing was written",
			dir, entries[0].Name())
	}
	for _, f := range files {
		name := filepath.Join(dir, filepath.FromSlash(f.Name))
		if err := os.MkdirAll(filepath.Dir(name), 0o755); err != nil {
			return err
		}
		if err := writeNew(name, f.Content); err != nil {
			return err
		}
	}
	return nil
}

// writeNew writes a file that must not exist.
func writeNew(name string, content []byte) error {
	out, err := os.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o644)
	if err != nil {
		return err
	}
	if _, err := out.Write(content); err != nil {
		return errors.Join(err, out.Close())
	}
	return out.Close()
}
