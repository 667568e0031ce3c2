package doctest

import (
	"fmt"
	"go/ast"
	"go/constant"
	"go/token"
	"maps"
	"net/http"
	"path"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"
	"unicode"

	"github.com/ringmaster/ringmaster/cluster"
	"github.com/ringmaster/ringmaster/internal/sourcetree"
)

// The pages in docs/reference match the source: these tests generate the limits from doc
// comments, and compare the table of outcome codes with the API.

const limitsPage = "docs/reference/limits.md"

// limitsHead is the page's introduction.
const limitsHead = `# Limits

Every limit with its default and reason, generated from the source.

Set limits of a behavior with options of ` + "`actors.Define`" + `. Set the others in ` + "`cluster.Config`" + `, which has those of
the API, coordinators and replicas as APILimits, CoordinatorLimits and ReplicaLimits. Only two have flags: --keep-log and --move-rate.
`

// limitsOf lists the structs with limits, in page order. If only is empty, the page shows
// every field.
var limitsOf = []struct {
	file, name, title string
	only              []string
}{
	{
		"cluster/config.go", "Config", "Node: `cluster.Config`",
		[]string{"Partitions", "Replicas", "Weight", "Works", "DrainTimeout", "TickInterval", "MemTableBytes", "CacheBytes"},
	},
	{"cluster/api/config.go", "Limits", "Client port: `api.Limits`", nil},
	{"actors/coordinator/config.go", "Limits", "Pending requests: `coordinator.Limits`", nil},
	{"actors/replica/config.go", "Limits", "Replica: `replica.Limits`", nil},
}

// namedElsewhere lists files whose constants appear in defaults.
var namedElsewhere = []string{"cluster/config.go", "cluster/storage/config.go", "cluster/client/directory/watch.go"}

func TestReferenceLimits(t *testing.T) {
	sources := map[string]*sourcetree.File{}
	for _, s := range sourcetree.Files(t) {
		if s.Syntax != nil {
			sources[s.Path] = s
		}
	}
	known := map[string]constant.Value{}
	for _, file := range namedElsewhere {
		if sources[file] == nil {
			t.Fatalf("namedElsewhere: file %s does not exist", file)
		}
		constants(sources[file], known, nil)
	}
	var b strings.Builder
	b.WriteString(limitsHead + "\n## Behavior: package `actors`\n\n" + rows(behaviorLimits(sources)))
	for _, l := range limitsOf {
		fields := structLimits(sources[l.file], l.name, known)
		if l.only != nil {
			fields = slices.DeleteFunc(fields, func(f limit) bool { return !slices.Contains(l.only, f.name) })
		}
		if len(fields) == 0 {
			t.Errorf("%s: %s has no limits", l.file, l.name)
		}
		for _, f := range fields {
			if f.value == "" {
				t.Errorf("%s: found no default for %s.%s", l.file, l.name, f.name)
			}
			if f.says == "" {
				t.Errorf("%s: %s.%s has no comment", l.file, l.name, f.name)
			}
			if said := f.said(); said != "" && said != strings.TrimSuffix(f.value, " bytes") && !strings.HasPrefix(f.value, said+" ticks") {
				t.Errorf("%s: the comment of %s.%s gives the default as %s, but the code sets %s", l.file, l.name, f.name, said, f.value)
			}
		}
		b.WriteString("\n## " + l.title + "\n\n" + rows(fields))
	}
	checkGenerated(t, limitsPage, b.String())
}

// limit is one row.
type limit struct{ name, value, says string }

func rows(limits []limit) string {
	var b strings.Builder
	b.WriteString("| name | default | meaning and reason |\n|---|---|---|\n")
	for _, l := range limits {
		fmt.Fprintf(&b, "| `%s` | %s | %s |\n", l.name, l.value, strings.ReplaceAll(l.meaning(), "|", "\\|"))
	}
	return b.String()
}

