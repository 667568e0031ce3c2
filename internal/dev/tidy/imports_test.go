package tidy

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os/exec"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/ringmaster/ringmaster/internal/dev/testkit"
)

// A pkg is one package as reported by 'go list'.
type pkg struct {
	ImportPath, Dir, Name              string
	Standard                           bool
	Imports, TestImports, XTestImports []string
	Module                             *struct{ Path string }
}

// packages lists the packages of this module and their dependencies, by path.
func packages(t *testing.T) map[string]*pkg {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), "go", "list", "-e", "-deps",
		"-json=ImportPath,Dir,Name,Standard,Imports,TestImports,XTestImports,Module", "./...")
	cmd.Dir = testkit.Root
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("go list: %v", err)
	}
	byPath := map[string]*pkg{}
	for dec := json.NewDecoder(strings.NewReader(string(out))); ; {
		var p pkg
		err := dec.Decode(&p)
		if errors.Is(err, io.EOF) {
			return byPath
		}
		if err != nil {
			t.Fatalf("reading go list: %v", err)
		}
		byPath[p.ImportPath] = &p
	}
}

// folderOf returns a package's folder in this module.
func folderOf(importPath string) (folder string, ours bool) {
	return strings.CutPrefix(importPath, module+"/")
}

// covers reports whether a pattern ("x", "x/..." or "...") matches a path.
func covers(pattern, p string) bool {
	if pattern == "..." {
		return true
	}
	base, below := strings.CutSuffix(pattern, "/...")
	return p == base || (below && strings.HasPrefix(p, base+"/"))
}

func coveredBy(patterns []string, p string) bool {
	return slices.ContainsFunc(patterns, func(pattern string) bool { return covers(pattern, p) })
}

// layerOf returns the index of the layer with the longest pattern that matches a folder, or -1. Of "x"
// and "x/...", the first is the better match.
func layerOf(folder string) int {
	best, longest := -1, 0
	for i, l := range layers {
		for _, pattern := range l.packages {
			length := len(strings.TrimSuffix(pattern, "/..."))
			if pattern == folder {
				return i
			}
			if covers(pattern, folder) && length > longest {
				best, longest = i, length
			}
		}
	}
	return best
}

// importProblems checks a package's imports from this module against the layers.
func importProblems(folder string, imports []string) []string {
	own := layerOf(folder)
	if own < 0 {
		return []string{folder + " belongs to no layer"}
	}
	var problems []string
	for _, imp := range imports {
		to, ours := folderOf(imp)
		if !ours {
			continue
		}
		other := layerOf(to)
		switch {
		case other < 0: // reported for that package
		case other > own || layers[other].name == layers[own].except:
			problems = append(problems,
				fmt.Sprintf("%s (layer %s) must not import %s (layer %s)", folder, layers[own].name, to, layers[other].name))
		case layers[own].name == "programs" && slices.Contains(strings.Split(to, "/"), "internal"):
			problems = append(problems, fmt.Sprintf("%s imports %s, which the programs of users cannot import", folder, to))
		}
	}
	return problems
}

// dependencyProblems checks a package's imports from other modules against the
// dependencies, and records the modules it finds in used.
func dependencyProblems(folder string, imports []string, test bool, used map[string]bool) []string {
	var problems []string
	for _, imp := range imports {
		_, ours := folderOf(imp)
		if ours || !strings.Contains(strings.Split(imp, "/")[0], ".") {
			continue
		}
		i := slices.IndexFunc(dependencies, func(d dependency) bool { return covers(d.module+"/...", imp) })
		if i < 0 {
			problems = append(problems, fmt.Sprintf("%s imports %s, which is not listed in dependencies", folder, imp))
			continue
		}
		d := dependencies[i]
		used[d.module] = true
		allowed := d.folders
		if test && d.tests != nil {
			allowed = d.tests
		}
		if !coveredBy(allowed, folder) {
			problems = append(problems, fmt.Sprintf("%s imports %s, which is allowed in %q: %s", folder, imp, allowed, d.why))
		}
	}
	return problems
}

