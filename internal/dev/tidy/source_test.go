package tidy

import (
	"fmt"
	"go/ast"
	"go/format"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/ringmaster/ringmaster/internal/dev/testkit"
)

// findings reports problems that are not covered by an exception.
type findings struct {
	*testing.T
	needed map[exception]bool
}

func (f *findings) add(check, place string, problems []string) {
	f.Helper()
	if len(problems) == 0 {
		return
	}
	for _, e := range exceptions {
		if e.check == check && e.place == place {
			f.needed[e] = true
			return
		}
	}
	for _, p := range problems {
		f.Errorf("%s: %s", check, p)
	}
}

func TestTidy(t *testing.T) {
	f := &findings{t, map[exception]bool{}}
	importFindings(f, packages(t))
	sourceFindings(f, testkit.SourceFiles(t))
	for _, e := range exceptions {
		if !f.needed[e] {
			t.Errorf("exception {%q, %q} is no longer needed: remove it", e.check, e.place)
		}
	}
}

// A check examines one file. Its exceptions name the file, or "file function" for
// functions.
type check struct {
	name string
	find func(*testkit.File) []string
	// bad must have problems, good must have none.
	bad, good snippet
}

// A snippet is a file that tests a check.
type snippet struct{ path, text string }

var checks = []check{
	{
		"world", worldProblems,
		snippet{path: "actors/x/x.go", text: "package x\nimport clock \"time\"\nvar _ = clock.Now()"},
		snippet{path: "actors/x/x.go", text: "package x\nimport \"time\"\nvar _ = time.Second"},
	},
	{
		"world", worldProblems,
		snippet{path: "internal/protocol/x.go", text: "package x\nfunc f() { go f() }"},
		snippet{path: "actors/x/x_test.go", text: "package x\nfunc f() { go f() }"},
	},
	{
		"world", worldProblems,
		snippet{path: "actors/x/x.go", text: "package x\nimport _ \"net/http\""},
		snippet{path: "cluster/x/x.go", text: "package x\nimport _ \"net/http\""},
	},
	{
		"init", initProblems,
		snippet{path: "x.go", text: "package x\nfunc init() {}"},
		snippet{path: "x.go", text: "package x\ntype t int\nfunc (t) init() {}"},
	},
	{
		"sleep", sleepProblems,
		snippet{path: "x_test.go", text: "package x\nimport \"time\"\nfunc f() { time.Sleep(1) }"},
		snippet{path: "x.go", text: "package x\nimport \"time\"\nfunc f() { time.NewTimer(1).Stop() }"},
	},
	{
		"sleep", sleepProblems,
		snippet{path: "x_test.go", text: "package x\nimport \"time\"\nfunc f() { <-time.NewTimer(1).C }"},
		snippet{path: "x_test.go", text: "package x\nimport \"time\"\nfunc f() { select { case <-time.NewTimer(1).C: } }"},
	},
	{
		"sleep", sleepProblems,
		snippet{path: "x_test.go", text: "package x\nimport \"time\"\nfunc f() { select { default: <-time.After(1) } }"},
		snippet{path: "x_test.go", text: "package x\nimport \"time\"\nfunc f(t *time.Timer) { <-t.C }"},
	},
	{
		"long file", fileLength,
		snippet{path: "x.go", text: "package x\n" + strings.Repeat("//\n", fileLinesMax)},
		snippet{path: "x.md", text: strings.Repeat("\n", fileLinesMax*2)},
	},
	{
		"long line", lineProblems,
		snippet{path: "x.go", text: "package x\n\t// " + strings.Repeat("x", lineColumnsMax-tabColumns-2)},
		snippet{path: "x.go", text: "package x\n\t// " + strings.Repeat("é", lineColumnsMax-tabColumns-3)},
	},
	{
		"header", headerProblems,
		snippet{path: "x.go", text: "package x\nfunc f(n int) { if n = 1; n > 0 {} }"},
		snippet{path: "x.go", text: "package x\nfunc f() { if n := 1; n > 0 {} }"},
	},
	{
		"header", headerProblems,
		snippet{path: "x.go", text: "package x\nfunc f(n int) { switch n++; n {} }"},
		snippet{path: "x.go", text: "package x\nfunc f(n int) { switch n {} }"},
	},
	{
		"level", levelProblems,
		snippet{path: "x.go", text: "package x\nvar _ = ring.Allows(table, ring.Level4)"},
		snippet{path: "x_test.go", text: "package x\nvar _ = ring.Allows(table, ring.Level4)"},
	},
	{
		"level", levelProblems,
		snippet{path: "x.go", text: "package x\nvar _ = table.GetLevel() >= 4"},
		snippet{path: "x.go", text: "package x\nvar _ = table.GetLevel() >= other.GetLevel() && level > 0"},
	},
	{
		"level", levelProblems,
		snippet{path: "x.go", text: "package x\nvar _ = ring.Allows(table, 4)"},
		snippet{path: "x.go", text: "package x\nvar _ = feature.Archive.InUse(table)"},
	},
	{
		"level", levelProblems,
		snippet{path: "x.go", text: "package x\nvar _ = 3 < ring.Finalized(table)"},
		snippet{path: "x.go", text: "package x\nvar _ = len(levels) > 3"},
	},
	{
		"error text", errorTextProblems,
		snippet{path: "x.go", text: "package x\nimport \"strings\"\nvar _ = strings.Contains(err.Error(), full)"},
		snippet{path: "x_test.go", text: "package x\nimport \"strings\"\nvar _ = strings.Contains(err.Error(), full)"},
	},
	{
		"error text", errorTextProblems,
		snippet{path: "x.go", text: "package x\nimport \"strings\"\nfunc f() { s := r.GetMessage(); strings.Cut(s, `is full`) }"},
		snippet{path: "x.go", text: "package x\nimport \"strings\"\nfunc f() { s := r.GetMessage(); strings.Cut(s, \"\\n\") }"},
	},
	{
		"error text", errorTextProblems,
		snippet{path: "x.go", text: "package x\nvar _ = e.Message == `full`"},
		snippet{path: "x.go", text: "package x\nvar _ = e.Message == `` || e.Message == last.Message"},
	},
	{
		"error text", errorTextProblems,
		snippet{path: "x.go", text: "package x\nfunc f() { switch err.Error() { case `full`: } }"},
		snippet{path: "x.go", text: "package x\nfunc f() { switch e.Code { case `full`: } }"},
	},
	{
		"error text", errorTextProblems,
		snippet{path: "x.go", text: "package x\nvar _ = full.MatchString(p.GetReason())"},
		snippet{path: "x.go", text: "package x\nvar _ = errtext.Panicked.In(p.GetReason())"},
	},
	{
		"system", systemProblems,
		snippet{path: "x.go", text: "package x\nimport (\"errors\"; \"syscall\")\nvar _ = errors.Is(err, syscall.ENOSPC)"},
		snippet{path: "x_linux.go", text: "package x\nimport (\"errors\"; \"syscall\")\nvar _ = errors.Is(err, syscall.ENOSPC)"},
	},
	{
		"system", systemProblems,
		snippet{path: "x.go", text: "package x\nimport \"os\"\nvar _ = os.Rename(a, b)"},
		snippet{path: "x_test.go", text: "package x\nimport \"os\"\nvar _ = os.Rename(a, b)"},
	},
	{
		"system", systemProblems,
		snippet{path: "x.go", text: "package x\nimport \"os\"\nfunc f() { d, _ := os.Open(dir); d.Sync() }"},
		snippet{path: "x.go", text: "package x\nimport \"os\"\nfunc f() { d, _ := os.Create(name); d.Sync() }"},
	},
	{
		"precedence", precedenceProblems,
		snippet{path: "x_test.go", text: "package x\nvar _ = a || b && c"},
		snippet{path: "x.go", text: "package x\nvar _ = a || (b && c)"},
	},
	{
		"precedence", precedenceProblems,
		snippet{path: "x_test.go", text: "package x\nvar _ = a && b || c"},
		snippet{path: "x.go", text: "package x\nvar _ = a && (b || c)"},
	},
	{
		"condition", conditionProblems,
		snippet{path: decidingCode[0] + "x.go", text: "package x\nfunc f() { if a && !(b || c) && d {} }"},
		snippet{path: decidingCode[0] + "x.go", text: "package x\nfunc f() {\n// A reason.\nif a && !(b || c) && d {} }"},
	},
	{
		"condition", conditionProblems,
		snippet{path: decidingCode[0] + "x.go", text: "package x\nfunc f() { g(func() bool { return a && b && c && d }) }"},
		snippet{path: decidingCode[0] + "x.go", text: "package x\nfunc f() bool { e := a && b && c && d; return a || b || c || e }"},
	},
	{
		"assignment", assignmentProblems,
		snippet{path: "x_test.go", text: "package x\nfunc f() { a, b, c, d = 1, 2, 3, 4 }"},
		snippet{path: "x.go", text: "package x\nfunc f() { a, b, c = 1, 2, 3; a, b, c, d = g() }"},
	},
	{
		"assignment", assignmentProblems,
		snippet{path: "x_test.go", text: "package x\nfunc f() { a, b = nil, append(b, 1) }"},
		snippet{path: "x.go", text: "package x\nfunc f() { a, b = g(); a, b = b, a }"},
	},
	{
		"assignment", assignmentProblems,
		snippet{path: "x_test.go", text: "package x\nfunc f() { if a, b := 1, len(g()); a < b {} }"},
		snippet{path: "x.go", text: "package x\nfunc f() { a, b := []byte(s), int64(len(s)) }"},
	},
	{
		"assignment", assignmentProblems,
		snippet{path: "x_test.go", text: "package x\nvar a, b = 1, T{x: g()}"},
		snippet{path: "x.go", text: "package x\nvar a, b = 1, func() { g() }"},
	},
	{
		"format", formatProblems,
		snippet{path: "x.go", text: "package x\n\nvar x  = 1\n"},
		snippet{path: "x.go", text: "package x\n\nvar x = 1\n"},
	},
	{
		"word", wordProblems,
		snippet{path: "x.md", text: "Its Behaviour is odd."},
		snippet{path: "x.md", text: "Its behavior is todolike."},
	},
	{
		"word", wordProblems,
		snippet{path: "x.go", text: "package x\n// TODO: all of it\n"},
		snippet{path: "x.go", text: "package x\n"},
	},
}

