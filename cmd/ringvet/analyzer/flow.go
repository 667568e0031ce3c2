package analyzer

import (
	"cmp"
	"go/ast"
	"go/constant"
	"go/types"
	"slices"
)

// workflowPath is the package that defines workflows.
const workflowPath = actorsPath + "/workflow"

// namedSteps maps the functions that start a step to the index of the step's name.
var namedSteps = map[string]int{
	"Task": 1, "Call": 1, "Query": 1, "Child": 1, "Start": 1, "Map": 1, "MapSeq": 1, "First": 1,
	"Signal.Next": 1, "Signal.Receive": 1, "Signal.ReceiveUntil": 1,
	"Run.Timer": 0, "Run.Sleep": 0, "Run.SleepUntil": 0, "Run.Compensate": 0, "Run.Commit": 0,
}

// A flow is what a call or a function does with a workflow's run.
type flow struct {
	// Waits names a call that starts a step or waits for one, and may therefore unwind the function.
	Waits string
	// Draws is set if it takes the run's random numbers.
	Draws bool
	// Names are the constant names of the steps that it starts whenever it succeeds.
	Names []string
	// Defers is the position of a defer in an ordinary function that calls a function value.
	Defers string
}

// matters reports whether callers need to know the flow.
func (f flow) matters() bool { return f.Waits != "" || f.Draws || f.Defers != "" }

// isWorkflow reports whether an object belongs to package workflow and has one of the names.
func isWorkflow(obj types.Object, names ...string) bool {
	return obj != nil && obj.Pkg() != nil && obj.Pkg().Path() == workflowPath && slices.Contains(names, localName(obj))
}

// isRun reports whether a type is a Run or a future, or a slice or map of futures. These exist
// only in a workflow.
func isRun(t types.Type) bool {
	switch list := t.Underlying().(type) {
	case *types.Slice:
		t = list.Elem()
	case *types.Map:
		t = list.Elem()
	}
	named := namedOf(t)
	return named != nil && isWorkflow(named.Obj(), "Run", "Future", "Pending")
}

// carriesRun reports whether a type is a run, or a struct with one as a field.
func carriesRun(t types.Type) bool { return carries(t, isRun) }

// inputs returns the parameters of a function, and its receiver.
func inputs(sig *types.Signature) []*types.Var {
	all := slices.Collect(sig.Params().Variables())
	if recv := sig.Recv(); recv != nil {
		all = append(all, recv)
	}
	return all
}

// takesRun reports whether a function belongs to a workflow. The functions that implement workflows themselves don't.
func (c *check) takesRun(sig *types.Signature) bool {
	return c.Pkg.Path() != workflowPath && slices.ContainsFunc(inputs(sig), func(v *types.Var) bool { return carriesRun(v.Type()) })
}

// flowOf returns the flow of a unit.
func (c *check) flowOf(u *unit) flow { return c.flowOfBody(u, u.body) }

// flowOfBody returns the flow of a unit or of a literal in it.
func (c *check) flowOfBody(u *unit, body *ast.BlockStmt) flow {
	f, known := c.flows[body]
	if known {
		return f
	}
	c.flows[body] = f // ends a recursion
	if u.scope == inWorkflows {
		f = c.flowIn(u, body)
		f.Names = c.certainNames(u, body)
	} else {
		f.Defers = c.defersAround(u)
	}
	c.flows[body] = f
	return f
}

// flowIn returns what the calls in a tree do with the run, without the names of their steps.
func (c *check) flowIn(u *unit, tree ast.Node) flow {
	var all flow
	for n := range ast.Preorder(tree) {
		if call, ok := n.(*ast.CallExpr); ok {
			f := c.flowOfCall(u, call)
			all.Draws = all.Draws || f.Draws
			all.Waits = cmp.Or(all.Waits, f.Waits)
		}
	}
	return all
}

// flowOfCall returns the flow of a call, without the flow of its arguments.
func (c *check) flowOfCall(u *unit, call *ast.CallExpr) flow {
	if _, builtin := c.builtin(call); builtin || c.TypesInfo.Types[call.Fun].IsType() {
		return flow{}
	}
	fn := functionNamed(c.TypesInfo, call.Fun)
	var f flow
	switch lit := c.literalOf(u, call.Fun); {
	case lit != nil:
		f = c.flowOfBody(u, lit.Body)
	case fn == nil: // a function value
		if slices.ContainsFunc(call.Args, func(a ast.Expr) bool { return carriesRun(c.TypesInfo.TypeOf(a)) }) {
			f.Waits = types.ExprString(call.Fun)
		}
	case fn.Pkg() != nil && fn.Pkg().Path() == workflowPath:
		return c.flowOfLibrary(call, fn)
	case c.byFunc[fn] != nil:
		f = c.flowOf(c.byFunc[fn])
	case c.follows(fn) && !isAbstract(fn):
		if sum := c.summaryOf(fn); sum != nil {
			f = sum.Flow
		}
	case fn.Pkg() != nil && c.takesRun(fn.Signature()):
		f.Waits = shownName(fn)
	}
	if f.Waits != "" {
		f.Waits = types.ExprString(call.Fun)
	}
	return f
}

// isAbstract reports whether a function is the method of an interface.
func isAbstract(fn *types.Func) bool {
	recv := fn.Signature().Recv()
	return recv != nil && types.IsInterface(recv.Type())
}

// flowOfLibrary returns the flow of a call into package workflow.
func (c *check) flowOfLibrary(call *ast.CallExpr, fn *types.Func) flow {
	i, step := namedSteps[localName(fn)]
	if !step && !isWorkflow(fn, "All", "Future.Get", "Future.Cancel") {
		return flow{Draws: isWorkflow(fn, "Run.Rand")}
	}
	f := flow{Waits: types.ExprString(call.Fun)}
	if step && i < len(call.Args) {
		if name := c.TypesInfo.Types[call.Args[i]].Value; name != nil && name.Kind() == constant.String {
			f.Names = []string{constant.StringVal(name)}
		}
	}
	return f
}

// literalOf returns the function literal that an expression is, or that it names by a variable
// with a single assignment.
func (c *check) literalOf(u *unit, e ast.Expr) *ast.FuncLit {
	if id, ok := ast.Unparen(e).(*ast.Ident); ok {
		e = u.aliases[c.TypesInfo.Uses[id]]
	}
	lit, _ := ast.Unparen(e).(*ast.FuncLit)
	return lit
}

// defersAround returns the position of a defer in a function that calls one of its parameters. If
// that parameter waits, the deferred call runs.
func (c *check) defersAround(u *unit) string {
	callsParameter := contains(u.body, func(call *ast.CallExpr) bool {
		id, ok := ast.Unparen(call.Fun).(*ast.Ident)
		return ok && slices.ContainsFunc(inputs(u.sig), func(v *types.Var) bool { return v == c.TypesInfo.Uses[id] })
	})
	at := ""
	if callsParameter {
		inspectOwn(u.body, func(n ast.Node, _ []ast.Node) {
			if _, ok := n.(*ast.DeferStmt); ok && at == "" {
				at = c.where(n.Pos())
			}
		})
	}
	return at
}
