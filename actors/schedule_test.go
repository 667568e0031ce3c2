package actors_test

import (
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/emptypb"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/actorstest"
	"github.com/ringmaster/ringmaster/messages"
)

var (
	reportStart = actors.NewCommand[*emptypb.Empty, *emptypb.Empty]("report", "Start")
	reportRun   = actors.NewCommand[*emptypb.Empty, *emptypb.Empty]("report", "Run")
	reportID    = actors.ActorID{Kind: "report", Key: "r"}
)

// reporter sets one timer. Its state lists the times that the timer fired for.
func reporter(options ...actors.SendOption) *actors.Behavior {
	type tx = *actors.Tx[*wrapperspb.StringValue]
	return actors.Define("report",
		actors.On(reportStart, func(tx tx, m *emptypb.Empty) (*emptypb.Empty, error) {
			reportRun.Schedule(tx, m, options...)
			return m, nil
		}),
		actors.On(reportRun, func(tx tx, m *emptypb.Empty) (*emptypb.Empty, error) {
			tx.State.Value += tx.Due().Format(" 15:04")
			return m, nil
		}))
}

func TestMissedRuns(t *testing.T) {
	hourly := actors.Cron("30 * * * *", "Asia/Kolkata")
	interval := actors.Every(time.Hour)
	const long = 4*time.Hour + 30*time.Minute
	// The downtime begins at midnight, and an hour of service follows it.
	for name, c := range map[string]struct {
		when     actors.SendOption
		policy   actors.DowntimePolicy
		downtime time.Duration
		want     string
	}{
		"once":                  {hourly, actors.FireOnce, long, " 01:00 05:00"},
		"skip":                  {hourly, actors.Skip, long, " 05:00"},
		"skip after a failover": {hourly, actors.Skip, 61 * time.Minute, " 01:00 02:00"},
		"skip one late run":     {hourly, actors.Skip, 62 * time.Minute, " 02:00"},
		"all":                   {hourly, actors.All, long, " 01:00 02:00 03:00 04:00 05:00"},
		"at the limit":          {hourly, actors.AtMost(4), long, " 01:00 02:00 03:00 04:00 05:00"},
		"over the limit":        {hourly, actors.AtMost(3), long, " 02:00 03:00 04:00 05:00"},
		"due this moment":       {hourly, actors.AtMost(1), 4 * time.Hour, " 04:00 05:00"},
		"ten years":             {hourly, actors.AtMost(2), 3650*24*time.Hour + long, " 03:00 04:00 05:00"},
		"interval":              {interval, actors.AtMost(2), long, " 03:00 04:00 05:00"},
	} {
		w := actorstest.New(t, reporter(c.when, actors.OnDowntime(c.policy)))
		w.Advance(w.Now().Truncate(24*time.Hour).AddDate(0, 0, 1).Sub(w.Now()))
		if _, err := reportStart.Call(t.Context(), w, reportID.Key, &emptypb.Empty{}); err != nil {
			t.Fatal(err)
		}
		w.Restart()
		w.Downtime(c.downtime)
		w.Advance(time.Hour)
		if got := actorstest.State[*wrapperspb.StringValue](w, reportID).GetValue(); got != c.want {
			t.Errorf("%s: runs for%s, want%s", name, got, c.want)
		}
	}
}

func TestScheduleBeginsLater(t *testing.T) {
	begin := time.Date(2100, 1, 1, 0, 0, 0, 0, time.UTC)
	w := actorstest.New(t, reporter(actors.Cron("0  9 * * *", "Asia/Tokyo"), actors.At(begin)))
	if _, err := reportStart.Call(t.Context(), w, reportID.Key, &emptypb.Empty{}); err != nil {
		t.Fatal(err)
	}
	want := actorstest.Timer{Due: begin, Method: "Run", Cron: "0 9 * * *", Zone: "Asia/Tokyo"}
	if got := w.Timers(reportID); len(got) != 1 || got[0] != want {
		t.Errorf("timers %+v, want %+v", got, want)
	}
}

func TestSchedulesThatFailTheTurn(t *testing.T) {
	daily := actors.Cron("@daily", "UTC")
	hourly := actors.Every(time.Hour)
	for _, c := range []struct {
		options []actors.SendOption
		want    string
	}{
		{[]actors.SendOption{actors.Cron("@daily", "CEST")}, `unknown time zone "CEST"`},
		{[]actors.SendOption{daily, hourly}, "not both"},
		{[]actors.SendOption{daily, actors.OnDowntime(actors.AtMost(0))}, "AtMost(0)"},
		{[]actors.SendOption{daily, actors.OnDowntime(actors.AtMost(1001))}, "AtMost(1001)"},
		{[]actors.SendOption{daily}, "not finalized"},
		{[]actors.SendOption{hourly, actors.OnDowntime(actors.AtMost(1))}, "not finalized"},
	} {
		b := reporter(c.options...)
		a, err := b.Activate(reportID, actors.Stored{}, nil)
		if err != nil {
			t.Fatal(err)
		}
		a.Replies(func() *actors.Error { return &actors.Error{Code: actors.CodeFailed, Message: "not finalized"} })
		method, _ := b.Method("Start")
		if _, err := a.Command(actors.Input{Method: method}); err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("error %v, want one with %q", err, c.want)
		}
	}
}

// A master with an older time zone database must not drop the schedule.
func TestScheduleInAnUnknownZoneWaits(t *testing.T) {
	timer := &messages.Timer{Due: 1, Method: "Run", Cron: "@daily", Zone: "Europe/Atlantis"}
	a, err := reporter().Activate(reportID, actors.Stored{Timers: []*messages.TimerChange{{Name: "t", Timer: timer}}}, nil)
	if err != nil {
		t.Fatal(err)
	}
	effects, err := a.Command(actors.Input{Fired: &messages.Fired{Name: "t", Due: 1, GiveUp: true}})
	if err == nil || !strings.Contains(err.Error(), "Europe/Atlantis") || len(effects.Timers) > 0 {
		t.Errorf("timers %v and error %v, want only an error that names the zone", effects.Timers, err)
	}
}

// Parse rejects this expression, but timers of earlier releases may have it.
func TestStoredScheduleKeepsFiring(t *testing.T) {
	timer := &messages.Timer{Due: 1, Method: "Run", Cron: "0 10 * * ? *", Zone: "UTC"}
	b := reporter()
	a, err := b.Activate(reportID, actors.Stored{Timers: []*messages.TimerChange{{Name: "t", Timer: timer}}}, nil)
	if err != nil {
		t.Fatal(err)
	}
	method, _ := b.Method("Run")
	effects, err := a.Command(actors.Input{Method: method, Fired: &messages.Fired{Name: "t", Due: 1}, Now: time.Unix(1, 0)})
	if err != nil || len(effects.Timers) != 1 || effects.Timers[0].GetTimer().GetDue() != int64(10*time.Minute) {
		t.Errorf("timers %v and error %v, want the next run at 0:10", effects.Timers, err)
	}
}