func forbiddenProblems(folder string, imports []string) []string {
	var problems []string
	for _, imp := range imports {
		for _, f := range forbiddenImports {
			exact := !strings.Contains(f.path, ".") // math/rand, not math/rand/v2
			if imp == f.path || (!exact && covers(f.path+"/...", imp)) {
				problems = append(problems, fmt.Sprintf("%s imports %s: %s", folder, imp, f.why))
			}
		}
	}
	return problems
}

// chain returns the shortest import chain from a package to another package or module,
// or nil.
func chain(byPath map[string]*pkg, from, to string) []string {
	before := map[string]string{from: ""}
	for queue := []string{from}; len(queue) > 0; queue = queue[1:] {
		at := queue[0]
		if at != from && covers(to+"/...", at) && (strings.Contains(to, ".") || at == to) {
			var way []string
			for ; at != ""; at = before[at] {
				way = append([]string{at}, way...)
			}
			return way
		}
		if byPath[at] == nil {
			continue
		}
		for _, next := range byPath[at].Imports {
			if _, seen := before[next]; !seen {
				before[next] = at
				queue = append(queue, next)
			}
		}
	}
	return nil
}

// linked counts the packages from outside the standard library that a package reaches,
// itself included.
func linked(byPath map[string]*pkg, from string) int {
	seen, count := map[string]bool{from: true}, 0
	for queue := []string{from}; len(queue) > 0; queue = queue[1:] {
		p := byPath[queue[0]]
		if p == nil || p.Standard {
			continue
		}
		count++
		for _, next := range p.Imports {
			if !seen[next] {
				seen[next] = true
				queue = append(queue, next)
			}
		}
	}
	return count
}

func importFindings(f *findings, byPath map[string]*pkg) {
	used := map[string]bool{}
	for _, p := range byPath {
		folder, ours := folderOf(p.ImportPath)
		if !ours {
			continue
		}
		f.add("import", folder, importProblems(folder, p.Imports))
		tests := slices.Concat(p.TestImports, p.XTestImports)
		f.add("dependency", folder, dependencyProblems(folder, p.Imports, false, used))
		f.add("dependency", folder, dependencyProblems(folder, tests, true, used))
		f.add("forbidden", folder, forbiddenProblems(folder, slices.Concat(p.Imports, tests)))
	}
	for _, c := range forbiddenChains {
		from := path.Join(module, c.from)
		if byPath[from] == nil {
			f.Errorf("forbiddenChains: package %s does not exist", c.from)
		} else if way := chain(byPath, from, c.never); way != nil {
			f.Errorf("%s reaches %s (%s):\n\t%s", c.from, c.never, c.why, strings.Join(way, "\n\t-> "))
		}
	}
	for _, l := range linkLimits {
		if n := linked(byPath, path.Join(module, l.from)); n == 0 || n > l.most {
			f.Errorf("%s links %d packages from outside the standard library, the limit is %d: %s", l.from, n, l.most, l.why)
		}
	}
	for _, l := range layers {
		for _, pattern := range l.packages {
			if !strings.HasSuffix(pattern, "/...") && byPath[path.Join(module, pattern)] == nil {
				f.Errorf("layer %s: package %s does not exist", l.name, pattern)
			}
		}
	}
	for _, d := range dependencies {
		if !used[d.module] {
			f.Errorf("dependencies: nothing imports %s", d.module)
		}
	}
}

// goMod is go.mod as reported by 'go mod edit -json'.
type goMod struct {
	Require []struct {
		Path     string
		Indirect bool
	}
	Replace []struct{ Old struct{ Path string } }
}

func TestDependenciesHaveReasons(t *testing.T) {
	out, err := exec.CommandContext(t.Context(), "go", "mod", "edit", "-json").Output()
	if err != nil {
		t.Fatalf("go mod edit -json: %v", err)
	}
	var mod goMod
	if err := json.Unmarshal(out, &mod); err != nil {
		t.Fatalf("reading go.mod: %v", err)
	}
	for _, r := range mod.Replace {
		t.Errorf("go.mod replaces %s: users of this module would get a version that is not tested", r.Old.Path)
	}
	required := map[string]bool{}
	for _, r := range mod.Require {
		required[r.Path] = true
		listed := slices.ContainsFunc(dependencies, func(d dependency) bool { return d.module == r.Path })
		if !r.Indirect && !listed {
			t.Errorf("go.mod requires %s, which is not listed in dependencies", r.Path)
		}
	}
	seen := map[string]bool{}
	for _, d := range dependencies {
		if !required[d.module] {
			t.Errorf("dependencies lists %s, which go.mod does not require", d.module)
		}
		if d.why == "" || seen[d.module] {
			t.Errorf("%s needs exactly one entry, with a reason", d.module)
		}
		seen[d.module] = true
	}
}

