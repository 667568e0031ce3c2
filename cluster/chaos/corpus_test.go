package chaos

import (
	"errors"
	"math"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"google.golang.org/protobuf/encoding/prototext"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/consistency"
	"github.com/ringmaster/ringmaster/examples/register/registerpb"
	"github.com/ringmaster/ringmaster/messages"
)

// testdata/histories has histories with a known verdict. A line "== KIND yes: description"
// (or "no") starts one, then come the events that clients saw. "A Add delta:1" is client
// A's call. "A -> value:1" is its reply; it may also end with "unknown", "refused",
// "failed" or "rejected CODE". Messages are in protobuf's text format.

// The checker and the verifier of chaos runs, which derives outcomes from errors, give the
// right verdict on every history.
func TestCorpus(t *testing.T) {
	files, err := filepath.Glob("testdata/histories/*.txt")
	if err != nil {
		t.Fatal(err)
	}
	kinds := append(behaviors(), cell(), queue())
	sound, count := 0, 0
	for _, file := range files {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		for _, part := range strings.Split("\n"+string(text), "\n== ")[1:] {
			head, lines, _ := strings.Cut(part, "\n")
			title, name, _ := strings.Cut(head, ": ")
			kind, want, _ := strings.Cut(title, " ")
			count++
			if want == "yes" {
				sound++
			}
			t.Run(filepath.Base(file)+"/"+name, func(t *testing.T) {
				if want != "yes" && want != "no" {
					t.Fatalf("%q says neither yes nor no", head)
				}
				ops := historyOf(t, behaviorOf(t, kinds, kind), lines)
				verdict, err := consistency.NewChecker(kinds...).Check(ops)
				if err != nil || verdict.Undecided || verdict.OK != (want == "yes") {
					t.Errorf("the checker says linearizable %v, undecided %v, %v; want %s", verdict.OK, verdict.Undecided, err, want)
				}
				j := newVerifier(kinds, func(string, string) {})
				j.queue <- &subject{id: ops[0].Actor, ops: ops}
				j.end()
				if len(j.undecided) > 0 || len(j.violations) == 0 != (want == "yes") {
					t.Errorf("the verifier found %q, %q; want %s", j.violations, j.undecided, want)
				}
			})
		}
	}
	if count < 30 || sound < 10 || count-sound < 10 {
		t.Errorf("the corpus has %d histories, and %d are linearizable: too few to say much", count, sound)
	}
}

func behaviorOf(t *testing.T, all []*actors.Behavior, kind string) *actors.Behavior {
	t.Helper()
	for _, b := range all {
		if b.Kind() == kind {
			return b
		}
	}
	t.Fatalf("there is no kind %q", kind)
	return nil
}

// historyOf parses a history.
func historyOf(t *testing.T, b *actors.Behavior, lines string) []*consistency.Op {
	t.Helper()
	var ops []*consistency.Op
	open := map[string]*consistency.Op{}
	now := int64(0)
	for line := range strings.Lines(lines) {
		line = strings.TrimSpace(line)
		if line == "" || line[0] == '#' {
			continue
		}
		now++
		client, what, _ := strings.Cut(line, " ")
		if ended, told := strings.CutPrefix(what+" ", "-> "); told {
			op := open[client]
			if op == nil {
				t.Fatalf("%q ends what did not begin", line)
			}
			delete(open, client)
			reply, err := endOf(t, op.Method, strings.TrimSpace(ended))
			settle(op, reply, err)
			if op.Outcome != consistency.Unknown {
				op.Return = now
			}
			continue
		}
		if open[client] != nil {
			t.Fatalf("%q begins before the call before it has ended", line)
		}
		name, request, _ := strings.Cut(what, " ")
		m, known := b.Method(name)
		if !known {
			t.Fatalf("%s has no method %q", b.Kind(), name)
		}
		op := &consistency.Op{
			Client: len(ops), Actor: actors.ActorID{Kind: b.Kind(), Key: "x"}, Method: m, Payload: encoded(t, m.Request, request),
			Call: now, Return: math.MaxInt64,
		}
		ops = append(ops, op)
		open[client] = op
	}
	return ops
}

// endOf parses the result of a call.
func endOf(t *testing.T, m *actors.Method, text string) ([]byte, error) {
	t.Helper()
	word, code, _ := strings.Cut(text, " ")
	switch word {
	case "unknown":
		return nil, &actors.Error{Code: messages.Code_CODE_OUTCOME_UNKNOWN}
	case "refused":
		return nil, &actors.Error{Code: messages.Code_CODE_UNAVAILABLE}
	case "failed":
		return nil, &actors.Error{Code: messages.Code_CODE_FAILED}
	case "rejected":
		return nil, &actors.Error{Code: messages.Code_CODE_REJECTED, Rejection: &messages.Rejection{Code: code}}
	}
	return encoded(t, m.Reply, text), nil
}

func encoded(t *testing.T, as protoreflect.MessageType, text string) []byte {
	t.Helper()
	m := as.New().Interface()
	err := prototext.Unmarshal([]byte(text), m)
	data, encoding := proto.Marshal(m)
	if err := errors.Join(err, encoding); err != nil {
		t.Fatalf("%q is no %s: %v", text, as.Descriptor().FullName(), err)
	}
	return data
}

// cell is a register whose writes return nothing.
func cell() *actors.Behavior {
	write := actors.NewCommand[*registerpb.WriteRequest, *registerpb.WriteReply]("cell", "Write")
	read := actors.NewQuery[*registerpb.ReadRequest, *registerpb.ReadReply]("cell", "Read")
	return actors.Define("cell",
		actors.On(write, func(tx *actors.Tx[*registerpb.Register], m *registerpb.WriteRequest) (*registerpb.WriteReply, error) {
			tx.State.Value = m.GetValue()
			return &registerpb.WriteReply{}, nil
		}),
		actors.Read(read, func(v actors.View[*registerpb.Register], _ *registerpb.ReadRequest) (*registerpb.ReadReply, error) {
			return &registerpb.ReadReply{Value: v.State.GetValue()}, nil
		}))
}

// queue is first in, first out. Its state has its elements, each followed by a comma.
func queue() *actors.Behavior {
	put := actors.NewCommand[*registerpb.WriteRequest, *registerpb.WriteReply]("queue", "Put")
	take := actors.NewCommand[*registerpb.ReadRequest, *registerpb.ReadReply]("queue", "Take")
	return actors.Define("queue",
		actors.On(put, func(tx *actors.Tx[*registerpb.Register], m *registerpb.WriteRequest) (*registerpb.WriteReply, error) {
			tx.State.Value += m.GetValue() + ","
			return &registerpb.WriteReply{}, nil
		}),
		actors.On(take, func(tx *actors.Tx[*registerpb.Register], _ *registerpb.ReadRequest) (*registerpb.ReadReply, error) {
			first, rest, _ := strings.Cut(tx.State.GetValue(), ",")
			tx.State.Value = rest
			return &registerpb.ReadReply{Value: first}, nil
		}))
}
