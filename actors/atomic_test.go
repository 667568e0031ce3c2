package actors_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/internal/library"
	"github.com/ringmaster/ringmaster/messages"
)

// In each case, the actor "self" makes atomic sends to the listed keys.
func TestLimitsOfATransaction(t *testing.T) {
	type text = *wrapperspb.StringValue
	const sendBytes = 3
	forward := actors.NewCommand[text, text]("link", "Forward")
	b := actors.Define("link", actors.On(forward, func(tx *actors.Tx[text], keys text) (text, error) {
		for key := range strings.FieldsSeq(keys.GetValue()) {
			forward.Send(tx, key, wrapperspb.String("x"), actors.Atomic())
		}
		return nil, nil
	}))
	after := func(locked, restBytes int) *messages.AtomicSend {
		return &messages.AtomicSend{
			Locked: slices.Repeat([]*messages.ActorName{{Kind: "link", Key: "locked"}}, locked),
			Rest:   []*messages.Send{{Kind: "link", Key: "rest", FromKind: "link", FromKey: "locked", Payload: make([]byte, restBytes)}},
		}
	}
	const all = "[link/self>a link/self>b link/locked>rest]"
	for _, c := range []struct {
		cause      *messages.AtomicSend
		keys, want string
	}{
		{nil, "a", "[link/self>a]"},
		{after(1, 0), "", "[link/locked>rest]"},
		{nil, "a self", "names link/self twice"},
		{nil, "a b a", "names link/a twice"},
		{after(1, 0), "locked", "names link/locked twice"},
		{after(1, 0), "rest", "names link/rest twice"},
		{after(actors.TransactionActorsMax-4, 0), "a b", all},
		{after(actors.TransactionActorsMax-3, 0), "a b", "more than 16 actors"},
		{after(1, actors.TransactionBytesMax-2*sendBytes), "a b", all},
		{after(1, actors.TransactionBytesMax-2*sendBytes+1), "a b", "have 262145 bytes, the limit is 262144"},
	} {
		a, err := b.Activate(actors.ActorID{Kind: "link", Key: "self"}, actors.Stored{}, nil)
		if err != nil {
			t.Fatal(err)
		}
		in := actors.Input{Atomic: c.cause}
		in.Method, _ = b.Method(forward.Name())
		in.Payload, _ = proto.Marshal(wrapperspb.String(c.keys))
		done, err := a.Command(in)
		var sends []string
		for _, s := range done.Atomic {
			sends = append(sends, s.GetFromKind()+"/"+s.GetFromKey()+">"+s.GetKey())
		}
		if got := fmt.Sprint(sends, err); !strings.Contains(got, c.want) || (err != nil && actors.CodeOf(err) != actors.CodeInvalid) {
			t.Errorf("sends to %q: got %s, want %s", c.keys, got, c.want)
		}
	}
}

func TestWhichSendsMayBeAtomic(t *testing.T) {
	type text = *wrapperspb.StringValue
	run := actors.NewCommand[text, text]("link", "Run")
	peek := actors.NewQuery[text, text]("link", "Peek")
	plain := func(tx *actors.Tx[text]) { run.Send(tx, "b", nil, actors.Atomic()) }
	query := func(tx *actors.Tx[text]) { peek.Send(tx, "b", nil, actors.Atomic(), actors.ReplyTo(run)) }
	compensated := func(tx *actors.Tx[text]) { run.Send(tx, "b", nil, actors.Atomic(), actors.IfRejected(run, nil)) }
	stored := actors.Stored{Timers: []*messages.TimerChange{{Name: "t", Timer: &messages.Timer{Method: "Run", Due: 1}}}}
	timer := actors.Input{Fired: &messages.Fired{Name: "t", Due: 1}}
	task := actors.Input{Task: &actors.TaskInfo{}}
	for i, c := range []struct {
		send  func(*actors.Tx[text])
		in    actors.Input
		level uint32
		want  string
	}{
		{query, actors.Input{}, 5, "link.Peek: Atomic is for commands"},
		{compensated, actors.Input{}, 5, "link.Run: an atomic send has no IfRejected"},
		{plain, actors.Input{}, 3, "transactions (actors.Atomic)"},
		{plain, actors.Input{}, 4, "1 <nil>"},
		{plain, actors.Input{Atomic: &messages.AtomicSend{}}, 3, "1 <nil>"}, // the sender's node has a newer table
		{plain, timer, 4, "transactions of timers"},
		{plain, timer, 5, "1 <nil>"},
		{plain, task, 4, "transactions of timers"},
		{plain, task, 5, "1 <nil>"},
	} {
		b := actors.Define("link",
			actors.Read(peek, func(actors.View[text], text) (text, error) { return nil, nil }),
			actors.On(run, func(tx *actors.Tx[text], _ text) (text, error) {
				c.send(tx)
				return nil, nil
			}))
		a, err := b.Activate(actors.ActorID{Kind: "link", Key: "a"}, stored, nil)
		if err != nil {
			t.Fatal(err)
		}
		a.SetHost(&library.Host{Level: func() uint32 { return c.level }})
		c.in.Method, _ = b.Method(run.Name())
		done, err := a.Command(c.in)
		if got := fmt.Sprint(len(done.Atomic), err); !strings.Contains(got, c.want) {
			t.Errorf("case %d: got %s, want %s", i, got, c.want)
		}
	}
}