func sourceFindings(f *findings, sources []*testkit.File) {
	for _, s := range sources {
		for i, c := range checks {
			if i > 0 && checks[i-1].name == c.name {
				continue // the same check, with another pair of samples
			}
			f.add(c.name, s.Path, c.find(s))
		}
		for _, fn := range functions(s) {
			f.add("long function", s.Path+" "+fn.name, fn.tooLong(s.Path))
		}
	}
	for folder, problems := range packageComments(sources) {
		f.add("package comment", folder, problems)
	}
	if len(sources) < 50 {
		f.Errorf("found only %d files: this is not the whole tree", len(sources))
	}
}

// worldProblems finds deterministic code that uses network, disk, time or randomness directly.
func worldProblems(s *testkit.File) []string {
	if l := layerOf(path.Dir(s.Path)); l < 0 || !layers[l].deterministic || s.Syntax == nil || s.Test() {
		return nil
	}
	var problems []string
	for _, imp := range s.Syntax.Imports {
		name, _ := strconv.Unquote(imp.Path.Value)
		for _, w := range worldPackages {
			if name == w.path || (strings.HasPrefix(name, w.path+"/") && name != "math/rand/v2") {
				problems = append(problems, fmt.Sprintf("%s imports %s: %s", s.Path, name, w.why))
			}
		}
	}
	ast.Inspect(s.Syntax, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.GoStmt:
			problems = append(problems, fmt.Sprintf("%s:%d starts a goroutine; the engine runs in mailboxes", s.Path, s.Line(n.Pos())))
		case *ast.SelectorExpr:
			if why := worldCalls[qualified(s, n)]; why != "" {
				problems = append(problems, fmt.Sprintf("%s:%d uses %s: %s", s.Path, s.Line(n.Pos()), qualified(s, n), why))
			}
		}
		return true
	})
	return problems
}

