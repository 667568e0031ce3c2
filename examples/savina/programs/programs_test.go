package programs

import (
	"fmt"
	"strings"
	"testing"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/actorstest"
	"github.com/ringmaster/ringmaster/cluster/sim"
	pb "github.com/ringmaster/ringmaster/examples/savina/savinapb"
	"github.com/ringmaster/ringmaster/internal/dev/testkit"
)

func mustStart(t *testing.T, w *actorstest.World, program string, size int64) {
	t.Helper()
	if _, err := Start.Call(t.Context(), w, "a", &pb.Job{Program: program, Size: size}); err != nil {
		t.Fatal(err)
	}
}

func TestResults(t *testing.T) {
	for _, c := range []struct {
		program   string
		size, sum int64
	}{
		{"pingpong", 1, 1},
		{"pingpong", 100, 5050},
		{"ring", 1, 1},
		{"ring", 250, 100*1 + 100*2 + 50*3},
		{"counting", 1, 1},
		{"counting", actors.SendsMax - 1, actors.SendsMax - 1},
		{"counting", 2500, 2500},
		{"philosophers", 1, 20 * (1 + 2)},
		{"philosophers", 5, 20 * 55},
		{"buffer", 1, 40},
		{"buffer", 10, 40 * 55},
		{"skynet", 1, 0},
		{"skynet", 101, 5050},
		{"skynet", 100, 4950},
	} {
		t.Run(fmt.Sprint(c.program, "/", c.size), func(t *testing.T) {
			w := actorstest.New(t, Behaviors()...)
			mustStart(t, w, c.program, c.size)
			w.Settle()
			v := actorstest.State[*pb.Verdict](w, actors.ActorID{Kind: "judge", Key: "a"})
			if err := check("a", v); err != nil || v.Sum != c.sum {
				t.Errorf("got {%v}, want the sum %d", v, c.sum)
			}
			if n, err := w.CountActors(t.Context(), "skynet", ""); n > 0 || err != nil {
				t.Errorf("%d actors of Skynet are left: %v", n, err)
			}
		})
	}
}

// The test plays consumers that never finish an item.
func TestFullBufferStopsItsProducers(t *testing.T) {
	w := actorstest.New(t, Behaviors()...)
	mustStart(t, w, "buffer", 10)
	for len(w.Sent()) > 0 {
		if next := w.Sent()[0]; next.To.Kind == "consumer" {
			w.Reject(next)
		} else {
			w.Deliver()
		}
	}
	b := actorstest.State[*pb.Buffer](w, actors.ActorID{Kind: "buffer", Key: Key("a", Producers+Consumers)})
	if len(b.Items) != Capacity || len(b.Producers) != Producers {
		t.Errorf("%d items and %d producers wait, want %d and %d", len(b.Items), len(b.Producers), Capacity, Producers)
	}
}

func TestJudgeRejectsBadJobs(t *testing.T) {
	w := actorstest.New(t, Behaviors()...)
	mustStart(t, w, "ring", 1)
	for _, c := range []struct {
		key, program string
		size         int64
		code         string
	}{
		{"a", "ring", 1, "started"},
		{"b", "chess", 1, "bad_program"},
		{"b", "ring", 0, "bad_size"},
		{"b", "ring", SizeMax + 1, "bad_size"},
		{"a:0", "ring", 1, "bad_key"},
		{strings.Repeat("b", keyMax+1), "ring", 1, "bad_key"},
	} {
		_, err := Start.Call(t.Context(), w, c.key, &pb.Job{Program: c.program, Size: c.size})
		if actors.RejectionOf(err).GetCode() != c.code {
			t.Errorf("%+v: got %v", c, err)
		}
	}
}

func TestProgramsInSimulations(t *testing.T) {
	testkit.Slow(t)
	sim.TestScenario(t, 2, Scenario, Behaviors()...)
}
