package analyzer

import (
	"go/ast"
	"go/types"
	"reflect"
	"slices"
	"strings"
)

// encoders write the entries of maps in the maps' order. Each has the index of the value among its arguments; options follow it.
var encoders = map[string]int{
	"encoding/json/v2.Marshal": 0, "encoding/json/v2.MarshalWrite": 1, "encoding/json/v2.MarshalEncode": 1,
	"encoding/gob.Encoder.Encode": 0,
}

// encodes checks a call that may encode a map.
func (w *walker) encodes(n *ast.CallExpr, fn *types.Func) {
	i, ok := encoders[fullName(fn)]
	if !ok || i >= len(n.Args) || slices.ContainsFunc(n.Args[i+1:], w.maySortMaps) {
		return
	}
	if mayEncodeMap(w.TypesInfo.TypeOf(n.Args[i]), map[types.Type]bool{}) {
		w.add(w.unit, n, encodedOrder, shownName(fn)+" of a value that may contain a map")
	}
}

// maySortMaps reports whether an option of encoding/json/v2 sorts maps, or is unknown.
func (w *walker) maySortMaps(option ast.Expr) bool {
	call, ok := ast.Unparen(option).(*ast.CallExpr)
	if !ok {
		return true
	}
	fn := functionNamed(w.TypesInfo, call.Fun)
	if fn == nil || !strings.HasPrefix(fullName(fn), "encoding/json") {
		return true
	}
	switch fn.Name() {
	case "Deterministic":
		return types.ExprString(call.Args[0]) != "false"
	case "JoinOptions":
		return slices.ContainsFunc(call.Args, w.maySortMaps)
	}
	return fn.Name() == "DefaultOptionsV1"
}

// mayEncodeMap reports whether an encoder can reach a map in a value of a type.
func mayEncodeMap(t types.Type, seen map[types.Type]bool) bool {
	if seen[t] || encodesItself(t) {
		return false
	}
	seen[t] = true
	switch t := t.Underlying().(type) {
	case *types.Map, *types.Interface:
		return true
	case *types.Struct:
		for i := range t.NumFields() {
			f := t.Field(i)
			if (f.Exported() || f.Embedded()) && reflect.StructTag(t.Tag(i)).Get("json") != "-" && mayEncodeMap(f.Type(), seen) {
				return true
			}
		}
	case interface{ Elem() types.Type }:
		return mayEncodeMap(t.Elem(), seen)
	}
	return false
}

func encodesItself(t types.Type) bool {
	return slices.ContainsFunc([]string{"MarshalJSON", "MarshalJSONTo", "MarshalText"}, func(name string) bool {
		method, _, _ := types.LookupFieldOrMethod(t, true, nil, name)
		return method != nil
	})
}
