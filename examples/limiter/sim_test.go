package limiter_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/sim"
	"github.com/ringmaster/ringmaster/examples/limiter"
	pb "github.com/ringmaster/ringmaster/examples/limiter/limiterpb"
)

// The limit of every limiter of the simulation.
const (
	rate  = 3.0
	burst = 20
)

// Clients take tokens while nodes crash and links break. No period may allow more than the
// burst plus what the rate adds in that time. Clocks are correct here, because the limit
// depends on them.
func TestNeverMore(t *testing.T) {
	sim.EachSeed(t, 4, func(t *testing.T, cfg sim.Config) {
		cfg.Behaviors = []*actors.Behavior{limiter.Behavior()}
		cfg.Faults.Every = map[string]time.Duration{"clock": 0}
		var given map[string][]taking
		sim.Test(t, cfg, func(w *sim.World) { given = simulate(w) })
		allowed := 0
		for key, list := range given {
			allowed += len(list)
			for _, problem := range tooMuch(list) {
				t.Errorf("%s: %s", key, problem)
			}
		}
		if allowed < 50 {
			t.Errorf("%d allowed requests are too few to prove anything", allowed)
		}
	})
}

// taking is a successful request for tokens, granted between two times.
type taking struct {
	cost        uint32
	asked, told time.Duration
}

func simulate(w *sim.World) map[string][]taking {
	given := map[string][]taking{}
	for range 6 {
		w.Go(func(c *sim.Client) {
			for c.Running() {
				key := fmt.Sprintf("k%d", c.Rand().IntN(3))
				// The first call configures the limiter; a repeated one changes nothing.
				_, err := limiter.Configure.Call(c.Context(), c, key, &pb.ConfigureRequest{Rate: rate, Burst: burst})
				for c.Running() && err == nil && c.Rand().IntN(20) > 0 {
					asked := w.Now()
					cost := 1 + c.Rand().Uint32N(4)
					var got *pb.AllowReply
					got, err = limiter.Allow.Call(c.Context(), c, key, &pb.AllowRequest{Cost: cost})
					if got.GetAllowed() {
						given[key] = append(given[key], taking{cost, asked, w.Now()})
					}
					if got != nil && !got.GetAllowed() && c.Rand().IntN(2) == 0 {
						c.Sleep(time.Duration(got.GetRetryAfterMs()) * time.Millisecond)
					}
					c.Think()
				}
			}
		})
	}
	w.Sleep(time.Minute)
	return given
}

// tooMuch finds the periods in which more was given than the limit allows.
func tooMuch(list []taking) []string {
	var problems []string
	for _, first := range list {
		for _, last := range list {
			if last.told < first.told {
				continue
			}
			var sum uint32
			for _, t := range list {
				if t.asked >= first.asked && t.told <= last.told {
					sum += t.cost
				}
			}
			if most := burst + rate*(last.told-first.asked).Seconds(); float64(sum) > most+1e-6 {
				problems = append(problems,
					fmt.Sprintf("%d tokens between %v and %v, where %.3f are the limit", sum, first.asked, last.told, most))
			}
		}
	}
	return problems[:min(len(problems), 5)]
}

// The check of the simulation must be able to fail.
func TestTooMuch(t *testing.T) {
	list := []taking{{cost: burst, told: time.Second}, {cost: 3, asked: time.Second, told: 1100 * time.Millisecond}}
	if got := tooMuch(list); len(got) != 0 {
		t.Errorf("what the limit allows: %v", got)
	}
	list[1].cost++
	if got := tooMuch(list); len(got) != 1 {
		t.Errorf("one token too many: %v", got)
	}
}
