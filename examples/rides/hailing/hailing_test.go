package hailing_test

import (
	"context"
	"slices"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/actorstest"
	"github.com/ringmaster/ringmaster/cluster/sim"
	"github.com/ringmaster/ringmaster/examples/rides/hailing"
	pb "github.com/ringmaster/ringmaster/examples/rides/ridespb"
	"github.com/ringmaster/ringmaster/internal/dev/testkit"
)

func TestOutcomesOfARide(t *testing.T) {
	type button = actors.Command[*pb.Empty, *pb.Trip]
	paid, voided := []hailing.Operation{"hold", "capture", "transfer"}, []hailing.Operation{"hold", "void"}
	for name, c := range map[string]struct {
		buttons []button
		code    string
		want    []hailing.Operation
	}{
		"completed":  {[]button{hailing.Pickup, hailing.Dropoff}, "", paid},
		"no dropoff": {[]button{hailing.Pickup}, "", paid},
		"canceled":   {[]button{hailing.Cancel}, "not_completed", voided},
		"no show":    {nil, "not_completed", voided},
	} {
		t.Run(name, func(t *testing.T) {
			var got []hailing.Operation
			w := actorstest.New(t, hailing.Behaviors(func(_ context.Context, op hailing.Operation, _ string, _ *pb.Money) error {
				got = append(got, op)
				return nil
			})...)
			if _, err := hailing.Work.Call(t.Context(), w, "d1", &pb.Shift{City: "lisbon"}); err != nil {
				t.Fatal(err)
			}
			w.After(time.Minute, func() {
				for _, b := range c.buttons {
					if _, err := b.Call(t.Context(), w, "r1", &pb.Empty{}); err != nil {
						t.Error(err)
					}
				}
			})
			_, err := hailing.Ride.Execute(t.Context(), w, "r1", &pb.Booking{Rider: "u1", City: "lisbon", Meters: 4000})
			w.Advance(time.Hour)
			w.RunTasks()
			if actors.RejectionOf(err).GetCode() != c.code || (err == nil) != (c.code == "") || !slices.Equal(got, c.want) {
				t.Errorf("got %v after %v, want the code %q after %v", err, got, c.code, c.want)
			}
		})
	}
}

func TestRushHour(t *testing.T) {
	testkit.Slow(t)
	sim.EachSeed(t, 1, func(t *testing.T, cfg sim.Config) {
		cfg.Behaviors = hailing.Behaviors(hailing.AcceptAll)
		cfg.Scenario, cfg.Duration = &hailing.RushHour, 5*time.Second
		sim.Test(t, cfg, nil)
	})
}
