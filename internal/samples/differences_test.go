package samples

import (
	"slices"
	"testing"

	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/internal/feature"
	"github.com/ringmaster/ringmaster/messages"
)

type text = *wrapperspb.StringValue

var (
	book    = actors.NewCommand[text, text]("desk", "Book")
	reserve = actors.NewInternalCommand[text, text]("show", "Reserve")
)

type handler = func(*actors.Tx[text], text) (text, error)

func programOf(handle handler) *Program {
	return NewProgram([]*actors.Behavior{
		actors.Define("desk", actors.On(book, handle)),
		actors.Define("show", actors.On(reserve, func(*actors.Tx[text], text) (text, error) { return nil, nil })),
	})
}

// record returns the sample of a turn. cause is nil for a client's call.
func record(t *testing.T, handle handler, cause *messages.AtomicSend) *messages.TurnSample {
	s := &messages.TurnSample{Kind: "desk", Key: "d", Method: "Book", Level: feature.Forwards.Level(), Atomic: cause}
	c := programOf(handle).Compare(s)
	if c.Incomparable != nil || c.Result.GetFailure() != "" {
		t.Fatalf("the turn does not run: %+v", c)
	}
	s.Result = c.Result
	return s
}

func forwardsTo(key string) handler {
	return func(tx *actors.Tx[text], m text) (text, error) { return reserve.Forward(tx, key, m) }
}

func sendsTo(reply string, keys ...string) handler {
	return func(tx *actors.Tx[text], m text) (text, error) {
		for _, key := range keys {
			reserve.Send(tx, key, m, actors.Atomic())
		}
		return wrapperspb.String(reply), nil
	}
}

func linesOf(c Comparison) (lines []string) {
	for _, d := range c.Differences {
		lines = append(lines, d.String())
	}
	return lines
}

func TestForwardIsAReply(t *testing.T) {
	const forwarded = `that of show.Reserve at "a"`
	for name, test := range map[string]struct {
		was, now    handler
		want        []string
		changesData bool
	}{
		"unchanged":          {forwardsTo("a"), forwardsTo("a"), nil, false},
		"now an atomic send": {forwardsTo("a"), sendsTo("own", "a"), []string{"reply: " + forwarded + ` -> {value:"own"}`}, false},
		"now an empty reply": {forwardsTo("a"), sendsTo("", "a"), []string{"reply: " + forwarded + " -> {}"}, false},
		"now a forward":      {sendsTo("own", "a"), forwardsTo("a"), []string{`reply: {value:"own"} -> ` + forwarded}, false},
		"now another receiver": {forwardsTo("a"), forwardsTo("b"), []string{
			"reply: " + forwarded + ` -> that of show.Reserve at "b"`, `atomic.show.Reserve[0]: to "a" {} -> to "b" {}`,
		}, true},
	} {
		c := programOf(test.now).Compare(record(t, test.was, nil))
		if got := linesOf(c); !slices.Equal(got, test.want) || c.ChangesData() != test.changesData {
			t.Errorf("%s: got %q and changed data: %v; want %q and %v", name, got, c.ChangesData(), test.want, test.changesData)
		}
	}
}

func TestSendsOfEarlierActorsAreNoDifference(t *testing.T) {
	earlier := func(key string, forward, overtakes bool) *messages.Send {
		return &messages.Send{
			Kind: "show", Key: key, Method: "Reserve", FromKind: "desk", FromKey: "first", Forward: forward, Overtakes: overtakes,
		}
	}
	s := record(t, sendsTo("own", "a"), &messages.AtomicSend{Rest: []*messages.Send{earlier("x", false, false), earlier("y", true, false)}})
	s.Atomic = &messages.AtomicSend{Overtakes: true, Rest: []*messages.Send{earlier("y", true, true), earlier("x", false, false)}}
	if got := linesOf(programOf(sendsTo("own", "a")).Compare(s)); len(got) > 0 {
		t.Errorf("in another order: got %q", got)
	}
	// Neither does a further send shift them, nor does their forward hide the turn's reply.
	want := []string{`reply.value: "own" -> "new"`, `atomic.show.Reserve[1]: added to "b" {}`}
	if got := linesOf(programOf(sendsTo("new", "a", "b")).Compare(s)); !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
