package analyzer

import (
	"cmp"
	"go/types"
	"maps"
	"slices"

	"golang.org/x/tools/go/analysis"
)

// A summary is what callers need to know about a function. Other packages of the module get it as
// a fact.
type summary struct {
	// Module is the module of the function's package.
	Module string
	// Violations has at most one violation of each rule, from the function or its callees. It is
	// empty for turns and workflows, whose violations are reported in their bodies.
	Violations []violation
	// Changes lists the parameters through which it changes data, by index.
	Changes []change
	// Effect names an order-dependent effect that it has, such as Command.Send.
	Effect string
	// Flow is what the function does with a workflow's run.
	Flow flow
	// Forwards is set if it may return the results of a Forward.
	Forwards bool
}

// matters reports whether callers need to know the summary.
func (s *summary) matters() bool {
	return len(s.Violations) > 0 || len(s.Changes) > 0 || s.Effect != "" || s.Flow.matters() || s.Forwards
}

// A change is a write through a parameter.
type change struct {
	// Index is the index of the parameter; -1 is the receiver.
	Index int
	// Where is the position of the write, for messages.
	Where string
}

// AFact implements analysis.Fact.
func (*summary) AFact() {}

// propagate adds the summaries of callees to their callers until nothing changes. Only then are
// the effects of loops known.
func (c *check) propagate() {
	for again := true; again; {
		again = false
		for _, u := range c.units {
			again = c.inherit(u) || again
		}
	}
	for _, u := range c.units {
		for _, l := range u.loops {
			c.checkLoop(u, l)
		}
	}
}

// summaryOf returns the current summary of a function, or nil.
func (c *check) summaryOf(fn *types.Func) *summary {
	if u := c.byFunc[fn]; u != nil {
		return c.summaryOfUnit(u)
	}
	fact := new(summary)
	if fn.Pkg() == c.Pkg || !c.follows(fn) || !c.ImportObjectFact(fn, fact) || fact.Module != c.module {
		return nil
	}
	return fact
}

func (c *check) summaryOfUnit(u *unit) *summary {
	sum := &summary{Module: c.module, Effect: u.effect, Flow: c.flowOf(u), Forwards: c.returnsForward(u, u.body)}
	for _, i := range slices.Sorted(maps.Keys(u.changes)) {
		sum.Changes = append(sum.Changes, change{i, u.changes[i]})
	}
	if u.scope != nil {
		return sum
	}
	added := map[ruleName]bool{}
	for _, s := range u.own {
		if !added[s.rule] {
			added[s.rule] = true
			sum.Violations = append(sum.Violations, violation{Rule: s.rule, What: s.what, At: c.where(s.from)})
		}
	}
	for r, v := range u.reach {
		if !added[r] {
			sum.Violations = append(sum.Violations, v)
		}
	}
	slices.SortFunc(sum.Violations, func(a, b violation) int { return cmp.Compare(a.Rule, b.Rule) })
	return sum
}

// inherit adds the summaries of a unit's callees to the unit, and reports whether it changed.
func (c *check) inherit(u *unit) bool {
	before := len(u.reach) + len(u.changes) + len(u.own)
	effect := u.effect
	for _, x := range u.uses {
		sum := c.summaryOf(x.fn)
		if sum == nil {
			continue
		}
		u.effect = cmp.Or(u.effect, sum.Effect)
		for _, v := range sum.Violations {
			if _, known := u.reach[v.Rule]; !known && c.reaches(u, x, v) {
				v.Via = append([]string{shownCallee(c.Pkg, x.fn)}, v.Via...)
				u.reach[v.Rule] = v
			}
		}
	}
	for _, p := range u.passes {
		sum := c.summaryOf(p.fn)
		if sum == nil {
			continue
		}
		for _, x := range sum.Changes {
			if at, ok := p.args[x.Index]; ok {
				c.change(u, p.span, at, " through "+shownCallee(c.Pkg, p.fn)+" ("+x.Where+")")
			}
		}
	}
	return before != len(u.reach)+len(u.changes)+len(u.own) || effect != u.effect
}

// reaches reports whether a callee's violation counts for its caller.
func (c *check) reaches(u *unit, x use, v violation) bool {
	if !u.obeys(v.Rule) || (v.Rule == unsorted && c.orderIsIgnored(u, callAt(u.body, x.from))) {
		return false
	}
	return !c.suppressed.at(x.from)
}

// shownCallee names a callee for messages, with its package if that is not the caller's.
func shownCallee(from *types.Package, fn *types.Func) string {
	if fn.Pkg() == from {
		return localName(fn)
	}
	return shownName(fn)
}

// checkLoop records a violation if a loop over a map has an order-dependent effect.
func (c *check) checkLoop(u *unit, l *loop) {
	what := l.effect
	for _, fn := range l.uses {
		if what != "" {
			break
		}
		if isOrdered(fn) {
			what = "that calls " + effectName(fn)
		} else if sum := c.summaryOf(fn); sum != nil && sum.Effect != "" {
			what = "that calls " + shownCallee(c.Pkg, fn) + ", and so " + sum.Effect
		}
	}
	if what != "" {
		c.add(u, l.span, order, "a loop over a map "+what)
	}
}

// findings returns the diagnostics of a turn or workflow. Violations of callees get the position of
// the call.
func (c *check) findings(u *unit) []analysis.Diagnostic {
	var found []analysis.Diagnostic
	for _, s := range u.own {
		d := violation{Rule: s.rule, What: s.what}.diagnostic(u.scope, s.span)
		if u.scope == inWorkflows {
			d.SuggestedFixes = c.fixes(u, s)
		}
		found = append(found, d)
	}
	for _, x := range u.uses {
		sum := c.summaryOf(x.fn)
		if sum == nil {
			continue
		}
		for _, v := range sum.Violations {
			if c.reaches(u, x, v) {
				v.Via = append([]string{shownCallee(c.Pkg, x.fn)}, v.Via...)
				found = append(found, v.diagnostic(u.scope, x.span))
			}
		}
	}
	return found
}

// exportFacts exports the summaries of this package's functions to its importers.
func (c *check) exportFacts() {
	for _, u := range c.units {
		if u.fn == nil || c.inTest(u.node.Pos()) {
			continue
		}
		if sum := c.summaryOfUnit(u); sum.matters() {
			c.ExportObjectFact(u.fn, sum)
		}
	}
}
