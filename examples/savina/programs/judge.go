package programs

import (
	"strings"

	"github.com/ringmaster/ringmaster/actors"
	pb "github.com/ringmaster/ringmaster/examples/savina/savinapb"
)

// The contract of a judge, which is the only kind that clients call.
var (
	Start  = actors.NewCommand[*pb.Job, *pb.Empty]("judge", "Start")
	Result = actors.NewQuery[*pb.Empty, *pb.Verdict]("judge", "Result")

	judgeReport = actors.NewInternalCommand[*pb.Sum, *pb.Empty]("judge", "Report")
)

// SizeMax limits a run. keyMax leaves room for the numbers of its actors in their keys.
const (
	SizeMax = 10_000_000
	keyMax  = 100
)

func judge() *actors.Behavior {
	return actors.Define("judge", actors.On(Start, start), actors.On(judgeReport, onReport), actors.Read(Result, result))
}

func start(tx *actors.Tx[*pb.Verdict], m *pb.Job) (*pb.Empty, error) {
	p, found := Named(m.Program)
	switch key := tx.Actor().Key; {
	case !found:
		return nil, actors.Reject("bad_program", "there is no program %q", m.Program)
	case m.Size < 1 || m.Size > SizeMax:
		return nil, actors.Reject("bad_size", "the size is 1 to %d, not %d", SizeMax, m.Size)
	case len(key) > keyMax || strings.Contains(key, ":"):
		return nil, actors.Reject("bad_key", "a judge's key has at most %d bytes, and no colon", keyMax)
	case started(tx.State):
		return nil, actors.Reject("started", "%s has already started; use a new key", tx.Actor())
	}
	tx.State = &pb.Verdict{Expected: p.Expected(m.Size), ReportsMissing: p.Reports}
	p.start(tx, m.Size)
	return nil, nil
}

func started(v *pb.Verdict) bool { return v.Done || v.ReportsMissing != 0 }

// report sends an actor's result to its judge.
func report(tx turn, sum int64) { judgeReport.Send(tx, runOf(tx.Actor()), &pb.Sum{Value: sum}) }

func onReport(tx *actors.Tx[*pb.Verdict], m *pb.Sum) (*pb.Empty, error) {
	tx.State.Sum += m.Value
	tx.State.ReportsMissing--
	tx.State.Done = tx.State.ReportsMissing == 0
	return nil, nil
}

func result(v actors.View[*pb.Verdict], _ *pb.Empty) (*pb.Verdict, error) { return v.State, nil }