// Each check must be able to fail.
func TestImportChecksCatch(t *testing.T) {
	used := map[string]bool{}
	raft, list, own := "go.etcd.io/raft/v3", "github.com/hashicorp/memberlist", module+"/cluster/storage"
	for name, got := range map[string][]string{
		"excepted layer":          importProblems("actors/replica", []string{module + "/actors/workflow"}),
		"engine to support":       importProblems("actors/replica", []string{module + "/internal/files"}),
		"API to engine":           importProblems("actors", []string{module + "/actors/ring"}),
		"product to helper":       importProblems("cmd", []string{module + "/internal/dev/testkit"}),
		"example to internal":     importProblems("examples/bank", []string{module + "/internal/files"}),
		"up":                      importProblems("messages", []string{module + "/actors"}),
		"port to adapter":         importProblems("actors/replica", []string{own}),
		"package without a layer": importProblems("util", nil),
		"dependency elsewhere": dependencyProblems("cluster/api",
			[]string{raft + "/raftpb"}, false, used),
		"test dependency in code": dependencyProblems("cluster/api",
			[]string{"github.com/google/go-cmp/cmp"}, false, used),
		"unknown dependency": dependencyProblems("cluster", []string{"github.com/nobody/knows"}, false, used),
		"old randomness":     forbiddenProblems("cluster", []string{"math/rand"}),
		"remote":             forbiddenProblems("cluster", []string{"github.com/asynkron/protoactor-go/remote/x"}),
		"chain": chain(map[string]*pkg{
			"a": {Imports: []string{"b"}}, "b": {Imports: []string{list + "/x"}},
		}, "a", list),
	} {
		if len(got) == 0 {
			t.Errorf("%s: not reported", name)
		}
	}
	if n := linked(map[string]*pkg{
		"a": {Imports: []string{"b", "c"}}, "b": {Imports: []string{"c", "fmt"}}, "c": {}, "fmt": {Standard: true},
	}, "a"); n != 3 {
		t.Errorf("linked counts %d packages, want 3", n)
	}
	for name, got := range map[string][]string{
		"down":         importProblems("actors/replica", []string{module + "/messages", "fmt"}),
		"right folder": dependencyProblems("actors/replica", []string{raft}, false, used),
		"test":         dependencyProblems("cluster/api", []string{"github.com/google/go-cmp/cmp"}, true, used),
		"randomness":   forbiddenProblems("cluster", []string{"math/rand/v2"}),
		"net/http is not net": chain(map[string]*pkg{
			"a": {Imports: []string{"net/url"}},
		}, "a", "net"),
	} {
		if len(got) > 0 {
			t.Errorf("%s: false finding: %q", name, got)
		}
	}
}

func TestPropertyTestsHaveFixedSeeds(t *testing.T) {
	hasProperties, fixesSeed := map[string]bool{}, map[string]bool{}
	fixingMain := regexp.MustCompile(`testkit\.(Main|MainWithoutLeaks|RunWithFewCollections)\(m\)`)
	for _, f := range testkit.SourceFiles(t) {
		if f.Test() && strings.Contains(f.Text, "rapid"+".Check(") {
			hasProperties[path.Dir(f.Path)] = true
		}
		if f.Test() && fixingMain.MatchString(f.Text) {
			fixesSeed[path.Dir(f.Path)] = true
		}
	}
	if len(hasProperties) == 0 {
		t.Error("no property test was found")
	}
	for folder := range hasProperties {
		if !fixesSeed[folder] {
			t.Errorf("%s has property tests, so its TestMain must call testkit.Main", folder)
		}
	}
}
