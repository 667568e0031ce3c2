package checks_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/cluster/sim"
	"github.com/ringmaster/ringmaster/examples/checks"
	pb "github.com/ringmaster/ringmaster/examples/checks/checkspb"
	"github.com/ringmaster/ringmaster/internal/dev/testkit"
)

// Clients use four of the kinds while nodes crash, links break and clocks jump. The simulator
// derives the correct answers from the handlers; the test also checks that notes arrive in
// order and alarms ring once.
func TestAllKindsUnderFaults(t *testing.T) {
	testkit.Slow(t)
	sim.EachSeed(t, 3, func(t *testing.T, cfg sim.Config) {
		cfg.Behaviors = checks.Behaviors()
		rang, noted := 0, int64(0)
		sim.Test(t, cfg, func(w *sim.World) {
			for range 4 {
				w.Go(func(c *sim.Client) { use(w, c, &rang, &noted) })
			}
			w.Sleep(40 * time.Second)
		})
		if rang == 0 || noted == 0 {
			t.Errorf("%d alarms and %d notes are too few to prove anything", rang, noted)
		}
	})
}

// use sends random requests until the run ends, and reports answers that must not occur.
func use(w *sim.World, c *sim.Client, rang *int, noted *int64) {
	for i := 0; c.Running(); i++ {
		ctx := c.Context()
		key := fmt.Sprintf("a%d", c.Rand().IntN(3))
		name := fmt.Sprintf("%d.%d", c.Index(), i)
		// The simulator checks the results.
		switch c.Rand().IntN(8) {
		case 0:
			_, _ = checks.Insert.Call(ctx, c, key, &pb.InsertRequest{Element: name})
		case 1:
			_, _ = checks.Elements.Call(ctx, c, key, &pb.ElementsRequest{})
		case 2:
			_, _ = checks.Append.Call(ctx, c, key, &pb.AppendRequest{Element: name})
		case 3:
			_, _ = checks.ListElements.Call(ctx, c, key, &pb.ElementsRequest{})
		case 4:
			_, _ = checks.SetAlarm.Call(ctx, c, key, &pb.SetRequest{Name: name, InMs: c.Rand().Int64N(3000)})
		case 5:
			_, _ = checks.Pass.Call(ctx, c, key, &pb.PassRequest{To: fmt.Sprintf("a%d", c.Rand().IntN(3))})
		case 6:
			if got, err := checks.Rung.Call(ctx, c, key, &pb.RungRequest{}); err == nil {
				for alarm, times := range got.GetRung() {
					if times != 1 {
						w.Fail("%s of alarm/%s rang %d times", alarm, key, times)
					}
				}
				*rang = max(*rang, len(got.GetRung()))
			}
		default:
			if got, err := checks.Tallies.Call(ctx, c, key, &pb.TalliesRequest{}); err == nil {
				for from, tally := range got.GetReceived() {
					if tally.GetDisorder() != 0 || tally.GetCount() != tally.GetLast() {
						w.Fail("relay/%s got from %s: %v", key, from, tally)
					}
					*noted = max(*noted, tally.GetCount())
				}
			}
		}
		c.Think()
	}
}
