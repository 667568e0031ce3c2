package scaffold

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
)

// Ringmaster is the module path of this library.
const Ringmaster = "github.com/ringmaster/ringmaster"

// requirement is a module version in a go.mod.
type requirement struct{ Path, Version string }

// modFile holds the parts of a go.mod that are needed here.
type modFile struct {
	module, goVersion string
	requires          []requirement
}

// parseModFile parses a go.mod without the go command, which may not be installed.
func parseModFile(text string) modFile {
	var m modFile
	inRequire := false
	for line := range strings.Lines(text) {
		line, _, _ = strings.Cut(line, "//")
		fields := strings.Fields(line)
		switch {
		case len(fields) == 0:
		case inRequire && fields[0] == ")":
			inRequire = false
		case inRequire && len(fields) == 2:
			m.requires = append(m.requires, requirement{fields[0], fields[1]})
		case len(fields) == 2 && fields[0] == "require" && fields[1] == "(":
			inRequire = true
		case len(fields) == 3 && fields[0] == "require":
			m.requires = append(m.requires, requirement{fields[1], fields[2]})
		case len(fields) == 2 && fields[0] == "module":
			m.module = strings.Trim(fields[1], `"`)
		case len(fields) == 2 && fields[0] == "go":
			m.goVersion = fields[1]
		}
	}
	return m
}

// FindModule returns the root and the path of the Go module that contains a directory.
// Without a module, both are empty.
func FindModule(dir string) (root, module string, err error) {
	dir, err = filepath.Abs(dir)
	if err != nil {
		return "", "", err
	}
	for {
		text, err := os.ReadFile(filepath.Join(dir, "go.mod"))
		switch {
		case err == nil:
			m := parseModFile(string(text))
			if m.module == "" {
				return "", "", fmt.Errorf("%s does not name its module", filepath.Join(dir, "go.mod"))
			}
			return dir, m.module, nil
		case !errors.Is(err, fs.ErrNotExist):
			return "", "", err
		case filepath.Dir(dir) == dir:
			return "", "", nil
		}
		dir = filepath.Dir(dir)
	}
}

// IsCheckout reports whether a directory is the root of Ringmaster's own module.
func IsCheckout(dir string) bool {
	text, err := os.ReadFile(filepath.Join(dir, "go.mod"))
	return err == nil && parseModFile(string(text)).module == Ringmaster
}
