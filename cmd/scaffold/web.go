package scaffold

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/ringmaster/ringmaster/clients"
	"github.com/ringmaster/ringmaster/internal/clienttypes"
)

// packageDir has a project's copy of the TypeScript package, which matches this version and needs no registry.
const packageDir = "web/ringmaster-client/"

// ignoreWeb is the line of a go.mod that hides the page from the go command, because some npm packages have Go files.
const ignoreWeb = "ignore ./web"

// webIgnored are the lines that a page needs in .gitignore.
var webIgnored = []string{"/access.yaml*", "/*.token", "/web/node_modules/", "/web/dist/"}

// AddWeb adds the page of an empty project to the Go module in dir, and returns the number of new files.
// It changes nothing if the module has a directory web with files.
func AddWeb(dir string) (int, error) {
	mod, err := os.ReadFile(filepath.Join(dir, "go.mod"))
	if err != nil {
		return 0, fmt.Errorf("run this command in the directory of the project's go.mod: %w", err)
	}
	p := Project{Name: path.Base(parseModFile(string(mod)).module), Web: true, Empty: true}
	files, err := p.webFiles()
	if err != nil {
		return 0, err
	}
	for i := range files {
		files[i].Name = strings.TrimPrefix(files[i].Name, "web/")
	}
	if err := Write(filepath.Join(dir, "web"), files); err != nil {
		return 0, err
	}
	if err := addLines(filepath.Join(dir, "go.mod"), ignoreWeb); err != nil {
		return 0, err
	}
	return len(files), addLines(filepath.Join(dir, ".gitignore"), webIgnored...)
}

// addLines appends the lines that a file lacks, as a paragraph. It creates the file if necessary.
func addLines(name string, lines ...string) error {
	old, err := os.ReadFile(name)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	has := strings.Split(strings.ReplaceAll(string(old), "\r", ""), "\n")
	missing := slices.DeleteFunc(slices.Clone(lines), func(line string) bool { return slices.Contains(has, line) })
	if len(missing) == 0 {
		return nil
	}
	return os.WriteFile(name, fmt.Appendf(old, "\n%s\n", strings.Join(missing, "\n")), 0o644)
}

// webFiles returns the files of the React page.
func (p *Project) webFiles() (files []File, err error) {
	err = fs.WalkDir(templates, "template/web", func(name string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() {
			return err
		}
		content, err := p.fillWeb(name)
		files = append(files, File{strings.TrimSuffix(strings.TrimPrefix(name, "template/"), ".tmpl"), content})
		return err
	})
	if err != nil {
		return nil, err
	}
	err = fs.WalkDir(clients.TypeScript(), ".", func(name string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() {
			return err
		}
		content, err := fs.ReadFile(clients.TypeScript(), name)
		files = append(files, File{packageDir + name, content})
		return err
	})
	return files, err
}

// fillWeb returns the content of a file of the page. The template of api.ts has the types of the sample kind.
func (p *Project) fillWeb(name string) ([]byte, error) {
	if p.Empty && path.Base(name) == "api.ts.tmpl" {
		return clienttypes.Generate("typescript", nil)
	}
	return p.fill(name)
}
