package scenarios

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/scenario"
	"github.com/ringmaster/ringmaster/messages"
)

// Every program with the behavior of an example can run its scenario by name, without registering it, and a chaos run
// also uses it as a workload. So the scenarios cannot live in the examples' packages. Nor can they import these: every
// program would then link the examples' protobuf types, whose names may clash with its own. They call methods with JSON.

// exampleSpec describes the scenario of one example.
type exampleSpec struct {
	name string
	// requests maps the methods that the scenario needs to a request that each must accept.
	requests map[string]string
	start    func(e *example, env scenario.Env) scenario.Run
}

// exampleSpecs is keyed by the protobuf package of a behavior's state, and its kind.
var exampleSpecs = map[string]exampleSpec{
	"bank/account":    {"bank", bankRequests, newBank},
	"checks/alarm":    {"timers", alarmRequests, newAlarms},
	"checks/relay":    {"sends", relayRequests, newRelays},
	"checks/schedule": {"cron", scheduleRequests, newSchedules},
	"lock/lock":       {"lock", lockRequests, newLocks},
	"users/user":      {"indexes", userRequests, newLookups},
}

// ExampleID returns the protobuf package of a behavior's state and its kind, such as "bank/account".
func ExampleID(b *actors.Behavior) string {
	return string(b.State().Descriptor().ParentFile().Package()) + "/" + b.Kind()
}

// ExampleName returns the name of the scenario for an example's behavior; "" for any other behavior.
func ExampleName(b *actors.Behavior) string {
	if b.Kind() == "user" && !hasUserIndexes(b) {
		return ""
	}
	return exampleSpecs[ExampleID(b)].name
}

// example is the scenario of one behavior.
type example struct {
	Contract
	// size is the number of actors that are in use at a time.
	size int
}

// Example returns the scenario of a behavior for which [ExampleName] has a name. It uses size actors at a time.
func Example(b *actors.Behavior, size int) (scenario.Scenario, error) {
	e := &example{Contract{b}, size}
	spec := exampleSpecs[ExampleID(b)]
	start := func(env scenario.Env) scenario.Run { return spec.start(e, env) }
	return scenario.Scenario{Name: spec.name, Kinds: []string{b.Kind()}, New: start}, e.Accepts(spec.requests)
}

// WithExamples returns a program's scenarios, followed by those of the examples among its behaviors. If two have
// the same name, it keeps the program's.
func WithExamples(own []scenario.Scenario, behaviors []*actors.Behavior) []scenario.Scenario {
	const size = 4
	list := slices.Clone(own)
	for _, b := range behaviors {
		if s, err := Example(b, size); err == nil && ExampleName(b) != "" && !slices.Contains(Names(own), s.Name) {
			list = append(list, s)
		}
	}
	return list
}

// ErrPending is in the error of an example's invariant if a send or timer that is still pending can make it hold.
var ErrPending = errors.New("not completed")

// exampleClients is the number of clients of an example's workload.
const exampleClients = 4

// exampleRun returns a run with one workload and one invariant.
func exampleRun(workload string, step func(scenario.Client) error, invariant string, check func(scenario.Client) error) scenario.Run {
	return scenario.Run{
		Workloads:  []scenario.Workload{{Name: workload, Clients: exampleClients, Step: step}},
		Invariants: []scenario.Invariant{{Name: invariant, Check: check}},
	}
}

// keys returns n keys for a run.
func keys(env scenario.Env, n int) (list []string) {
	for i := range n {
		list = append(list, fmt.Sprint(env.Prefix, i))
	}
	return list
}

func (e *example) call(c scenario.Client, key, method string, reply any, format string, args ...any) error {
	return e.Call(c.Context(), c, key, method, fmt.Sprintf(format, args...), reply)
}

// errorf returns a finding about an actor, whose ID starts the text.
func (e *example) errorf(key, format string, args ...any) error {
	id := actors.ActorID{Kind: e.Behavior.Kind(), Key: key}
	return scenario.Involving(fmt.Errorf("%s %w", id, fmt.Errorf(format, args...)), id)
}

