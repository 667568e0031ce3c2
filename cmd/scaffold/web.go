package scaffold

import (
	"io/fs"
	"strings"

	"github.com/ringmaster/ringmaster/clients"
)

// packageDir has a project's copy of the TypeScript package, which matches this version and needs no registry.
const packageDir = "web/ringmaster-client/"

// webFiles returns the files of the React page.
func (p *Project) webFiles() (files []File, err error) {
	err = fs.WalkDir(templates, "template/web", func(name string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() {
			return err
		}
		content, err := p.fill(name)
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
