package actors_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/actorstest"
)

var sweep = actors.NewInternalCommand[*wrapperspb.StringValue, *wrapperspb.Int64Value]("crate", "Sweep")

// sweeper is a crate that appends the due time of each run to runs. Sweep and Do act as their
// requests say.
func sweeper(runs *[]time.Duration, schedules ...actors.Option) *actors.Behavior {
	act := func(tx crateTx, m *wrapperspb.StringValue) (*wrapperspb.Int64Value, error) {
		if !tx.Due().IsZero() {
			*runs = append(*runs, tx.Due().Sub(actorstest.Start))
		}
		tx.State.Value++
		switch verb, name, _ := strings.Cut(m.GetValue(), " "); verb {
		case "delete":
			tx.Delete()
		case "cancel":
			tx.Cancel(name)
		case "replace":
			sweep.Schedule(tx, nil, actors.Every(time.Minute), actors.Named(name))
		}
		return tx.State, nil
	}
	return actors.Define("crate", append(schedules, actors.On(sweep, act), actors.On(doIt, act))...)
}

func TestDeclaredScheduleRunsWithoutACall(t *testing.T) {
	const h = time.Hour
	for name, test := range map[string]struct {
		request string
		options []actors.SendOption
		want    []time.Duration
	}{
		"every":    {"", []actors.SendOption{actors.Every(2 * h)}, []time.Duration{2 * h, 4 * h}},
		"at once":  {"", []actors.SendOption{actors.Every(2 * h), actors.In(0)}, []time.Duration{0, 2 * h, 4 * h}},
		"cron":     {"", []actors.SendOption{actors.Cron("0 15,17 * * *", "Europe/Berlin")}, []time.Duration{h, 3 * h}},
		"deleting": {"delete", []actors.SendOption{actors.Every(2 * h)}, []time.Duration{2 * h, 4 * h}},
	} {
		var runs []time.Duration
		w := actorstest.New(t, sweeper(&runs, actors.Schedule(sweep, "a", wrapperspb.String(test.request), test.options...)))
		w.Advance(5 * h)
		if !slices.Equal(runs, test.want) {
			t.Errorf("%s: it ran for %v, want %v", name, runs, test.want)
		}
	}
}

func TestOnlyTheDeclarationControlsASchedule(t *testing.T) {
	var runs []time.Duration
	id := actors.ActorID{Kind: "crate", Key: "a"}
	w := actorstest.New(t, sweeper(&runs, actors.Schedule(sweep, id.Key, nil, actors.Every(time.Hour), actors.OnDowntime(actors.All))))
	do := func(key, what string) error {
		_, err := doIt.Call(t.Context(), w, key, wrapperspb.String(what))
		return err
	}
	for _, what := range []string{"cancel Sweep", "replace Sweep"} {
		if err := do(id.Key, what); err == nil || !strings.Contains(err.Error(), "actors.Schedule declares") {
			t.Errorf("%s: got %v, want a failure that names the declaration", what, err)
		}
	}
	for _, step := range [][2]string{
		{"b", "replace Sweep"}, {"b", "cancel Sweep"}, {id.Key, "cancel ~declared/Sweep"}, {id.Key, "replace other"}, {id.Key, "delete"},
	} {
		if err := do(step[0], step[1]); err != nil {
			t.Errorf("%v: %v", step, err)
		}
	}
	if err := w.DeleteActor(t.Context(), id); err != nil {
		t.Fatal(err)
	}
	if timers := w.Timers(id); len(timers) != 1 || timers[0].Name != "Sweep" {
		t.Errorf("the deleted actor has the timers %v, want only the schedule", timers)
	}
	w.Downtime(150 * time.Minute)
	if !slices.Equal(runs, []time.Duration{time.Hour, 2 * time.Hour}) {
		t.Errorf("it ran for %v, want both missed hours", runs)
	}
}

func TestMistakesInDeclaredSchedules(t *testing.T) {
	hourly := actors.Every(time.Hour)
	with := func(options ...actors.SendOption) []actors.Option {
		return []actors.Option{actors.Schedule(sweep, "a", nil, options...)}
	}
	missing := actors.NewCommand[*wrapperspb.StringValue, *wrapperspb.Int64Value]("crate", "Missing")
	mistyped := actors.NewCommand[*wrapperspb.BoolValue, *wrapperspb.Int64Value]("crate", "Sweep")
	for want, options := range map[string][]actors.Option{
		`Schedule(crate.Sweep, "a"): it does not repeat`: with(actors.In(time.Hour)),

		"61 * * * *":                     with(actors.Cron("61 * * * *", "UTC")),
		"Europe/Atlantis":                with(actors.Cron("@daily", "Europe/Atlantis")),
		"a period is at least":           with(actors.Every(0)),
		"not both":                       with(hourly, actors.Cron("@daily", "UTC")),
		"At is not for":                  with(hourly, actors.At(actorstest.Start)),
		"ReplyTo is for sends":           with(hourly, actors.ReplyTo(doIt)),
		"AtMost(0)":                      with(hourly, actors.OnDowntime(actors.AtMost(0))),
		"does not start with ~":          with(hourly, actors.Named("~1")),
		"its name has 128 bytes":         with(hourly, actors.Named(strings.Repeat("n", 128))),
		"an option is nil":               with(nil),
		`two schedules named "Sweep"`:    slices.Concat(with(hourly), with(actors.Every(time.Minute))),
		"the key is empty":               {actors.Schedule(sweep, "", nil, hourly)},
		"the command has no handler":     {actors.Schedule(missing, "a", nil, hourly)},
		"belongs to another kind":        {actors.Schedule(other, "a", nil, hourly)},
		"is a google.protobuf.BoolValue": {actors.Schedule(mistyped, "a", nil, hourly)},
		"does not encode":                {actors.Schedule(sweep, "a", wrapperspb.String("\xff"), hourly)},
		"actors.MaxEffects":              {actors.Schedule(sweep, "a", wrapperspb.String("long"), hourly), actors.MaxEffects(3)},
	} {
		func() {
			defer func() {
				if got := fmt.Sprint(recover()); !strings.Contains(got, want) {
					t.Errorf("got %s, want a panic with %q", got, want)
				}
			}()
			sweeper(nil, options...)
		}()
	}
}