// meaning returns the comment without the leading name.
func (l *limit) meaning() string {
	text := strings.TrimPrefix(l.says, l.name+" is ")
	for _, verb := range []string{"bounds ", "limits "} {
		if rest, found := strings.CutPrefix(l.says, l.name+" "+verb); found {
			text = verb + rest
		}
	}
	return strings.ToUpper(text[:1]) + text[1:]
}

// said returns the default named in the comment, formatted like the code's, or "" if there
// is none.
func (l *limit) said() string {
	_, after, found := strings.Cut(l.says, "Default ")
	if !found {
		return ""
	}
	words := strings.Fields(after)
	number := strings.TrimRight(strings.ReplaceAll(words[0], ",", ""), ".:;")
	if _, err := strconv.ParseFloat(number, 64); err != nil {
		return ""
	}
	ended := strings.TrimRight(words[0], ".:;,") != words[0]
	if len(words) == 1 || ended {
		return grouped(number)
	}
	switch unit := strings.TrimRight(words[1], ".,:;"); unit {
	case "ms", "s", "min", "hours", "KiB", "MiB":
		return number + " " + strings.Replace(unit, "min", "minutes", 1)
	}
	return ""
}

// behaviorLimits returns the exported limits of package actors.
func behaviorLimits(sources map[string]*sourcetree.File) []limit {
	var all []limit
	for _, file := range slices.Sorted(maps.Keys(sources)) {
		if s := sources[file]; path.Dir(file) == "actors" && !s.Test() {
			constants(s, map[string]constant.Value{}, &all)
		}
	}
	return slices.DeleteFunc(all, func(l limit) bool {
		return !ast.IsExported(l.name) || !strings.HasSuffix(l.name, "Max") && !strings.HasSuffix(l.name, "Warn")
	})
}

// constants evaluates the constants of a file into known, and lists them.
func constants(s *sourcetree.File, known map[string]constant.Value, list *[]limit) {
	for _, decl := range s.Syntax.Decls {
		d, ok := decl.(*ast.GenDecl)
		if !ok || d.Tok != token.CONST {
			continue
		}
		for _, spec := range d.Specs {
			v, ok := spec.(*ast.ValueSpec)
			if !ok || len(v.Values) != len(v.Names) {
				continue
			}
			for i, name := range v.Names {
				value := evaluate(v.Values[i], known)
				if value == nil {
					continue
				}
				known[name.Name] = value
				doc := v.Doc
				if doc == nil && len(d.Specs) == 1 {
					doc = d.Doc
				}
				if list != nil && value.Kind() == constant.Int {
					*list = append(*list, limit{name.Name, shown(name.Name, "", value), flowing(doc)})
				}
			}
		}
	}
}

// structLimits returns the fields of a struct, with their defaults from withDefaults.
func structLimits(s *sourcetree.File, name string, known map[string]constant.Value) []limit {
	defaults := defaultsIn(s, known)
	var all []limit
	ast.Inspect(s.Syntax, func(n ast.Node) bool {
		t, ok := n.(*ast.TypeSpec)
		if !ok || t.Name.Name != name {
			return true
		}
		fields, ok := t.Type.(*ast.StructType)
		if !ok {
			return false
		}
		for _, f := range fields.Fields.List {
			for _, id := range f.Names {
				l := limit{name: id.Name, says: flowing(f.Doc)}
				value := defaults[id.Name]
				if value == nil {
					value = known["Default"+id.Name]
				}
				if value != nil && value.Kind() == constant.Int {
					l.value = shown(id.Name, typeName(f.Type)+" "+l.says, value)
				}
				all = append(all, l)
			}
		}
		return false
	})
	return all
}

