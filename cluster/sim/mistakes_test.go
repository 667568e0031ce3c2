package sim

import (
	"flag"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/emptypb"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/sim/internal/journal"
	"github.com/ringmaster/ringmaster/internal/dev/testkit"
)

type number = *wrapperspb.Int64Value

var drawer = actors.NewBucket[number]("drawer")

// adder is a behavior with one command, and a query for its last reply.
func adder(add func(tx *actors.Tx[number], m number) (number, error)) *actors.Behavior {
	return actors.Define("adder",
		actors.On(actors.NewCommand[number, number]("adder", "Add"), add),
		actors.Read(actors.NewQuery[number, number]("adder", "Last"),
			func(v actors.View[number], _ number) (number, error) { return v.State, nil }),
	)
}

// Common bugs of handlers are found without a test of the behavior's own.
func TestHandlerBugsAreFound(t *testing.T) {
	testkit.Slow(t)
	total := int64(0)
	for _, test := range []struct {
		name, found string
		add         func(tx *actors.Tx[number], m number) (number, error)
	}{
		{"counts in its state", "", func(tx *actors.Tx[number], m number) (number, error) {
			tx.State.Value += m.GetValue()
			return tx.State, nil
		}},
		{"counts in a variable", "handlers are deterministic", func(tx *actors.Tx[number], m number) (number, error) {
			total += m.GetValue()
			tx.State.Value = total
			return tx.State, nil
		}},
		{"asks the machine's clock", "handlers are deterministic", func(tx *actors.Tx[number], _ number) (number, error) {
			tx.State.Value = time.Now().UnixNano()
			return tx.State, nil
		}},
		{"asks the turn's clock", "", func(tx *actors.Tx[number], _ number) (number, error) {
			tx.State.Value = tx.Now().UnixNano()
			return tx.State, nil
		}},
		{"keeps all it has in a bucket", "", func(tx *actors.Tx[number], m number) (number, error) {
			before, _ := drawer.Get(tx, "newest")
			drawer.Put(tx, "newest", m)
			return wrapperspb.Int64(before.GetValue()), nil
		}},
		{"answers with chance", "", func(tx *actors.Tx[number], _ number) (number, error) {
			return wrapperspb.Int64(tx.Rand().Int64()), nil
		}},
	} {
		r := Run(Config{
			Behaviors: []*actors.Behavior{adder(test.add)}, Faults: Swarm(), Duration: 10 * time.Second, Clients: 2, AllowOverflow: true,
		}, nil)
		if (test.found == "" && !r.OK()) || !strings.Contains(strings.Join(r.violated, "\n"), test.found) {
			t.Errorf("an actor that %s: %v", test.name, r)
		}
	}
}

func TestNumberFromAnAskIsNoOverflow(t *testing.T) {
	type amount = *wrapperspb.UInt32Value
	const budget = 3_000_000_000
	const price = 2 * budget % (1 << 32)
	getPrice := actors.NewQuery[*emptypb.Empty, amount]("product", "Price")
	product := actors.Define("product", actors.Read(getPrice, func(actors.View[amount], *emptypb.Empty) (amount, error) {
		return wrapperspb.UInt32(price), nil
	}))
	run := func(reply func(tx *actors.Tx[amount]) amount) *Result {
		order := actors.Define("order", actors.On(actors.NewCommand[*emptypb.Empty, amount]("order", "Place"),
			func(tx *actors.Tx[amount], _ *emptypb.Empty) (amount, error) {
				tx.State.Value = budget
				return reply(tx), nil
			}))
		return Run(Config{Behaviors: []*actors.Behavior{product, order}, Duration: 2 * time.Second, Clients: 2}, nil)
	}

	if r := run(func(tx *actors.Tx[amount]) amount { return getPrice.Ask(tx, "tea", nil).Get() }); !r.OK() {
		t.Errorf("an order that copies the price: %v", r)
	}
	r := run(func(tx *actors.Tx[amount]) amount { return wrapperspb.UInt32(2 * tx.State.GetValue()) })
	if !strings.Contains(strings.Join(r.violated, "\n"), "numbers do not overflow") {
		t.Errorf("an order that computes the same number: %v", r)
	}
}

// A defect that shows after any crash is shrunk to a run with one fault. The report has its
// timeline, a picture and the flags that repeat it.
func TestFailuresAreShrunk(t *testing.T) {
	testkit.Slow(t)
	cfg := Config{Seed: 1, Behaviors: both(), Faults: Swarm(), Duration: 40 * time.Second, Plant: []string{"no-dedup"}}
	if r := Run(cfg, nil); r.OK() {
		t.Fatalf("the defect was not detected: %v", r)
	}
	small, r := Shrink(cfg, nil, 40)
	if r.OK() || len(r.faultNames()) > 1 || small.Duration > 10*time.Second || small.Clients > 2 {
		t.Errorf("shrunk to %v, %d clients, faults %v: %v", small.Duration, small.Clients, r.faultNames(), r)
	}
	timeline := strings.Join(r.Timeline(), "\n")
	for _, part := range []string{"node 0 starts", "client 0", ", by a client, entry ", journal.ViolationPrefix} {
		if !strings.Contains(timeline, part) {
			t.Errorf("the timeline does not have %q:\n%s", part, timeline)
		}
	}
	path, err := r.Write(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	for name, part := range map[string]string{
		"faults.json": `"seed": 1`, "timeline.txt": "client 0", "log.txt": "starts", r.Picture(): "<html",
	} {
		if b, err := os.ReadFile(filepath.Join(path, name)); err != nil || !strings.Contains(string(b), part) {
			t.Errorf("%s: %v, and %q is not in it: %.200s", name, err, part, b)
		}
	}

	var typed Flags
	set := flag.NewFlagSet("", flag.ContinueOnError)
	typed.Register(set)
	if err := set.Parse(strings.Fields(r.Repeat)); err != nil {
		t.Fatal(err)
	}
	if again := Run(typed.Apply(Config{Behaviors: both(), Faults: Swarm()}), nil); again.Trace != r.Trace {
		t.Errorf("%s gives another run:\n%v\n%v", r.Repeat, r, again)
	}
}

func TestNames(t *testing.T) {
	for _, test := range []struct {
		text string
		want int
	}{{"of counter/a1: no", 3}, {"counter/a10, counter/a1", 13}, {"counter/a10", -1}} {
		if got := nameIn(test.text, "counter/a1"); got != test.want {
			t.Errorf("in %q: at %d, want %d", test.text, got, test.want)
		}
	}
}
