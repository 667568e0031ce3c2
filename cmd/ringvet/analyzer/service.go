package analyzer

import (
	"go/ast"
	"go/types"
	"strings"
)

// addServiceHandlers adds the methods that a call such as pb.DefineCart(&cart{}) makes handlers.
// All actors of the kind share their receiver.
func (c *check) addServiceHandlers(call *ast.CallExpr, handlers map[*types.Func]bool) {
	define := functionNamed(c.TypesInfo, call.Fun)
	if define == nil || !strings.HasPrefix(define.Name(), "Define") || len(call.Args) == 0 || define.Signature().Params().Len() == 0 {
		return
	}
	service, ok := define.Signature().Params().At(0).Type().Underlying().(*types.Interface)
	if !ok {
		return
	}
	for m := range service.Methods() {
		found, _, _ := types.LookupFieldOrMethod(c.TypesInfo.TypeOf(call.Args[0]), true, m.Pkg(), m.Name())
		if fn, ok := found.(*types.Func); ok && takesTurn(fn.Signature()) {
			handlers[fn.Origin()] = true
		}
	}
}