// defaultsIn finds the defaults in withDefaults: set(&l.Field, value) or l.Field = value.
func defaultsIn(s *sourcetree.File, known map[string]constant.Value) map[string]constant.Value {
	found := map[string]constant.Value{}
	note := func(field, value ast.Expr) {
		if u, ok := field.(*ast.UnaryExpr); ok {
			field = u.X
		}
		if sel, ok := field.(*ast.SelectorExpr); ok {
			if v := evaluate(value, known); v != nil && v.Kind() == constant.Int {
				found[sel.Sel.Name] = v
			}
		}
	}
	for _, decl := range s.Syntax.Decls {
		f, ok := decl.(*ast.FuncDecl)
		if !ok || f.Name.Name != "withDefaults" {
			continue
		}
		ast.Inspect(f, func(n ast.Node) bool {
			switch n := n.(type) {
			case *ast.CallExpr:
				if len(n.Args) == 2 {
					note(n.Args[0], n.Args[1])
				}
			case *ast.AssignStmt:
				if len(n.Lhs) == 1 && len(n.Rhs) == 1 {
					note(n.Lhs[0], n.Rhs[0])
				}
			}
			return true
		})
	}
	return found
}

var units = map[string]time.Duration{
	"Nanosecond": time.Nanosecond, "Microsecond": time.Microsecond, "Millisecond": time.Millisecond,
	"Second": time.Second, "Minute": time.Minute, "Hour": time.Hour,
}

// evaluate returns the value of a constant expression, or nil.
func evaluate(e ast.Expr, known map[string]constant.Value) constant.Value {
	switch e := e.(type) {
	case *ast.BasicLit:
		v := constant.MakeFromLiteral(e.Value, e.Kind, 0)
		if e.Kind == token.FLOAT {
			v = constant.ToInt(v)
		}
		return v
	case *ast.Ident:
		return known[e.Name]
	case *ast.ParenExpr:
		return evaluate(e.X, known)
	case *ast.SelectorExpr:
		if pkg, ok := e.X.(*ast.Ident); ok && pkg.Name == "time" && units[e.Sel.Name] != 0 {
			return constant.MakeInt64(int64(units[e.Sel.Name]))
		}
		return known[e.Sel.Name]
	case *ast.CallExpr: // a conversion
		if id, ok := e.Fun.(*ast.Ident); ok && len(e.Args) == 1 && strings.HasPrefix(id.Name, "int") {
			return evaluate(e.Args[0], known)
		}
	case *ast.BinaryExpr:
		x, y := evaluate(e.X, known), evaluate(e.Y, known)
		if x == nil || y == nil || x.Kind() == constant.String {
			return nil
		}
		if e.Op == token.SHL {
			n, _ := constant.Uint64Val(y)
			return constant.Shift(x, token.SHL, uint(n))
		}
		return constant.ToInt(constant.BinaryOp(x, e.Op, y))
	}
	return nil
}

func typeName(e ast.Expr) string {
	switch e := e.(type) {
	case *ast.Ident:
		return e.Name
	case *ast.SelectorExpr:
		return e.Sel.Name
	}
	return ""
}

// shown formats a value in the unit that its name or comment implies.
func shown(name, says string, v constant.Value) string {
	n, _ := constant.Int64Val(v)
	switch {
	case strings.HasPrefix(says, "Duration") || strings.Contains(says, "nanoseconds"):
		return span(time.Duration(n))
	case strings.HasSuffix(name, "Ticks"):
		return fmt.Sprintf("%d ticks, %s", n, span(time.Duration(n)*cluster.DefaultTickInterval))
	case strings.Contains(name, "Bytes") || n >= 1<<20 && n%(1<<20) == 0:
		return size(n)
	}
	return grouped(strconv.FormatInt(n, 10))
}

// plural is the suffix to remove if the count is one.
var plural = map[bool]string{true: "s"}

func span(d time.Duration) string {
	switch {
	case d >= time.Hour && d%time.Hour == 0:
		return strings.TrimSuffix(fmt.Sprintf("%d hours", d/time.Hour), plural[d == time.Hour])
	case d >= time.Minute && d%time.Minute == 0:
		return fmt.Sprintf("%d minutes", d/time.Minute)
	case d >= time.Second:
		return strconv.FormatFloat(d.Seconds(), 'f', -1, 64) + " s"
	}
	return fmt.Sprintf("%d ms", d.Milliseconds())
}

