package analyzer

import (
	"fmt"
	"strings"

	"golang.org/x/tools/go/analysis"
)

// ruleName identifies a rule. Rules that share a section differ after a slash.
type ruleName string

// section returns the category of a finding, which is also its section in the page.
func (n ruleName) section() string {
	section, _, _ := strings.Cut(string(n), "/")
	return section
}

const (
	goroutines      ruleName = "goroutines"
	waiting         ruleName = "waiting"
	shared          ruleName = "shared-variables"
	networkAndFiles ruleName = "network-and-files"
	printing        ruleName = "network-and-files/output"
	process         ruleName = "network-and-files/process"
	clock           ruleName = "clock"
	timers          ruleName = "timers"
	randomness      ruleName = "randomness"
	calls           ruleName = "calls"
	taskContext     ruleName = "task-context"
	keeping         ruleName = "keeping-the-tx"
	order           ruleName = "map-order"
	encodedOrder    ruleName = "map-order/encoding"
	queries         ruleName = "queries"
	wrappedState    ruleName = "queries/around"
	forwarding      ruleName = "forward"
	badSuppression  ruleName = "excuses"
)

// suppressionsSection is the section for the category "excuses", whose name is released in the
// JSON output.
const suppressionsSection = "suppressions"

// page documents the rules; pageURL is its address, below sourceURL.
const (
	sourceURL = "https://github.com/ringmaster/ringmaster/blob/main/"
	page      = "docs/guides/turn-rules.md"
	pageURL   = sourceURL + page
)

// A scope is a kind of code that has rules.
type scope struct {
	// noun names it in messages.
	noun  string
	rules map[ruleName]rule
}

// inTurns is the scope of handlers.
var inTurns = &scope{"a turn", turnRules}

// A rule explains why something is forbidden, and what to do instead.
type rule struct{ why, instead string }

// turnRules holds the rules of turns.
var turnRules = map[ruleName]rule{
	goroutines: {
		"it outlives the turn, and the engine cannot see when it ends or fails",
		"start a task: Task.Go here, and actors.Do for its function",
	},
	waiting: {
		"waiting blocks the actor, and the turn is aborted after its time limit",
		"send a command, set a timer, or start a task with Task.Go",
	},
	shared: {
		"the change is not replicated, is not undone when the turn fails, and races with the turns of other actors",
		"keep it in tx.State or in a bucket; for a cache, use actors.NewDerived",
	},
	networkAndFiles: {
		"it blocks the actor, is not undone if the turn fails, and is repeated if the turn runs again",
		"do it in a task (Task.Go and actors.Do), or before the behavior is defined",
	},
	printing: {
		"the output names neither the actor nor the trace, and repeats whenever a check runs the turn again",
		"log with tx.Logger() or v.Logger()",
	},
	process: {
		"it concerns the process, which differs from node to node",
		"do it in a task (Task.Go and actors.Do), or before the behavior is defined",
	},
	clock: {
		"the node's clock differs from run to run, so a simulation cannot repeat the turn",
		"use the Now of the Tx or View",
	},
	timers: {
		"it is lost when the node stops, and fires outside of a turn",
		"set a durable timer with Command.Schedule",
	},
	randomness: {
		"the numbers differ from run to run, so a simulation cannot repeat the turn",
		"use tx.Rand(); create secrets in a task, or take them from the request",
	},
	calls: {
		"two actors that call each other in their turns deadlock",
		"send the request with Command.Send or Query.Send, and get the answer with actors.ReplyTo; " +
			"to answer with another actor's reply, return Command.Forward",
	},
	taskContext: {
		"only the function of a task has a task's context",
		"use tx.Task() and tx.Failure() in the commands that take its reports and results",
	},
	keeping: {
		"it ends with the turn, and its methods panic after that",
		"keep the values taken from it, not the Tx, View or Turn itself",
	},
	order: {
		"the order of a map changes from run to run, and the effects are in that order",
		"range over slices.Sorted(maps.Keys(m))",
	},
	encodedOrder: {
		"the order of a map changes from run to run, and so do the bytes",
		"use encoding/json/v2 with json.Deterministic(true)",
	},
	queries: {
		"a query only reads: it fails when it has changed the state",
		"work on proto.Clone of it, or make it a command with actors.On",
	},
	wrappedState: {
		"a function of actors.Around also wraps queries, which fail when they have changed the state",
		"work on proto.Clone of it, or change it in a command's handler",
	},
	forwarding: {
		"the receiver runs later, so the result is an empty placeholder, and the turn fails if it returns another reply",
		"return the call directly; to answer with a reply of your own, use Command.Send with actors.Atomic",
	},
}

// message says what was found, why it is wrong, what to write instead, and where to
// read more.
func (s *scope) message(name ruleName, what string) string {
	r := s.rules[name]
	return fmt.Sprintf("%s: %s; %s (%s#%s)", what, r.why, r.instead, page, name.section())
}

// A violation is a breach of a rule, if its function runs in a scope with that rule.
type violation struct {
	Rule ruleName
	// What names the construct, such as "time.Now" or "a go statement".
	What string
	// At is the file and line, for diagnostics at a caller.
	At string
	// Via is the call chain, starting with the outermost call.
	Via []string
}

// sentence describes the finding and the call chain to it.
func (v violation) sentence(in *scope) string {
	if len(v.Via) == 0 {
		return v.What + " in " + in.noun
	}
	return fmt.Sprintf("%s in %s, by %s (%s)", v.What, in.noun, strings.Join(v.Via, " -> "), v.At)
}

func (v violation) diagnostic(in *scope, s span) analysis.Diagnostic {
	return analysis.Diagnostic{
		Pos: s.from, End: s.to,
		Category: v.Rule.section(),
		Message:  in.message(v.Rule, v.sentence(in)),
		URL:      pageURL + "#" + v.Rule.section(),
	}
}
