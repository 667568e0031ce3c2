// Package analyzer reports code that must not run in a turn: code that waits, starts goroutines,
// changes shared variables, uses the network or files, reads the clock, uses its own randomness,
// depends on the order of a map, keeps its Tx, changes the state in a query, or does not return the results of Forward.
//
// A function runs in a turn if it is passed to actors.On, Read, Around, Upgrade, OnActivate or OnPassivate, if it
// computes a derived value, or if it takes a Tx, View, Turn, Reader, Call or Next, which exist only in a turn. Its own
// violations are reported where they occur. Violations in its callees are reported at
// the call, with the call chain. The analyzer follows calls within a module, and has a list of
// known functions of other modules. It does not follow calls through interfaces and function
// values.
//
// A function belongs to a workflow if it takes a workflow.Run, a future, or a struct with one of them. Workflows are replayed,
// so most rules of turns apply to them. The analyzer also reports defer, repeated step names,
// endless loops, and ignored results of steps and of Continue.
//
// In a turn, a loop over a map is reported if it sends, forwards, emits, starts a task or run, draws from Tx.Rand, puts an entry
// under another key, or appends to a message field that stays unsorted. In a workflow, it is reported if it starts a
// step, waits, draws from Run.Rand, builds a string or an unsorted slice, adds floats, picks an entry, or stops early.
// maps.Keys, maps.Values and maps.All count too, and so do encoders that don't sort maps.
// A signal's timeout is reported if it is a difference or max(d, 0), also
// through local variables, unless the function checks for 0.
//
// The rules do not apply to tasks, the functions passed to actors.Do and DoWith. Test files are not
// checked, because their behaviors signal and wait on purpose.
package analyzer

import (
	"cmp"
	"go/ast"
	"go/token"
	"go/types"
	"reflect"
	"slices"

	"golang.org/x/tools/go/analysis"
)

// Analyzer is the check, for any driver of go/analysis.
var Analyzer = &analysis.Analyzer{
	Name: "ringvet",
	Doc: `report code that must not run in a Ringmaster behavior or workflow

A turn is a transaction on one actor: it never waits, keeps only the actor's
state, and gives the same result when it runs again. Ringvet reports
goroutines, waiting, shared variables, network and files, clocks, randomness, map
order, kept Tx values, changes made by queries, and results of Forward that are
not returned. It checks handlers, functions of actors.Around, and what they call.

A workflow's function runs again from the top after each wait. Ringvet reports
the same there, and also defer, recover, repeated step names, endless loops,
and ignored futures and results of Continue.

To allow a line, add "//ringmaster:allow REASON" at its end or on the line above.`,
	URL:      pageURL,
	Requires: []*analysis.Analyzer{summaries},
	Run: func(pass *analysis.Pass) (any, error) {
		for _, d := range pass.ResultOf[summaries].([]analysis.Diagnostic) {
			pass.Report(d)
		}
		return nil, nil
	},
}

// summaries analyzes functions. It also runs on the imports of the checked packages, to export
// their facts. Its result is the list of diagnostics.
var summaries = &analysis.Analyzer{
	Name:       "summaries",
	Doc:        "collect the effects of functions, for ringvet",
	FactTypes:  []analysis.Fact{new(summary)},
	ResultType: reflect.TypeFor[[]analysis.Diagnostic](),
	Run:        run,
}

// actorsPath is the package that defines turns.
const actorsPath = "github.com/ringmaster/ringmaster/actors"

// A check is the analysis of one package.
type check struct {
	*analysis.Pass

	module     string
	suppressed *suppressions
	// units are in source order.
	units []*unit
	// byFunc maps declared functions to their units. literals holds the syntax nodes of the other units.
	byFunc   map[*types.Func]*unit
	literals map[ast.Node]bool
	// flows caches what each function body does with its workflow run.
	flows map[*ast.BlockStmt]flow
	// forwarders caches whether each function body returns the results of a Forward.
	forwarders map[*ast.BlockStmt]bool
}

type finding struct {
	pos  token.Pos
	rule ruleName
}

func run(pass *analysis.Pass) (any, error) {
	if pass.Pkg.Path() == actorsPath {
		return []analysis.Diagnostic(nil), nil // it implements turns
	}
	c := &check{
		Pass: pass, byFunc: map[*types.Func]*unit{}, literals: map[ast.Node]bool{},
		flows: map[*ast.BlockStmt]flow{}, forwarders: map[*ast.BlockStmt]bool{},
	}
	if pass.Module != nil {
		c.module = pass.Module.Path
	}
	if c.module == "" && !c.importsActors() {
		return []analysis.Diagnostic(nil), nil // the standard library: see standardPackages
	}
	c.suppressed = findSuppressions(pass)
	c.findUnits()
	for _, u := range c.units {
		c.examine(u)
	}
	for _, u := range c.units {
		c.examineReplay(u)
		c.examineForwards(u)
	}
	c.propagate()
	c.exportFacts()
	return c.report(), nil
}

func (c *check) importsActors() bool {
	return slices.ContainsFunc(c.Pkg.Imports(), func(p *types.Package) bool { return p.Path() == actorsPath || p.Path() == workflowPath })
}

// report returns the violations of the package's turns and workflows in source order, one for each
// position and rule.
func (c *check) report() []analysis.Diagnostic {
	var found []analysis.Diagnostic
	reported := map[finding]bool{}
	for _, u := range c.units {
		if u.scope != nil {
			found = append(found, c.findings(u)...)
		}
	}
	found = append(found, c.suppressed.problems()...)
	slices.SortStableFunc(found, func(a, b analysis.Diagnostic) int { return cmp.Compare(a.Pos, b.Pos) })
	return slices.DeleteFunc(found, func(d analysis.Diagnostic) bool {
		at := finding{d.Pos, ruleName(d.Category)}
		again := reported[at]
		reported[at] = true
		return again || c.inTest(d.Pos)
	})
}
