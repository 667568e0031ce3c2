package bench

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strconv"

	"google.golang.org/protobuf/encoding/protowire"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cmd/internal/exit"
)

// Workload defines the commands that bench sends and how it verifies their effects. It uses
// only the descriptors of the behaviors.
type Workload struct {
	// Name is "counter", "register" or KIND.METHOD.
	Name string

	kind, command, query string
	read                 *actors.Method
	valueBytes           int
	// reads is set if command is a query.
	reads bool
	// exclusive is set if each key must have only one client.
	exclusive bool
	// payload returns the request of a key's n-th command.
	payload func(n int64) []byte
	// check compares the JSON reply of the query with the outcomes of the key's commands;
	// nil: no check.
	check func(reply []byte, key *keyState) (lost, duplicated int64, err error)
}

// NewWorkload returns the workload "counter" or "register". b is this program's behavior of that
// kind, or nil.
func NewWorkload(name string, b *actors.Behavior, valueBytes int) (*Workload, error) {
	switch name {
	case "counter":
		return counterWorkload(b)
	case "register":
		return registerWorkload(b, valueBytes)
	}
	return nil, exit.Errorf(exit.Usage, "--workload %q: use counter, register, transfer or workflow", name)
}

// FixedWorkload returns a workload that sends the same request to every actor. It cannot be
// verified.
func FixedWorkload(kind string, m *actors.Method, payload []byte) *Workload {
	return &Workload{Name: kind + "." + m.Name, kind: kind, command: m.Name, reads: m.Query, payload: func(int64) []byte { return payload }}
}

// methods returns a command and a query that a workload needs.
func methods(b *actors.Behavior, kind, command, query string) (*Workload, *actors.Method, error) {
	if b == nil {
		return nil, nil, exit.Errorf(exit.Usage, "--workload %s: this program does not include the behavior of examples/%s", kind, kind)
	}
	write, ok := b.Method(command)
	read, found := b.Method(query)
	if !ok || !found {
		return nil, nil, exit.Errorf(exit.Usage, "--workload %s: the behavior lacks the method %s or %s", kind, command, query)
	}
	return &Workload{Name: kind, kind: kind, command: command, query: query, read: read}, write, nil
}

func counterWorkload(b *actors.Behavior) (*Workload, error) {
	w, add, err := methods(b, "counter", "Add", "Get")
	if err != nil {
		return nil, err
	}
	one, err := add.DecodeJSON([]byte(`{"delta":1}`))
	if err != nil {
		return nil, exit.Errorf(exit.Usage, "--workload counter: %w", err)
	}
	w.payload = func(int64) []byte { return one }
	w.check = checkCounter
	return w, nil
}

// checkCounter expects that each command added 1.
func checkCounter(reply []byte, key *keyState) (lost, duplicated int64, err error) {
	var got struct {
		Value int64 `json:"value,string"`
	}
	if err := json.Unmarshal(reply, &got); err != nil {
		return 0, 0, err
	}
	return max(key.acked-got.Value, 0), max(got.Value-key.acked-key.unknown, 0), nil
}

// ValueBytesMin leaves space for the number that makes a value unique.
const ValueBytesMin = 20

func registerWorkload(b *actors.Behavior, valueBytes int) (*Workload, error) {
	w, write, err := methods(b, "register", "Write", "Read")
	if err != nil {
		return nil, err
	}
	field := write.Request.Descriptor().Fields().ByName("value")
	if field == nil {
		return nil, exit.Errorf(exit.Usage, "--workload register: the request of Write has no field \"value\"")
	}
	w.exclusive, w.valueBytes = true, valueBytes
	head := protowire.AppendVarint(protowire.AppendTag(nil, field.Number(), protowire.BytesType), uint64(valueBytes))
	w.payload = func(n int64) []byte {
		payload := append(make([]byte, 0, len(head)+valueBytes), head...)
		return appendValue(payload, n, valueBytes)
	}
	w.check = func(reply []byte, key *keyState) (int64, int64, error) { return checkRegister(reply, key, valueBytes) }
	return w, nil
}

// appendValue appends the n-th value of a key: its number, padded with letters. The letters differ
// from those of the previous value, or the log would store only the changed number.
func appendValue(buf []byte, n int64, size int) []byte {
	end := len(buf) + size
	buf = strconv.AppendInt(buf, n, 10)
	for from := int(n % int64(len(letters))); len(buf) < end; from = 0 {
		buf = append(buf, letters[from:min(len(letters), from+end-len(buf))]...)
	}
	return buf
}

const letters = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"

// checkRegister expects that the version counts the writes, and that the value is from the
// last acknowledged write or from one with an unknown outcome.
func checkRegister(reply []byte, key *keyState, valueBytes int) (lost, duplicated int64, err error) {
	var got struct {
		Value   string `json:"value"`
		Version int64  `json:"version,string"`
	}
	if err := json.Unmarshal(reply, &got); err != nil {
		return 0, 0, err
	}
	lost, duplicated = max(key.acked-got.Version, 0), max(got.Version-key.acked-key.unknown, 0)
	possible := func(n int64) bool { return got.Value == string(appendValue(nil, n, valueBytes)) }
	never := key.last == 0 && got.Value == ""
	if lost == 0 && !never && !(key.last > 0 && possible(key.last)) && !slices.ContainsFunc(key.open, possible) {
		lost = 1 // the number of writes is right, but the value is wrong
	}
	return lost, duplicated, nil
}

// verify reads back one key.
func (w *Workload) verify(ctx context.Context, client actors.Client, key *keyState) (lost, duplicated int64, err error) {
	payload, err := client.Invoke(ctx, actors.Invocation{Actor: actors.ActorID{Kind: w.kind, Key: key.name}, Method: w.query, Query: true})
	if err != nil {
		return 0, 0, err
	}
	reply, err := w.read.EncodeJSON(payload)
	if err != nil {
		return 0, 0, err
	}
	lost, duplicated, err = w.check(reply, key)
	if err != nil {
		return 0, 0, fmt.Errorf("%s/%s: %w", w.kind, key.name, err)
	}
	return lost, duplicated, nil
}
