package journal

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/internal/files"
)

// This file records the requests of a simulation, so that another run can repeat some of
// them.

// ScriptStep is a request of a client, or a jump of all clocks.
type ScriptStep struct {
	At     time.Duration `json:"at_ns"`
	Client int           `json:"client"`
	// Number is the position among the requests of a client with its own code, from 1. It is 0
	// for a generated request.
	Number  int    `json:"number,omitempty"`
	Kind    string `json:"kind,omitempty"`
	Key     string `json:"key,omitempty"`
	Method  string `json:"method,omitempty"`
	Payload []byte `json:"payload,omitempty"`
	// Caller is that of a generated request.
	Caller actors.Caller `json:"caller,omitzero"`
	// A generated member leaves after Stay, or else Vanishes. Without Stay, the client draws both.
	Stay     time.Duration `json:"stay_ns,omitempty"`
	Vanishes bool          `json:"vanishes,omitempty"`
	// Jump is how far the clocks advance, if the step is not a request.
	Jump time.Duration `json:"jump_ns,omitempty"`
}

// Actor is the receiver of the request.
func (s ScriptStep) Actor() actors.ActorID { return actors.ActorID{Kind: s.Kind, Key: s.Key} }

// ReadScript reads steps from a JSON file. They must fit the behaviors.
func ReadScript(path string, behaviors []*actors.Behavior) ([]ScriptStep, error) {
	text, err := files.ReadText(path)
	if err != nil {
		return nil, fmt.Errorf("read the requests: %w", err)
	}
	var steps []ScriptStep
	if err := json.Unmarshal(text, &steps); err != nil || steps == nil {
		where := ""
		if syntax, ok := errors.AsType[*json.SyntaxError](err); ok {
			where = fmt.Sprintf(": line %d: %v", bytes.Count(text[:max(syntax.Offset-1, 0)], []byte("\n"))+1, syntax)
		}
		return nil, fmt.Errorf("%s is not the requests.json of a failure report%s", path, where)
	}
	for _, s := range steps {
		if s.Jump <= 0 && s.Number == 0 && !slices.ContainsFunc(behaviors, func(b *actors.Behavior) bool {
			m, ok := b.Method(s.Method)
			return ok && m.Kind == s.Kind && (!m.Internal || m == b.JoinMethod())
		}) {
			return nil, fmt.Errorf("%s calls %q, which this run does not have", path, s.Kind+"."+s.Method)
		}
	}
	return steps, nil
}

// ReduceScript omits steps as long as fails reports true for the rest: first all steps of an actor,
// then single ones.
func ReduceScript(steps []ScriptStep, fails func([]ScriptStep) bool) {
	var ids []actors.ActorID
	for _, s := range steps {
		if !slices.Contains(ids, s.Actor()) {
			ids = append(ids, s.Actor())
		}
	}
	of := func(ids []actors.ActorID) []ScriptStep {
		return slices.DeleteFunc(slices.Clone(steps), func(s ScriptStep) bool { return !slices.Contains(ids, s.Actor()) })
	}
	steps = of(omit(ids, func(ids []actors.ActorID) bool { return fails(of(ids)) }))
	for before := len(steps) + 1; len(steps) < before; {
		before = len(steps)
		steps = omit(steps, fails)
	}
}

// omit omits halves of a list, then quarters, and so on. It starts at the end, because later
// steps depend on earlier ones. It keeps at least one element.
func omit[T any](list []T, fails func([]T) bool) []T {
	for size := len(list); size > 1; {
		size = (min(size, len(list)) + 1) / 2
		for end := len(list); end > 0; end -= size {
			if rest := slices.Concat(list[:max(0, end-size)], list[end:]); len(rest) > 0 && fails(rest) {
				list = rest
			}
		}
	}
	return list
}
