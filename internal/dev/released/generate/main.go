// Generate writes the package released: Go code that uses every exported identifier of the
// module as it is in the current directory. 'make released' runs it in a checkout of each
// release, the oldest first. A use that an earlier release has written is left out.
package main

import (
	"bytes"
	"fmt"
	"go/format"
	"go/types"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"golang.org/x/tools/go/packages"
)

func main() {
	if len(os.Args) != 3 {
		fmt.Fprintln(os.Stderr, "usage: generate COMMIT DIRECTORY")
		os.Exit(2)
	}
	if err := generate(os.Args[1], os.Args[2]); err != nil {
		fmt.Fprintln(os.Stderr, "generate:", err)
		os.Exit(1)
	}
}

func generate(commit, dir string) error {
	loaded, err := packages.Load(&packages.Config{
		Mode: packages.NeedName | packages.NeedModule | packages.NeedSyntax | packages.NeedTypes | packages.NeedImports | packages.NeedDeps,
	}, "./...")
	if err != nil {
		return err
	}
	earlier, err := readEarlier(dir)
	if err != nil {
		return err
	}
	for _, p := range loaded {
		if len(p.Errors) > 0 {
			return p.Errors[0]
		}
		folder := strings.TrimPrefix(p.PkgPath, p.Module.Path+"/")
		// Generated messages have their own check, 'make breaking'.
		if p.Name == "main" || folder == p.PkgPath || folder == "messages" || strings.HasPrefix(folder, "examples/") || hidden(folder) {
			continue
		}
		uses := newUses(p.Types, p.Module.Path, earlier)
		if uses.body.Len() == 0 {
			continue
		}
		text, err := format.Source(uses.file(commit))
		if err != nil {
			return fmt.Errorf("%s: %w", folder, err)
		}
		file := filepath.Join(dir, commit+"_"+strings.ReplaceAll(folder, "/", "_")+".go")
		if err := os.WriteFile(file, text, 0o600); err != nil {
			return err
		}
	}
	return nil
}

// readEarlier returns the code that earlier releases have written to dir, in the form of compact.
func readEarlier(dir string) (string, error) {
	files, err := filepath.Glob(filepath.Join(dir, "*.go"))
	if err != nil {
		return "", err
	}
	var all strings.Builder
	for _, file := range files {
		text, err := os.ReadFile(file)
		if err != nil {
			return "", err
		}
		all.WriteString(compact(string(text)))
	}
	return all.String(), nil
}

// compact removes the spaces, indentation and empty lines that formatting may change. Each line keeps a
// newline on both sides, so that only whole lines match.
func compact(code string) string {
	lines := strings.FieldsFunc(strings.NewReplacer(" ", "", "\t", "").Replace(code), func(r rune) bool { return r == '\n' })
	return "\n" + strings.Join(lines, "\n") + "\n"
}

func hidden(path string) bool {
	parts := strings.Split(path, "/")
	return slices.Contains(parts, "internal") || slices.Contains(parts, "testdata")
}

// A writer writes the uses of one package's exported identifiers.
type writer struct {
	module  string
	body    bytes.Buffer
	imports map[string]string // name by path
}

// newUses writes the uses of a package's exported identifiers that are not in earlier.
func newUses(pkg *types.Package, module, earlier string) *writer {
	w := &writer{module: module, imports: map[string]string{}}
	for _, name := range pkg.Scope().Names() {
		o := pkg.Scope().Lookup(name)
		if !o.Exported() {
			continue
		}
		use := &writer{module: module, imports: map[string]string{}}
		use.object(o)
		if use.body.Len() > 0 && !strings.Contains(earlier, compact(use.body.String())) {
			w.body.Write(use.body.Bytes())
			maps.Copy(w.imports, use.imports)
		}
	}
	return w
}

func (w *writer) file(commit string) []byte {
	var b bytes.Buffer
	fmt.Fprintf(&b, "// Code generated from the exported API of %s by internal/dev/released/generate. "+
		"DO NOT EDIT.\n\npackage released\n\nimport (\n", commit)
	for _, path := range slices.Sorted(maps.Keys(w.imports)) {
		fmt.Fprintf(&b, "\t%s %q\n", w.imports[path], path)
	}
	b.WriteString(")\n\n")
	b.Write(w.body.Bytes())
	return b.Bytes()
}