func size(n int64) string {
	switch {
	case n >= 1<<20 && n%(1<<20) == 0:
		return fmt.Sprintf("%d MiB", n>>20)
	case n >= 1<<10 && n%(1<<10) == 0:
		return fmt.Sprintf("%d KiB", n>>10)
	}
	return fmt.Sprintf("%d bytes", n)
}

func grouped(n string) string {
	for i := len(n) - 3; i > 0; i -= 3 {
		n = n[:i] + "," + n[i:]
	}
	return n
}

// flowing joins a comment into one paragraph.
func flowing(doc *ast.CommentGroup) string {
	text := strings.Join(strings.Fields(doc.Text()), " ")
	return strings.NewReplacer("[", "`", "]", "`").Replace(text)
}

const codesPage = "docs/concepts/outcomes.md"

// onlyInside are codes that clients never receive.
var onlyInside = []string{"UNSPECIFIED", "NOT_MASTER", "TOO_EARLY"}

// The table of codes matches the API.
func TestCodesPage(t *testing.T) {
	statuses, codes, names := map[string]string{}, map[string]string{}, []string{}
	for _, s := range sourcetree.Files(t) {
		switch s.Path {
		case "cluster/api/internal/respond/errors.go":
			statuses = answersByCode(s, "StatusOf")
		case "cluster/api/internal/respond/rpc.go":
			codes = answersByCode(s, "rpcCode")
		case "messages/wire.proto":
			names = codesOf(s.Text)
		}
	}
	numbers := map[string]int{}
	for n := 100; n < 600; n++ {
		numbers["Status"+strings.ReplaceAll(http.StatusText(n), " ", "")] = n
	}
	text := pages(t)[codesPage]
	for _, code := range names {
		if slices.Contains(onlyInside, code) {
			continue
		}
		grpc := strings.ToUpper(snake(strings.TrimPrefix(codes[code], "Code")))
		if code == "OK" {
			grpc = "OK"
		}
		row := fmt.Sprintf("| `%s` | %d | %s |", strings.ToLower(code), numbers[statuses[code]], grpc)
		if !strings.Contains(text, row) {
			t.Errorf("%s has no row that starts with %q", codesPage, row)
		}
	}
	if len(names) < 10 {
		t.Errorf("found only %d codes in messages/wire.proto", len(names))
	}
}

// answersByCode reads a function that switches over codes, and lists what it returns for
// each. Cases without a return statement get the function's last one.
func answersByCode(s *sourcetree.File, function string) map[string]string {
	found := map[string]string{}
	for _, decl := range s.Syntax.Decls {
		f, ok := decl.(*ast.FuncDecl)
		if !ok || f.Name.Name != function {
			continue
		}
		last := returned(f.Body.List[len(f.Body.List)-1])
		ast.Inspect(f, func(n ast.Node) bool {
			c, ok := n.(*ast.CaseClause)
			if !ok {
				return true
			}
			result := last
			if len(c.Body) > 0 {
				result = returned(c.Body[0])
			}
			for _, e := range c.List {
				if sel, ok := e.(*ast.SelectorExpr); ok {
					found[strings.TrimPrefix(sel.Sel.Name, "Code_CODE_")] = result
				}
			}
			return true
		})
	}
	return found
}

func returned(s ast.Stmt) string {
	if r, ok := s.(*ast.ReturnStmt); ok && len(r.Results) == 1 {
		return typeName(r.Results[0])
	}
	return ""
}

// codesOf are the names of enum Code.
func codesOf(proto string) []string {
	var names []string
	_, body, _ := strings.Cut(proto, "\nenum Code {")
	body, _, _ = strings.Cut(body, "\n}")
	for line := range strings.SplitSeq(body, "\n") {
		if name, _, ok := strings.Cut(strings.TrimSpace(line), " = "); ok && strings.HasPrefix(name, "CODE_") {
			names = append(names, strings.TrimPrefix(name, "CODE_"))
		}
	}
	return names
}

func snake(camel string) string {
	var b strings.Builder
	for i, r := range camel {
		if i > 0 && unicode.IsUpper(r) {
			b.WriteByte('_')
		}
		b.WriteRune(unicode.ToLower(r))
	}
	return b.String()
}
