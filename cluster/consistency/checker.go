package consistency

import (
	"bytes"
	"cmp"
	"fmt"
	"html"
	"os"
	"slices"
	"time"

	"github.com/anishathalye/porcupine"
	"github.com/cespare/xxhash/v2"
	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// Checker checks the histories of actors for linearizability. It must not be used by two
// goroutines at a time.
type Checker struct {
	// Timeout limits the check of one actor, which takes exponential time in the worst case;
	// default 20 s.
	Timeout time.Duration

	behaviors map[string]*actors.Behavior
	initial   map[actors.ActorID]string
	// steps caches what a method does to a state; histories repeat themselves.
	steps stepCache
	spent time.Duration
}

type stepCache map[stepKey]Step

// stepsMax limits the memory of a checker, which then starts with an empty cache.
const stepsMax = 1 << 20

type stepKey struct {
	method  *actors.Method
	key     string
	state   string
	payload string
	// cause distinguishes operations whose handlers get a sender or a timer.
	cause  *messages.Cause
	caller string
	claims *messages.CallerClaims
}

// NewChecker returns a checker for actors of the given behaviors.
func NewChecker(behaviors ...*actors.Behavior) *Checker {
	c := &Checker{
		Timeout: 20 * time.Second, behaviors: map[string]*actors.Behavior{}, initial: map[actors.ActorID]string{}, steps: stepCache{},
	}
	for _, b := range behaviors {
		c.behaviors[b.Kind()] = b
	}
	return c
}

// SetInitial sets the state that an actor has before its history begins.
func (c *Checker) SetInitial(actor actors.ActorID, state *ActorState) {
	s := state.Clone()
	s.Timers = withoutTimes(s.Timers)
	c.initial[actor] = s.encode()
}

// Spent is how long the checker has searched for orders of operations so far.
func (c *Checker) Spent() time.Duration { return c.spent }

// Verdict is the result of checking one actor's history.
type Verdict struct {
	Actor actors.ActorID
	// OK: the history is linearizable. Undecided: the check timed out.
	OK, Undecided bool
	Ops           int
	// Info is the input of Draw.
	Info  porcupine.LinearizationInfo
	model porcupine.Model
}

// Check checks the operations on one actor.
func (c *Checker) Check(ops []*Op) (Verdict, error) { return c.CheckWithin(ops, c.Timeout) }

// CheckWithin is Check with another time limit.
func (c *Checker) CheckWithin(ops []*Op, timeout time.Duration) (Verdict, error) {
	actor := ops[0].Actor
	b := c.behaviors[actor.Kind]
	if b == nil {
		return Verdict{}, fmt.Errorf("check the history of %s: the checker has no behavior of this kind", actor)
	}
	history := operations(ops)
	v := Verdict{Actor: actor, Ops: len(history), model: c.model(b, actor)}
	began := time.Now()
	result := c.search(v.model, history, timeout)
	c.spent += time.Since(began)
	v.OK, v.Undecided = result == porcupine.Ok, result == porcupine.Unknown
	if v.Undecided {
		c.steps = stepCache{} // a stuck handler may still write to the old one
	}
	if result == porcupine.Illegal {
		_, v.Info = porcupine.CheckOperationsVerbose(v.model, history, c.Timeout)
	}
	return v, nil
}

// search looks for a valid order. After a timeout, porcupine returns while its goroutine is still in a handler. That handler
// would run beside the caller's next ones, so search waits for it, up to c.Timeout.
func (c *Checker) search(model porcupine.Model, history []porcupine.Operation, timeout time.Duration) porcupine.CheckResult {
	busy := make(chan struct{}, 1)
	step := model.Step
	model.Step = func(state, input, output any) (bool, any) {
		select {
		case busy <- struct{}{}:
			defer func() { <-busy }()
			return step(state, input, output)
		default: // the search is over
			return false, state
		}
	}
	result := porcupine.CheckOperationsTimeout(model, history, timeout)
	limit := time.NewTimer(c.Timeout)
	defer limit.Stop()
	select {
	case busy <- struct{}{}:
	case <-limit.C:
	}
	return result
}

// Stuck returns the operations where the longest valid order ends: its last operation, and the
// first three to return of those that cannot follow it.
func (v Verdict) Stuck(ops []*Op) (last *Op, unexplained []*Op) {
	explained := map[*Op]bool{}
	for _, o := range v.longestOrder() {
		if op, ok := o.Input.(*Op); ok {
			explained[op], last = true, op
		}
	}
	for _, op := range ops {
		if !explained[op] && op.Outcome == Acked {
			unexplained = append(unexplained, op)
		}
	}
	slices.SortFunc(unexplained, func(a, b *Op) int { return cmp.Compare(a.Return, b.Return) })
	return last, unexplained[:min(3, len(unexplained))]
}

// longestOrder returns the longest valid order. Porcupine lists orders randomly, so ties go
// to the earlier calls: a seed must always give the same report.
func (v Verdict) longestOrder() []porcupine.Operation {
	orders := slices.Concat(v.Info.PartialLinearizationsOperations()...)
	if len(orders) == 0 {
		return nil
	}
	earlier := func(a, b porcupine.Operation) int {
		return cmp.Or(cmp.Compare(a.Call, b.Call), cmp.Compare(a.ClientId, b.ClientId))
	}
	return slices.MinFunc(orders, func(a, b []porcupine.Operation) int {
		return cmp.Or(len(b)-len(a), slices.CompareFunc(a, b, earlier))
	})
}

// Draw writes the history and its longest valid order as an HTML page.
func (v Verdict) Draw(path string) error {
	f, err := os.Create(path)
	if err != nil {
		return err
	}
	if err := porcupine.Visualize(v.model, v.Info, f); err != nil {
		_ = f.Close()
		return err
	}
	return f.Close()
}

// operations converts a history for porcupine. Refused operations did not run, and a query
// of unknown outcome has no answer to check.
func operations(ops []*Op) []porcupine.Operation {
	history := make([]porcupine.Operation, 0, len(ops))
	for _, op := range ops {
		if op.Outcome == Refused || (op.Outcome == Unknown && op.Method.Query) {
			continue
		}
		history = append(history, porcupine.Operation{ClientId: op.Client, Input: op, Output: op, Call: op.Call, Return: op.Return})
	}
	return history
}

// model derives the model of one actor from its behavior. Its states are encoded
// ActorStates.
func (c *Checker) model(b *actors.Behavior, actor actors.ActorID) porcupine.Model {
	steps := c.steps
	return porcupine.Model{
		Init: func() any { return c.initial[actor] },
		Step: func(state, input, _ any) (bool, any) {
			op := input.(*Op)
			if op.Failed {
				// The cause may be outside the handler, such as back-off after panics. A
				// failure changes nothing.
				return true, state
			}
			next := steps.step(b, actor, state.(string), op)
			return op.Matches(next), next.state
		},
		Hash:  func(state any) uint64 { return xxhash.Sum64String(state.(string)) },
		Equal: func(a, b any) bool { return a.(string) == b.(string) },
		DescribeOperation: func(input, _ any) string {
			op := input.(*Op)
			return op.request() + " -> " + op.Answer()
		},
		DescribeState: func(state any) string {
			s := decodeState(state.(string))
			// Porcupine's page inserts a state as HTML, and an operation as text.
			return html.EscapeString("{" + MessageText(b.State(), s.State) + "}" + s.bucketsText())
		},
	}
}

// Matches reports whether the operation's outcome can be that of a step.
func (op *Op) Matches(s Step) bool {
	switch {
	case op.Outcome == Unknown:
		return true
	case s.Failed:
		return false
	case op.Rejection != nil || s.Rejected != "":
		return op.Rejection.GetCode() == s.Rejected
	default:
		return bytes.Equal(op.Reply, s.Reply) || equalReplies(op.Method, op.Reply, s.Reply)
	}
}

// equalReplies compares replies that may be encoded differently.
func equalReplies(m *actors.Method, a, b []byte) bool {
	x := m.Reply.New().Interface()
	y := m.Reply.New().Interface()
	a = protocol.Canonical(m.Reply, a)
	b = protocol.Canonical(m.Reply, b)
	return proto.Unmarshal(a, x) == nil && proto.Unmarshal(b, y) == nil && proto.Equal(x, y)
}

// step runs one operation on an encoded state.
func (c stepCache) step(b *actors.Behavior, actor actors.ActorID, state string, op *Op) Step {
	key := stepKey{
		method: op.Method, key: actor.Key, state: state, payload: string(op.Payload), cause: op.Cause, caller: op.Caller, claims: op.Claims,
	}
	if s, known := c[key]; known {
		return s
	}
	if len(c) >= stepsMax {
		clear(c)
	}
	after := decodeState(state)
	s := after.Run(b, actor, op)
	s.state = state
	if s.changed {
		s.state = after.encode()
	}
	c[key] = s
	return s
}
