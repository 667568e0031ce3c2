package checks

import (
	"fmt"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/cron"
	pb "github.com/ringmaster/ringmaster/examples/checks/checkspb"
)

// The contract of a schedule.
var (
	StartSchedule = actors.NewCommand[*pb.StartRequest, *pb.StartReply]("schedule", "Start")
	Runs          = actors.NewQuery[*pb.RunsRequest, *pb.Schedule]("schedule", "Runs")
	runSchedule   = actors.NewInternalCommand[*pb.RunRequest, *pb.RunReply]("schedule", "Run")
)

const (
	// runsMax limits the runs of one schedule, which are all in its state.
	runsMax = 100
	// runTimer is the name of a schedule's only timer.
	runTimer = "run"
)

// Schedule runs a number of times, at an interval or by a cron expression, and records each run.
func Schedule() *actors.Behavior {
	return actors.Define("schedule", actors.On(StartSchedule, start), actors.On(runSchedule, recordRun),
		actors.Read(Runs, func(v actors.View[*pb.Schedule], _ *pb.RunsRequest) (*pb.Schedule, error) { return v.State, nil }))
}

func start(tx *actors.Tx[*pb.Schedule], m *pb.StartRequest) (*pb.StartReply, error) {
	if tx.State.GetTimes() > 0 {
		return nil, actors.Reject("set_before", "%s was started before", tx.Actor())
	}
	if m.GetTimes() < 1 || m.GetTimes() > runsMax {
		return nil, actors.Reject("bad_schedule", "times is %d, not between 1 and %d", m.GetTimes(), runsMax)
	}
	policy, err := policyOf(m)
	if err != nil {
		return nil, actors.Reject("bad_schedule", "%v", err)
	}
	when := actors.Every(time.Duration(m.GetEveryMs()) * time.Millisecond)
	if m.GetEveryMs() == 0 {
		if _, err := cron.Parse(m.GetCron(), m.GetZone()); err != nil {
			return nil, actors.Reject("bad_schedule", "%v", err)
		}
		when = actors.Cron(m.GetCron(), m.GetZone())
	} else if m.GetCron() != "" {
		return nil, actors.Reject("bad_schedule", "give cron or every_ms, not both")
	}
	tx.State.Times = m.GetTimes()
	runSchedule.Schedule(tx, &pb.RunRequest{}, when, actors.OnDowntime(policy), actors.Named(runTimer))
	return &pb.StartReply{}, nil
}

func policyOf(m *pb.StartRequest) (actors.DowntimePolicy, error) {
	policy, known := map[string]actors.DowntimePolicy{
		"": actors.FireOnce, "fire_once": actors.FireOnce, "skip": actors.Skip, "all": actors.All,
	}[m.GetMissed()]
	switch limit := m.GetMissedMax(); {
	case !known:
		return policy, fmt.Errorf("missed is %.20q, not fire_once, skip or all", m.GetMissed())
	case limit == 0:
		return policy, nil
	case policy != actors.All || limit > actors.MissedRunsMax:
		return policy, fmt.Errorf(`missed_max needs "missed":"all" and is at most %d`, actors.MissedRunsMax)
	default:
		return actors.AtMost(int(limit)), nil
	}
}

func recordRun(tx *actors.Tx[*pb.Schedule], _ *pb.RunRequest) (*pb.RunReply, error) {
	tx.State.Runs = append(tx.State.Runs, &pb.Run{DueMs: tx.Due().UnixMilli(), LateMs: tx.Now().Sub(tx.Due()).Milliseconds()})
	if len(tx.State.GetRuns()) >= int(tx.State.GetTimes()) {
		tx.Cancel(runTimer)
	}
	return &pb.RunReply{}, nil
}
