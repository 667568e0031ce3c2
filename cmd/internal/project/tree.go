package project

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"testing/fstest"

	"github.com/ringmaster/ringmaster/cmd/protogo"
)

// TreeConfig describes a project.
type TreeConfig struct {
	// Dir and Module are the directory and the path of the Go module. Without a module, Dir is the
	// first root.
	Dir, Module string
	// Roots have the project's files. Default: the working directory, and the modules of buf below it.
	Roots []string
	// ImportDirs have files that are only imported.
	ImportDirs []string
}

// A Tree is the input of the generator. It lists the proto files of a project: which files get Go code, which are
// only imported, and the name of each file in import statements.
type Tree struct {
	// Files holds the sources and their imports, keyed by their names in import statements.
	Files fstest.MapFS
	// Sources are the names of the files that get code.
	Sources []string
	// Paths maps each name to the file's location.
	Paths map[string]string
	// OptionsCopy is the location for a copy of [protogo.OptionsFile].
	OptionsCopy string
	// Notes name the files that get no code.
	Notes []string

	cfg TreeConfig
	// roots are the absolute directories at which names start, including the ImportDirs.
	roots []string
	// importOnly are the directories whose files get no code unless they are named.
	importOnly []string
	// buf holds the configuration below the roots. enclosing adds the configuration above the roots, so that
	// a file has the same go_package wherever the command runs.
	buf, enclosing bufConfigs
	// found lists the proto files below the roots, and read all files that were parsed; both use paths.
	found []string
	read  map[string]*file
}

// ErrNoProtos means that there is nothing to generate code from.
var ErrNoProtos = errors.New("no proto files")

// LoadTree finds the proto files in the given files and directories, by default in the roots.
func LoadTree(cfg TreeConfig, paths []string) (*Tree, error) {
	t := &Tree{Files: fstest.MapFS{}, Paths: map[string]string{}, cfg: cfg, read: map[string]*file{}}
	if err := t.scan(); err != nil {
		return nil, err
	}
	if len(paths) == 0 {
		paths = t.cfg.Roots
	}
	sources, err := t.choose(paths)
	if err != nil {
		return nil, err
	}
	if len(sources) == 0 {
		return nil, fmt.Errorf("%w in %s", ErrNoProtos, strings.Join(paths, ", "))
	}
	for _, f := range sources {
		if err := t.resolveImports(f); err != nil {
			return nil, err
		}
	}
	// A file has the same name whether or not its importers are generated in this run.
	var others []*file
	for _, location := range t.found {
		if f, err := t.file(location); err == nil && t.isOwn(f) && !slices.Contains(sources, f) {
			others = append(others, f)
			_ = t.resolveImports(f) // reported when that file is generated
		}
	}
	for _, f := range sources {
		if err := t.add(cmp.Or(f.name, f.nameInRoot), f); err != nil {
			return nil, err
		}
		t.Sources = append(t.Sources, f.name)
	}
	slices.Sort(t.Sources)
	if t.OptionsCopy == "" {
		t.OptionsCopy = filepath.Join(t.rootOf(sources[0].path), filepath.FromSlash(protogo.OptionsFile))
	}
	return t, t.checkTargets(sources, others)
}

// Has reports whether the project has a file that may be imported by this name.
func (t *Tree) Has(name string) bool { return t.Paths[name] != "" || len(endingIn(t.found, name)) > 0 }

// scan lists the proto files and reads the configuration of buf.
func (t *Tree) scan() error {
	discover := len(t.cfg.Roots) == 0
	if discover {
		t.cfg.Roots = []string{"."}
	}
	var all []string
	for i, dir := range slices.Concat(t.cfg.Roots, t.cfg.ImportDirs) {
		if _, err := os.Stat(dir); err != nil {
			return err
		}
		root, err := filepath.Abs(dir)
		if err != nil {
			return err
		}
		if i >= len(t.cfg.Roots) && !slices.Contains(t.roots, root) {
			t.importOnly = append(t.importOnly, root)
		}
		t.roots = append(t.roots, root)
		below, err := walk(root, ignoredByGo)
		if err != nil {
			return err
		}
		all = append(all, below...)
	}
	slices.Sort(all)
	all = slices.Compact(all)
	inside, err := readBufFiles(all)
	if err != nil {
		return err
	}
	above, err := readBufFiles(bufFilesAbove(t.roots, t.cfg.Dir))
	if err != nil {
		return err
	}
	t.buf = mergeBufFiles(inside)
	t.enclosing = mergeBufFiles(append(above, inside...))
	if discover {
		t.roots = append(slices.Sorted(maps.Keys(t.buf.modules)), t.roots...)
		t.importOnly = append(t.importOnly, t.buf.excluded...)
	}
	for _, location := range all {
		if isOptions(location) {
			t.OptionsCopy = cmp.Or(t.OptionsCopy, location)
		} else if filepath.Ext(location) == ".proto" {
			t.found = append(t.found, location)
		}
	}
	return nil
}

// choose returns the files that get code. A file that is named always does; a directory may also
// have copies of other projects' files.
func (t *Tree) choose(paths []string) ([]*file, error) {
	var sources, foreign []*file
	for _, given := range paths {
		info, err := os.Stat(given)
		if err != nil {
			return nil, err
		}
		location, err := filepath.Abs(given)
		if err != nil {
			return nil, err
		}
		locations := []string{location}
		if info.IsDir() {
			locations, err = walk(location, ignoredByGo)
			if err != nil {
				return nil, err
			}
		}
		for _, location := range locations {
			if isOptions(location) || (info.IsDir() && filepath.Ext(location) != ".proto") {
				continue
			}
			if t.rootOf(location) == "" {
				return nil, fmt.Errorf("%s is not below the root %s; set --root", Shown(location), strings.Join(t.cfg.Roots, " or "))
			}
			f, err := t.file(location)
			switch {
			case err != nil:
				return nil, err
			case slices.Contains(sources, f):
			case !info.IsDir() || t.isOwn(f):
				sources = append(sources, f)
			default:
				foreign = append(foreign, f)
			}
		}
	}
	return append(sources, t.skip(foreign, sources)...), nil
}

