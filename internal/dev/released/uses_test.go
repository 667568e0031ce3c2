package released_test

import (
	"fmt"
	"go/types"
	"maps"
	"slices"
	"strings"
)

// uses returns a Go file that uses each exported identifier of a package, with the type that it has there.
func uses(pkg *types.Package, module string) string {
	w := &writer{module: module, imports: map[string]string{}}
	for _, name := range pkg.Scope().Names() {
		if o := pkg.Scope().Lookup(name); o.Exported() {
			w.object(o)
		}
	}
	var file strings.Builder
	file.WriteString("package uses\n")
	for _, path := range slices.Sorted(maps.Keys(w.imports)) {
		fmt.Fprintf(&file, "import %s %q\n", w.imports[path], path)
	}
	return file.String() + w.body.String()
}

// hidden reports whether users can't import a package.
func hidden(path string) bool {
	parts := strings.Split(path, "/")
	return slices.Contains(parts, "internal") || slices.Contains(parts, "testdata")
}

// A writer writes the uses of one package's exported identifiers.
type writer struct {
	module  string
	body    strings.Builder
	imports map[string]string // name by path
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