// Contract calls the methods of a behavior with JSON, without its Go types.
type Contract struct{ Behavior *actors.Behavior }

// Accepts checks that the behavior has some methods, and that each accepts a request. Another program may have a
// different behavior under the same names.
func (c Contract) Accepts(requests map[string]string) error {
	for _, name := range slices.Sorted(maps.Keys(requests)) {
		if _, _, err := c.encode(name, requests[name]); err != nil {
			return err
		}
	}
	return nil
}

func (c Contract) encode(method, request string) (*actors.Method, []byte, error) {
	m, ok := c.Behavior.Method(method)
	if !ok {
		return nil, nil, fmt.Errorf("the behavior %q has no method %s, which this workload needs", c.Behavior.Kind(), method)
	}
	payload, err := m.DecodeJSON([]byte(request))
	if err != nil {
		return nil, nil, fmt.Errorf("the behavior %q does not fit this workload: %w", c.Behavior.Kind(), err)
	}
	return m, payload, nil
}

// Call calls a method of an actor, and decodes the reply unless that is nil.
func (c Contract) Call(ctx context.Context, client actors.Client, key, method, request string, reply any) error {
	m, payload, err := c.encode(method, request)
	if err != nil {
		return err
	}
	id := actors.ActorID{Kind: c.Behavior.Kind(), Key: key}
	encoded, err := client.Invoke(ctx, actors.Invocation{Actor: id, Method: method, Payload: payload, Query: m.Query})
	if err != nil || reply == nil {
		return err
	}
	return decodeReply(m, key, encoded, reply)
}

// callTogether runs a query on several actors as of one moment, and decodes the replies.
func callTogether[Rep any](c scenario.Client, contract Contract, keys []string, method, request string) ([]Rep, error) {
	m, payload, err := contract.encode(method, request)
	if err != nil {
		return nil, err
	}
	read := &actors.Together{}
	for _, key := range keys {
		read.Queries = append(read.Queries, &messages.ActorQuery{Kind: m.Kind, Key: key, Method: method, Payload: payload})
	}
	if _, err := c.Invoke(c.Context(), actors.Invocation{Method: actors.TogetherMethod, Query: true, Together: read}); err != nil {
		return nil, err
	}
	replies := make([]Rep, len(keys))
	for i, r := range read.Replies {
		if err := cmp.Or(actors.FromReply(r), decodeReply(m, keys[i], r.GetPayload(), &replies[i])); err != nil {
			return nil, err
		}
	}
	return replies, nil
}

func decodeReply(m *actors.Method, key string, encoded []byte, reply any) error {
	if text, err := m.EncodeJSON(encoded); err != nil || json.Unmarshal(text, reply) != nil {
		return fmt.Errorf("%s/%s returned an invalid reply to %s: %x", m.Kind, key, m.Name, encoded)
	}
	return nil
}

// jsonInt64 is a 64-bit number in protobuf's JSON, which encodes it as a string.
type jsonInt64 int64

// UnmarshalJSON implements json.Unmarshaler.
func (n *jsonInt64) UnmarshalJSON(text []byte) error {
	v, err := strconv.ParseInt(strings.Trim(string(text), `"`), 10, 64)
	*n = jsonInt64(v)
	return err
}

// effect is what a client knows about the effect of a command.
type effect int

const (
	mayHaveRun effect = iota
	hasRun
	hasNoEffect
)

func effectOf(err error) effect {
	switch actors.CodeOf(err) {
	case actors.CodeOK:
		return hasRun
	case actors.CodeOutcomeUnknown, actors.CodeSessionExpired, actors.CodeUnspecified:
		return mayHaveRun
	default:
		return hasNoEffect
	}
}

// ignoreRejection returns nil for a rejection, and any other error as it is.
func ignoreRejection(err error) error {
	if actors.CodeOf(err) == actors.CodeRejected {
		return nil
	}
	return err
}