// qualified returns "package.Name" for a selector on an imported package, under its real
// name, otherwise "".
func qualified(s *testkit.File, sel *ast.SelectorExpr) string {
	id, ok := sel.X.(*ast.Ident)
	if !ok {
		return ""
	}
	for _, imp := range s.Syntax.Imports {
		importPath, _ := strconv.Unquote(imp.Path.Value)
		name := path.Base(importPath)
		if imp.Name != nil {
			name = imp.Name.Name
		}
		if name == id.Name {
			return importPath + "." + sel.Sel.Name
		}
	}
	return ""
}

// initProblems finds init functions, which hide the start-up order.
func initProblems(s *testkit.File) []string {
	var problems []string
	for _, f := range functions(s) {
		if f.name == "init" {
			problems = append(problems, fmt.Sprintf("%s:%d: func init: start-up order must be visible", s.Path, f.line))
		}
	}
	return problems
}

// sleepProblems finds sleeps. Tests should wait for events, and code should use timers
// that can be stopped.
func sleepProblems(s *testkit.File) []string {
	if s.Syntax == nil {
		return nil
	}
	var problems []string
	cases := map[ast.Node]bool{}
	ast.Inspect(s.Syntax, func(n ast.Node) bool {
		sleeps := false
		switch n := n.(type) {
		case *ast.CommClause:
			cases[n.Comm] = true
		case *ast.SelectorExpr:
			sleeps = qualified(s, n) == "time.Sleep"
		case *ast.ExprStmt:
			sleeps = !cases[n] && awaitsNewTimer(s, n.X)
		}
		if sleeps {
			problems = append(problems, fmt.Sprintf("%s:%d sleeps: wait for an event with a deadline", s.Path, s.Line(n.Pos())))
		}
		return true
	})
	return problems
}

