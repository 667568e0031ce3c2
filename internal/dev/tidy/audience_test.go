package tidy

import (
	"cmp"
	"go/ast"
	"go/doc"
	"go/parser"
	"go/token"
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/ringmaster/ringmaster/internal/dev/testkit"
)

// Package actors serves both programs and the engine. Go's documentation tools sort declarations by name, so only
// comments can group them: the package comment starts with the names for programs, and ends with those for the engine.
const (
	programsHeading = "# Names for programs"
	engineHeading   = "# Names for the engine"
)

var (
	// engineNameMark starts the comment of a declaration that programs don't need.
	engineNameMark = regexp.MustCompile(`^(\w+ is|These are) for the engine: `)
	// constantFamily matches the constants that the list for programs names by their prefix or suffix.
	constantFamily = regexp.MustCompile(`^Code|Max$`)
)

// engineMethodsNote is in the comment of a type for programs that also has methods for the engine.
const engineMethodsNote = "methods are for the engine."

func TestNamesOfActorsAreGrouped(t *testing.T) {
	inActors := slices.DeleteFunc(slices.Clone(testkit.SourceFiles(t)), func(f *testkit.File) bool {
		return path.Dir(f.Path) != "actors" || f.Syntax == nil || f.Test()
	})
	for _, problem := range groupingProblems(readDocs(t, inActors)) {
		t.Error("actors." + problem)
	}
}

// groupingProblems returns the exported names that are in the wrong list of the package comment, or in none. Deprecated
// names need no list.
func groupingProblems(p *doc.Package) (problems []string) {
	// A link in a paragraph does not count: only the items of the two lists do.
	forPrograms := listBelow(p.Doc, programsHeading)
	forEngine := listBelow(p.Doc, engineHeading)
	if !strings.HasPrefix(p.Doc[strings.Index(p.Doc, "\n# ")+1:], programsHeading) {
		problems = append(problems, "doc.go: the first section must be "+programsHeading)
	}
	comments := commentsByName(p)
	for _, name := range slices.Sorted(maps.Keys(comments)) {
		link := "[" + name + "]"
		marked := engineNameMark.MatchString(comments[name])
		inPrograms := strings.Contains(forPrograms, link)
		inEngine := strings.Contains(forEngine, link)
		switch {
		case deprecated(comments[name]):
		case marked && (inPrograms || !inEngine):
			problems = append(problems, name+" is for the engine: list it in doc.go, and only below "+engineHeading)
		case !marked && (inEngine || !inPrograms):
			problems = append(problems, name+": list it in doc.go, and only below "+programsHeading+
				", or start its comment with '"+name+" is for the engine: '")
		}
	}
	for _, typ := range p.Types {
		problems = append(problems, methodProblems(typ)...)
	}
	return problems
}

// methodProblems checks that a type for the engine has no methods for programs, and that a type with both sorts names
// those for programs in its comment, which 'go doc' prints above the methods.
func methodProblems(typ *doc.Type) (problems []string) {
	marked := func(m *doc.Func) bool { return engineNameMark.MatchString(m.Doc) }
	forEngine := engineNameMark.MatchString(typ.Doc)
	mixed := !forEngine && slices.ContainsFunc(typ.Methods, marked)
	if mixed && !strings.Contains(strings.Join(strings.Fields(typ.Doc), " "), engineMethodsNote) {
		problems = append(problems, typ.Name+": say in its comment which "+engineMethodsNote)
	}
	for _, m := range typ.Methods {
		name := typ.Name + "." + m.Name
		switch {
		case deprecated(m.Doc):
		case forEngine && !marked(m):
			problems = append(problems, name+": start its comment with '"+m.Name+" is for the engine: ', like that of its type")
		case mixed && marked(m) == strings.Contains(typ.Doc, "["+name+"]"):
			problems = append(problems,
				name+": either link it in its type's comment, or start its own with '"+m.Name+" is for the engine: '")
		}
	}
	return problems
}

func deprecated(comment string) bool { return strings.Contains(comment, "\nDeprecated: ") }