// skip notes the files that belong to other modules. It returns those whose go_package is more
// likely a mistake, which the generator reports: files that nothing imports, in a proto package of
// the project or in a project without other files.
func (t *Tree) skip(foreign, own []*file) (mistaken []*file) {
	skipped := map[string][]string{}
	for _, f := range foreign {
		sibling := slices.ContainsFunc(own, func(o *file) bool { return o.pkg == f.pkg })
		imported := slices.ContainsFunc(own, func(o *file) bool { return o.mayImport(f) })
		switch {
		case slices.Contains(own, f) || slices.Contains(mistaken, f) || t.isImportOnly(f):
		case !f.vendored && !imported && (sibling || len(own) == 0):
			mistaken = append(mistaken, f)
		default:
			dir := filepath.Dir(f.path)
			skipped[dir] = append(skipped[dir], filepath.Base(f.path))
		}
	}
	for _, dir := range slices.Sorted(maps.Keys(skipped)) {
		t.Notes = append(t.Notes,
			fmt.Sprintf("no code for %s in %s: the go_package is not in this module", strings.Join(skipped[dir], ", "), Shown(dir)))
	}
	return mistaken
}

func (t *Tree) isImportOnly(f *file) bool {
	return slices.ContainsFunc(t.importOnly, func(dir string) bool { return isBelow(dir, f.path) }) && !t.inModule(f)
}

func (t *Tree) inModule(f *file) bool {
	return t.cfg.Module != "" && strings.HasPrefix(f.importPath()+"/", t.cfg.Module+"/")
}

// isOwn reports whether a file's code belongs in this module. A go_package that is missing or is
// no import path, such as "./pb", is a mistake in one of the project's files.
func (t *Tree) isOwn(f *file) bool {
	host, _, _ := strings.Cut(f.importPath(), "/")
	switch {
	case slices.ContainsFunc(t.buf.excluded, func(dir string) bool { return isBelow(dir, f.path) }):
		return false
	case t.inModule(f):
		return true
	}
	return !f.vendored && (t.cfg.Module == "" || !strings.Contains(strings.Trim(host, "."), "."))
}

// checkTargets rejects a source whose code would replace the code of a file outside this run.
func (t *Tree) checkTargets(sources, others []*file) error {
	for _, f := range sources {
		for _, other := range others {
			if t.inModule(f) && f.importPath() == other.importPath() &&
				strings.EqualFold(filepath.Base(f.path), filepath.Base(other.path)) {
				return fmt.Errorf("%s and %s would get the same Go file; rename one of them, or give it another go_package",
					Shown(f.path), Shown(other.path))
			}
		}
	}
	return nil
}

// rootOf returns the innermost root that contains a file; empty if there is none.
func (t *Tree) rootOf(location string) string { return innermost(t.roots, location) }

func innermost(dirs []string, location string) (found string) {
	for _, dir := range dirs {
		if isBelow(dir, location) && len(dir) > len(found) {
			found = dir
		}
	}
	return found
}

func isBelow(dir, location string) bool {
	relative, err := filepath.Rel(dir, location)
	return err == nil && filepath.IsLocal(relative)
}

func isOptions(location string) bool {
	return len(endingIn([]string{location}, protogo.OptionsFile)) > 0
}

// endingIn returns the locations that an import of the name may mean.
func endingIn(locations []string, name string) (found []string) {
	for _, location := range locations {
		if strings.HasSuffix(filepath.ToSlash(location), "/"+name) {
			found = append(found, location)
		}
	}
	return found
}

// Generated lists the files of generated code below a directory.
func Generated(dir string) ([]string, error) {
	all, err := walk(dir, ignoredByGo)
	return slices.DeleteFunc(all, func(location string) bool { return !strings.HasSuffix(location, ".pb.go") }), err
}

// walk lists the files below a directory. It skips the directories that it may not read, such as
// the data of a node that another user runs.
func walk(dir string, skip func(name string) bool) (found []string, err error) {
	err = fs.WalkDir(os.DirFS(dir), ".", func(name string, d fs.DirEntry, err error) error {
		switch {
		case name != "." && errors.Is(err, fs.ErrPermission):
			return fs.SkipDir
		case err != nil:
			return fmt.Errorf("%s: %w", Shown(dir), err)
		case !d.IsDir():
			found = append(found, filepath.Join(dir, filepath.FromSlash(name)))
		case name != "." && skip(path.Base(name)):
			return fs.SkipDir
		}
		return nil
	})
	return found, err
}

func ignoredByGo(dir string) bool {
	return strings.HasPrefix(dir, "_") || dir == "vendor" || neverImported(dir)
}

func neverImported(dir string) bool {
	return strings.HasPrefix(dir, ".") || dir == "testdata" || dir == "node_modules"
}

// Shown returns a path relative to the working directory if it is below it.
func Shown(location string) string {
	here, err := filepath.Abs(".")
	if err != nil {
		return location
	}
	if short, err := filepath.Rel(here, location); err == nil && filepath.IsLocal(short) {
		return short
	}
	return location
}