// awaitsNewTimer reports whether e is <-time.After(d) or <-time.NewTimer(d).C.
func awaitsNewTimer(s *testkit.File, e ast.Expr) bool {
	receive, ok := e.(*ast.UnaryExpr)
	if !ok {
		return false
	}
	source := receive.X
	if field, ok := source.(*ast.SelectorExpr); ok {
		source = field.X
	}
	call, ok := source.(*ast.CallExpr)
	if !ok {
		return false
	}
	function, ok := call.Fun.(*ast.SelectorExpr)
	return ok && slices.Contains([]string{"time.After", "time.NewTimer"}, qualified(s, function))
}

func fileLength(s *testkit.File) []string {
	lines := strings.Count(s.Text, "\n")
	if s.Syntax == nil || s.Generated() || lines <= fileLinesMax {
		return nil
	}
	return []string{fmt.Sprintf("%s has %d lines, the limit is %d: split it", s.Path, lines, fileLinesMax)}
}

func formatProblems(s *testkit.File) []string {
	if s.Syntax == nil || s.Generated() {
		return nil
	}
	want, err := format.Source([]byte(s.Text))
	if err != nil || string(want) != s.Text {
		return []string{s.Path + " is not formatted: make fix"}
	}
	return nil
}

var words = func() *regexp.Regexp {
	var all []string
	for w := range forbiddenWords {
		all = append(all, w)
	}
	slices.Sort(all)
	return regexp.MustCompile(`(?i)\b(` + strings.Join(all, "|") + `)\b`)
}()

func wordProblems(s *testkit.File) []string {
	if s.Generated() {
		return nil
	}
	var problems []string
	for n, line := range strings.Split(s.Text, "\n") {
		for _, w := range words.FindAllString(line, -1) {
			instead := forbiddenWords[strings.ToLower(w)]
			if instead == "" {
				instead = forbiddenWords[strings.ToUpper(w)]
			}
			problems = append(problems, fmt.Sprintf("%s:%d: %q: %s", s.Path, n+1, w, instead))
		}
	}
	return problems
}

// A function is a declared function or method.
type function struct {
	name        string
	line, lines int
}

func (f function) tooLong(place string) []string {
	if f.lines <= functionLinesMax {
		return nil
	}
	return []string{fmt.Sprintf("%s:%d: %s has %d lines, the limit is %d", place, f.line, f.name, f.lines, functionLinesMax)}
}

func functions(s *testkit.File) []function {
	if s.Syntax == nil || s.Generated() {
		return nil
	}
	var all []function
	for _, d := range s.Syntax.Decls {
		f, ok := d.(*ast.FuncDecl)
		if !ok {
			continue
		}
		name := f.Name.Name
		if f.Recv != nil {
			name = "." + name
		}
		first := s.Line(f.Pos())
		all = append(all, function{name, first, s.Line(f.End()) - first + 1})
	}
	return all
}

// packageComments finds packages without exactly one package comment, or with one that does
// not start with the package's name.
func packageComments(sources []*testkit.File) map[string][]string {
	comments := map[string][]string{}
	names := map[string]string{}
	for _, s := range sources {
		folder := path.Dir(s.Path)
		if s.Syntax == nil || s.Generated() || strings.Contains(s.Path, "testdata/") || s.Test() {
			continue
		}
		names[folder] = s.Syntax.Name.Name
		if s.Syntax.Doc != nil {
			comments[folder] = append(comments[folder], s.Syntax.Doc.Text())
		}
	}
	problems := map[string][]string{}
	for folder, name := range names {
		switch got := comments[folder]; {
		case len(got) != 1:
			problems[folder] = []string{fmt.Sprintf("%s: package %s has %d package comments, want 1", folder, name, len(got))}
		case name != "main" && !strings.HasPrefix(got[0], "Package "+name+" "):
			problems[folder] = []string{fmt.Sprintf("%s: the package comment must start with %q", folder, "Package "+name)}
		}
	}
	return problems
}

// Each check must be able to fail.
func TestSourceChecksCatch(t *testing.T) {
	for _, c := range checks {
		for _, sample := range []struct {
			snippet
			wrong bool
		}{{c.bad, true}, {c.good, false}} {
			s, err := testkit.ParseFile(sample.path, sample.text)
			if err != nil {
				t.Fatal(err)
			}
			if got := c.find(s); len(got) > 0 != sample.wrong {
				t.Errorf("%s: %q in %s: got %q", c.name, s.Text, s.Path, got)
			}
		}
	}
	long, err := testkit.ParseFile("x.go", "package x\nfunc f() {\n"+strings.Repeat("\n", functionLinesMax)+"}")
	if err != nil {
		t.Fatal(err)
	}
	if f := functions(long)[0]; len(f.tooLong("x.go")) == 0 {
		t.Errorf("a function with %d lines is not reported", f.lines)
	}
	if got := packageComments([]*testkit.File{long}); len(got) != 1 {
		t.Errorf("a package without a comment is not reported")
	}
}