// listBelow returns the indented lines of one section of a package comment.
func listBelow(comment, heading string) string {
	_, section, _ := strings.Cut(comment, "\n"+heading+"\n")
	section, _, _ = strings.Cut(section, "\n# ")
	lines := strings.Split(section, "\n")
	return strings.Join(slices.DeleteFunc(lines, func(line string) bool { return !strings.HasPrefix(line, " ") }), "\n")
}

// readDocs returns the documentation of the package with the given files.
func readDocs(t *testing.T, files []*testkit.File) *doc.Package {
	t.Helper()
	positions := token.NewFileSet()
	var trees []*ast.File
	for _, f := range files {
		// Package doc changes the trees, which other tests share.
		tree, err := parser.ParseFile(positions, f.Path, f.Text, parser.ParseComments)
		if err != nil {
			t.Fatal(err)
		}
		trees = append(trees, tree)
	}
	p, err := doc.NewFromFiles(positions, trees, "p")
	if err != nil {
		t.Fatal(err)
	}
	return p
}

// commentsByName returns the comments of the exported functions, types, variables and constants, except those of a
// constantFamily.
func commentsByName(p *doc.Package) map[string]string {
	comments := map[string]string{}
	functions := p.Funcs
	values := slices.Concat(p.Consts, p.Vars)
	for _, typ := range p.Types {
		comments[typ.Name] = typ.Doc
		functions = slices.Concat(functions, typ.Funcs)
		values = slices.Concat(values, typ.Consts, typ.Vars)
	}
	for _, f := range functions {
		comments[f.Name] = f.Doc
	}
	for _, group := range values {
		for _, spec := range group.Decl.Specs {
			value := spec.(*ast.ValueSpec)
			comment := group.Doc
			// A mark on a group covers all its names.
			if !engineNameMark.MatchString(comment) {
				comment = cmp.Or(value.Doc.Text(), comment)
			}
			for _, name := range value.Names {
				inFamily := group.Decl.Tok == token.CONST && constantFamily.MatchString(name.Name)
				if name.IsExported() && (!inFamily || engineNameMark.MatchString(comment)) {
					comments[name.Name] = comment
				}
			}
		}
	}
	return comments
}

func TestUngroupedNamesAreFound(t *testing.T) {
	f, err := testkit.ParseFile("p/p.go", `// Package p is a sample.
//
// # Names for programs
//
// See [Neither].
//
//   - [Listed], [Mixed], [Silent] and [Both].
//
// # Names for the engine
//
//   - [Marked], [Both], [InGroup] and [Unmarked].
package p

// Listed is a type.
type Listed int

// Method does something.
func (Listed) Method() {}

// Marked is for the engine: it is a type.
type Marked int

// Method does something.
func (Marked) Method() {}

// Mixed has [Mixed.Linked]. Its other methods are for the engine.
type Mixed int

// Linked does something.
func (Mixed) Linked() {}

// Hidden is for the engine: it does something.
func (Mixed) Hidden() {}

// Unlinked does something.
func (Mixed) Unlinked() {}

// Silent is a type.
type Silent int

// Hidden is for the engine: it does something.
func (Silent) Hidden() {}

// Both is for the engine: it does something.
func Both() {}

// Neither does something. It is for the engine.
func Neither() Listed { return 0 }

// Unlisted is for the engine: it does something.
func Unlisted() {}

// Unmarked does something.
func Unmarked() {}

// These are for the engine: they are constants.
const (
	// InGroup is a constant.
	InGroup = 1
)

// Limits.
const SizeMax, Constant = 1, 2

// Variable is a variable.
var Variable int

// Old does something.
//
// Deprecated: don't.
func Old() {}
`)
	if err != nil {
		t.Fatal(err)
	}
	var got []string
	for _, problem := range groupingProblems(readDocs(t, []*testkit.File{f})) {
		got = append(got, strings.TrimSuffix(strings.Fields(problem)[0], ":"))
	}
	want := []string{"Both", "Constant", "Neither", "Unlisted", "Unmarked", "Variable", "Marked.Method", "Mixed.Unlinked", "Silent"}
	if !slices.Equal(got, want) {
		t.Errorf("got  %q\nwant %q", got, want)
	}
}