// object writes a use of a function, constant, variable or type.
func (w *writer) object(o types.Object) {
	name := w.qualify(o.Pkg()) + "." + o.Name()
	switch o := o.(type) {
	case *types.Const:
		fmt.Fprintf(&w.body, "const _ = %s\n", name)
	case *types.Var:
		fmt.Fprintf(&w.body, "var _ = &%s\n", name)
	case *types.Func:
		params, args := w.typeParams(o.Signature().TypeParams())
		if params == "" {
			w.value(o.Type(), name)
			return
		}
		fmt.Fprintf(&w.body, "func _%s() { ", params)
		s := o.Signature()
		w.value(types.NewSignatureType(nil, nil, nil, s.Params(), s.Results(), s.Variadic()), name+args)
		w.body.WriteString("}\n")
	case *types.TypeName:
		if i, ok := o.Type().Underlying().(*types.Interface); ok && !i.IsMethodSet() {
			return // a constraint is used by the type parameters that have it
		}
		if named, ok := types.Unalias(o.Type()).(*types.Named); ok {
			generic, _ := o.Type().(interface{ TypeParams() *types.TypeParamList }) // a named type or an alias
			params, args := w.typeParams(generic.TypeParams())
			w.members(params, name+args, named)
		}
	}
}

// typeParams returns type parameters as a declaration and as arguments; both are empty if
// there are none.
func (w *writer) typeParams(list *types.TypeParamList) (params, args string) {
	if list.Len() == 0 {
		return "", ""
	}
	var declared, names []string
	for p := range list.TypeParams() {
		declared = append(declared, p.Obj().Name()+" "+types.TypeString(p.Constraint(), w.qualify))
		names = append(names, p.Obj().Name())
	}
	return "[" + strings.Join(declared, ", ") + "]", "[" + strings.Join(names, ", ") + "]"
}

// members writes a function that uses each exported field and method of a type.
func (w *writer) members(params, name string, named *types.Named) {
	if named.TypeParams().Len() > named.TypeArgs().Len() {
		// Methods may call the type's parameters by other names.
		var args []types.Type
		for p := range named.TypeParams().TypeParams() {
			args = append(args, p)
		}
		instance, _ := types.Instantiate(nil, named, args, false) // fails only if it validates
		named, _ = instance.(*types.Named)
	}
	receiver := "*" + name
	methods := types.NewMethodSet(types.NewPointer(named))
	if types.IsInterface(named) {
		receiver = name
		methods = types.NewMethodSet(named)
	}
	fmt.Fprintf(&w.body, "func _%s(v %s) {\n", params, receiver)
	if s, ok := named.Underlying().(*types.Struct); ok {
		for f := range s.Fields() {
			if f.Exported() {
				w.value(types.NewPointer(f.Type()), "&v."+f.Name())
			}
		}
	}
	implementable := types.IsInterface(named)
	var signatures []string
	for m := range methods.Methods() {
		if m.Obj().Exported() {
			w.value(m.Type(), "v."+m.Obj().Name())
		}
		implementable = implementable && m.Obj().Exported() && writable(m.Type(), map[types.Type]bool{})
		if implementable {
			signatures = append(signatures, m.Obj().Name()+strings.TrimPrefix(types.TypeString(m.Type(), w.qualify), "func"))
		}
	}
	if implementable {
		// A new method would break the implementations of users.
		fmt.Fprintf(&w.body, "var _ %s = interface {\n%s\n}(nil)\n", name, strings.Join(signatures, "\n"))
	}
	w.body.WriteString("}\n")
}

// value assigns an expression to a variable of its type, or of any type if that can't be
// written outside of the package.
func (w *writer) value(t types.Type, expression string) {
	variable := "var _"
	if writable(t, map[types.Type]bool{}) {
		variable += " " + types.TypeString(t, w.qualify)
	}
	fmt.Fprintf(&w.body, "%s = %s\n", variable, expression)
}

func (w *writer) qualify(pkg *types.Package) string {
	name := w.imports[pkg.Path()]
	if name == "" {
		name = strings.NewReplacer("/", "_", ".", "_", "-", "_").Replace(strings.TrimPrefix(pkg.Path(), w.module+"/"))
		w.imports[pkg.Path()] = name
	}
	return name
}

// writable reports whether a type has no unexported part.
func writable(t types.Type, seen map[types.Type]bool) bool {
	if t == nil || seen[t] {
		return true
	}
	seen[t] = true
	all := func(n int, at func(int) types.Type) bool {
		for i := range n {
			if !writable(at(i), seen) {
				return false
			}
		}
		return true
	}
	named := func(o *types.TypeName, args *types.TypeList) bool {
		visible := o.Pkg() == nil || (o.Exported() && !hidden(o.Pkg().Path()))
		return visible && all(args.Len(), args.At)
	}
	switch t := t.(type) {
	case *types.Alias:
		return named(t.Obj(), t.TypeArgs())
	case *types.Named:
		return named(t.Obj(), t.TypeArgs())
	case *types.Map:
		return writable(t.Key(), seen) && writable(t.Elem(), seen)
	case *types.Signature:
		return writable(t.Params(), seen) && writable(t.Results(), seen)
	case *types.Tuple:
		return all(t.Len(), func(i int) types.Type { return t.At(i).Type() })
	case *types.Struct:
		return t.NumFields() == 0
	case interface{ Elem() types.Type }: // a pointer, slice, array or channel
		return writable(t.Elem(), seen)
	}
	return true
}
