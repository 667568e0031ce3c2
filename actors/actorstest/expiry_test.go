package actorstest_test

import (
	"errors"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/wrapperspb"
	"pgregory.net/rapid"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/actorstest"
)

var (
	basketDo    = actors.NewCommand[text, text]("basket", "Do")
	basketGet   = actors.NewQuery[text, text]("basket", "Get")
	basketItems = actors.NewBucket[text]("basket-items")
	basketID    = actors.ActorID{Kind: "basket", Key: "a"}
)

// basket expires after a period, or never with 0.
func basket(period time.Duration) *actors.Behavior {
	options := []actors.Option{
		actors.MaxTimers(1),
		actors.Read(basketGet, func(v actors.View[text], _ text) (text, error) { return v.State, nil }),
		actors.On(basketDo, func(tx *actors.Tx[text], m text) (text, error) {
			switch m.GetValue() {
			case "store":
				tx.State.Value = "full"
			case "bucket":
				basketItems.Put(tx, "item", m)
			case "timer":
				basketDo.Schedule(tx, wrapperspb.String("nothing"), actors.In(1000*24*time.Hour), actors.Named("later"))
			case "cancel":
				tx.Cancel("~expiry")
			case "reject":
				return nil, actors.Reject("no", "rejected")
			case "fail":
				return nil, errors.New("failed")
			}
			return nil, nil
		}),
	}
	if period > 0 {
		options = append(options, actors.ExpireAfter(period))
	}
	return actors.Define("basket", options...)
}

func basketExists(t *testing.T, w *actorstest.World) bool {
	_, err := w.ReadActor(t.Context(), basketID)
	return err == nil
}

// Whatever releases come and go, an actor outlives the current period since its last command. It does not
// outlive the periods that have applied since then by more than a sixteenth.
func TestExpiryIsNeitherEarlyNorLate(t *testing.T) {
	periods := rapid.SampledFrom([]time.Duration{0, 16 * time.Minute, 64 * time.Minute})
	rapid.Check(t, func(r *rapid.T) {
		period := periods.Draw(r, "period")
		w := actorstest.New(t, basket(period))
		exists := false
		last := w.Now()
		// longest is the longest period since the last command, or 0 if one of them was "never".
		var longest time.Duration
		r.Repeat(map[string]func(*rapid.T){
			"command": func(r *rapid.T) {
				what := rapid.SampledFrom([]string{"store", "bucket", "timer", "nothing", "cancel", "reject", "fail"}).Draw(r, "what")
				_, err := basketDo.Call(t.Context(), w, "a", wrapperspb.String(what))
				if (err != nil) != (what == "reject" || what == "fail") {
					r.Fatalf("%s: %v", what, err)
				}
				exists = exists || what == "store" || what == "bucket" || what == "timer"
				if what != "fail" {
					last = w.Now()
					longest = period
				}
				if basketExists(t, w) != exists {
					r.Fatalf("after %s, the actor must exist: %v", what, exists)
				}
			},
			"query": func(r *rapid.T) {
				if _, err := basketGet.Call(t.Context(), w, "a", nil); err != nil {
					r.Fatal(err)
				}
			},
			"deploy": func(r *rapid.T) {
				period = periods.Draw(r, "period")
				if period == 0 {
					longest = 0
				} else if longest > 0 {
					longest = max(longest, period)
				}
				w.Deploy(basket(period))
			},
			"wait": func(r *rapid.T) {
				w.Advance(rapid.SampledFrom([]time.Duration{time.Second, 59 * time.Second, 15 * time.Minute, 47 * time.Minute}).Draw(r,
					"time"))
				idle := w.Now().Sub(last)
				found := basketExists(t, w)
				if (exists && !found && (period == 0 || idle < period)) || (found && longest > 0 && idle >= longest+longest/16) {
					r.Fatalf("after %v without a command and with a period of %v, the actor exists: %v", idle, period, found)
				}
				exists = found
			},
		})
	})
}

func TestActorsExpireDuringDowntime(t *testing.T) {
	for period, want := range map[time.Duration]bool{time.Minute: false, time.Hour: false, 3 * time.Hour: true, 0: true} {
		w := actorstest.New(t, basket(time.Minute))
		if _, err := basketDo.Call(t.Context(), w, "a", wrapperspb.String("store")); err != nil {
			t.Fatal(err)
		}
		w.Deploy(basket(period))
		w.Downtime(2 * time.Hour)
		if got := basketExists(t, w); got != want {
			t.Errorf("with a period of %v, the actor exists after two hours: %v", period, got)
		}
	}
}

func TestExpiryRarelyWritesItsTimer(t *testing.T) {
	w := actorstest.New(t, basket(30*24*time.Hour))
	dues := map[int64]bool{}
	for range 150 {
		if _, err := basketDo.Call(t.Context(), w, "a", wrapperspb.String("store")); err != nil {
			t.Fatal(err)
		}
		stored, err := w.ReadActor(t.Context(), basketID)
		if err != nil {
			t.Fatal(err)
		}
		dues[stored.GetTimers()[0].GetTimer().GetDue()] = true
		w.Advance(time.Minute)
	}
	if len(dues) != 3 || len(w.Timers(basketID)) != 0 {
		t.Errorf("commands in 150 minutes set %d timers, want one an hour; the actor's own timers are %v", len(dues), w.Timers(basketID))
	}
}
