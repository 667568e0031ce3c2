package reload

import (
	"context"
	"go/parser"
	"go/token"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/ringmaster/ringmaster/internal/sched"
)

// The watcher polls, because notifications differ between systems, and miss mounted directories in containers.
const (
	pollInterval = 100 * time.Millisecond
	// pollShare lengthens the interval in large projects, so that polling takes at most a twentieth of a core.
	pollShare = 20
	// settleTime is how long the files must stay unchanged. An editor may save in several steps, or several files.
	settleTime = 30 * time.Millisecond
)

// sourceName matches the files that affect a build or the generated code.
var sourceName = regexp.MustCompile(
	`\.(go|proto|[sSchmfF]|sx|cc|cpp|cxx|hh|hpp|hxx|for|f90|swig|swigcxx|syso)$|^(go\.(mod|sum|work)|buf\..*yaml)$`)

// A snapshot has the stamps of files, by path.
type snapshot map[string]stamp

type stamp struct{ modified, size int64 }

// sources finds the files that a program is built from.
type sources struct {
	root, dataDir string
	inputs        inputs
	// matched has the inputs that the search of root misses. They may be thousands and seldom change, so they are polled
	// again only at rematch.
	matched snapshot
	rematch time.Time
	// cost is how long the last scan took without them.
	cost time.Duration
	seed string
	// imports has the imports and directives of each Go file, as of inspected.
	imports   map[string]string
	inspected snapshot
}

func newSources(root, dataDir, seed string) *sources {
	s := &sources{root: root, seed: seed, imports: map[string]string{}}
	if dataDir != "" {
		s.dataDir, _ = filepath.Abs(dataDir)
	}
	return s
}

func (s *sources) setInputs(in inputs) { s.inputs, s.rematch = in, time.Time{} }

// scan omits what it cannot read; the build reports such a file if it needs it.
func (s *sources) scan() snapshot {
	began := time.Now()
	found := s.search()
	s.cost = time.Since(began)
	if began := time.Now(); !began.Before(s.rematch) {
		s.matched = s.inputs.scan()
		for path := range found {
			delete(s.matched, path)
		}
		s.rematch = time.Now().Add(2 * pollShare * time.Since(began))
	}
	all := maps.Clone(s.matched)
	maps.Copy(all, found)
	return all
}

// search returns the seed, and the sources in the module's ordinary directories.
func (s *sources) search() snapshot {
	found := snapshot{}
	found.add(s.seed)
	top := s.root + string(filepath.Separator) // the separator follows a symbolic link
	_ = filepath.WalkDir(top, func(path string, d fs.DirEntry, err error) error {
		switch {
		case err != nil:
		case isSource(d):
			found.add(path)
		case !d.IsDir() || path == top:
		case ignored(d.Name()) || path == s.dataDir || d.Name() == "node_modules" || d.Name() == "testdata":
			return fs.SkipDir
		}
		return nil
	})
	return found
}

func isSource(d fs.DirEntry) bool {
	return !d.IsDir() && !ignored(d.Name()) && sourceName.MatchString(d.Name())
}

// ignored reports whether a name is one that 'go build' ignores, or that of an editor's temporary file.
func ignored(name string) bool {
	return strings.ContainsAny(name[:1], "._#") || strings.HasSuffix(name, "~") || strings.HasSuffix(name, "_test.go")
}

// awaitChange returns the paths that differ from a snapshot, once they have settled; nil if the context ends first.
func (s *sources) awaitChange(ctx context.Context, seen snapshot) []string {
	for last, wait := seen, pollInterval; sched.Sleep(ctx, wait) == nil; {
		now := s.scan()
		switch {
		case maps.Equal(now, seen):
			wait = max(pollInterval, pollShare*s.cost)
		case maps.Equal(now, last):
			return now.changedSince(seen)
		default:
			wait = settleTime
		}
		last = now
	}
	return nil
}

// importsChanged reports whether the program may have other packages or embedded files than at the previous call.
// Most edits change neither, and so need no 'go list'.
func (s *sources) importsChanged(now snapshot) bool {
	changed := s.inspected == nil
	for _, path := range now.changedSince(s.inspected) {
		switch {
		case strings.HasSuffix(path, ".go"):
			imports := importsOf(path)
			changed = changed || imports != s.imports[path]
			s.imports[path] = imports
		case strings.HasPrefix(filepath.Base(path), "go."):
			changed = true
		}
	}
	s.inspected = now
	return changed
}

// forgetImports makes the next call of importsChanged return true.
func (s *sources) forgetImports() { s.inspected = nil }

var directive = regexp.MustCompile(`(?m)^\s*//go:(build|debug|embed) .*|^package \w+`)

func importsOf(path string) string {
	text, _ := os.ReadFile(path) // a deleted file has no imports
	found := directive.FindAllString(string(text), -1)
	if f, _ := parser.ParseFile(token.NewFileSet(), path, string(text), parser.ImportsOnly); f != nil {
		for _, spec := range f.Imports {
			found = append(found, spec.Path.Value)
		}
	}
	return strings.Join(found, "\n")
}

func (s snapshot) add(path string) {
	if info, err := os.Stat(path); err == nil {
		s[path] = stamp{info.ModTime().UnixNano(), info.Size()}
	}
}

// changedSince returns the sorted paths of the files that are new, changed or gone.
func (s snapshot) changedSince(old snapshot) []string {
	all := maps.Clone(s)
	maps.Copy(all, old)
	maps.DeleteFunc(all, func(path string, _ stamp) bool { return s[path] == old[path] })
	return slices.Sorted(maps.Keys(all))
}

// ofGenerator returns the files of the latest scan that the generator reads or writes. It omits those of other modules.
func (s *sources) ofGenerator(latest snapshot) snapshot {
	part := maps.Clone(latest)
	maps.DeleteFunc(part, func(path string, _ stamp) bool {
		if _, outside := s.matched[path]; outside {
			return true
		}
		return !strings.HasSuffix(path, ".proto") && !strings.HasSuffix(path, ".pb.go") && !strings.HasPrefix(filepath.Base(path), "buf.")
	})
	return part
}

// newest returns the time of the newest file with a suffix, or 0.
func (s snapshot) newest(suffix string) (modified int64) {
	for path, stamp := range s {
		if strings.HasSuffix(path, suffix) {
			modified = max(modified, stamp.modified)
		}
	}
	return modified
}

func (s snapshot) hasProto() bool { return s.newest(".proto") != 0 }

// hasEditedProto reports whether a proto file is newer than all generated code. It allows for a checkout, which
// writes both in any order.
func (s snapshot) hasEditedProto() bool {
	return s.newest(".proto") > s.newest(".pb.go")+int64(time.Second)
}
