package workflow

import (
	"context"
	"iter"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/emptypb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/workflow/internal/journal"
	"github.com/ringmaster/ringmaster/internal/feature"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages/runpb"
)

const (
	// ReportsMax is the number of reports that a run keeps; see [Progress].
	ReportsMax = 10_000
	// ReportsBytesMax limits the reports that a run keeps: 16 MiB. A report counts for its message and 256 bytes.
	ReportsBytesMax = 16 << 20
	// CodeNoReport rejects a reader that resumes after a report that the run has never had. The reader has followed
	// an earlier run with the same ID, or the cluster was restored from a backup.
	CodeNoReport = "no_report"

	// progressPageBytes is the size from which a page takes no further report.
	progressPageBytes = 256 << 10
)

// Progress publishes what a task of the workflow passes to [actors.Report], which must be an M. Callers read the
// reports with [Workflow.Progress]. Without this option, reports are only the task's checkpoints, and so are those of
// the items of a [Map].
//
//	workflow.Define(Agent, run, actors.Do(Think, think), workflow.Progress[*pb.Chunk](Think))
//
// A report is one small write: it does not run the workflow's function, and the function cannot read it. A run keeps
// its newest reports over all rounds, up to [ReportsMax] and [ReportsBytesMax], until it is deleted.
//
// Steps that start before the cluster uses feature level 4 publish nothing. An open step that publishes needs this
// option until it ends.
func Progress[M, Req, Rep proto.Message](task actors.Task[Req, Rep]) actors.Option {
	return setting{set: func(d *definition) {
		if task.Kind() != string(d.methods) {
			d.fail("Progress(%s): the task belongs to another kind", task)
		}
		command := actors.NewInternalCommand[M, *emptypb.Empty](task.Kind(), reportMethod(task.Name()))
		d.options = append(d.options, actors.On(command, func(tx journal.Tx, m M) (*emptypb.Empty, error) { return nil, publish(tx, m) }))
	}}
}

// reportMethod is the name of the command that takes the reports of a task.
func reportMethod(task string) string { return "ReportOf" + task }

func (k methods) readProgress() actors.Query[*runpb.ProgressRequest, *runpb.ProgressPage] {
	return actors.NewQuery[*runpb.ProgressRequest, *runpb.ProgressPage](string(k), protocol.ReadProgressMethod)
}

// hasProgress reports whether a step runs a task that was given to Progress.
func (st *steps) hasProgress(s *runpb.Step) bool {
	m, ok := st.behavior.Method(reportMethod(s.GetMethod()))
	return ok && m.Internal && s.GetType() == journal.Task
}

// publishes reports whether a step that starts now publishes its reports. An older program could not take them.
func (st *steps) publishes(s *runpb.Step) bool {
	return feature.StepProgress.InRun(st.tx.State) && st.hasProgress(s)
}

// withProgress adds the command for the reports of a step's task to its options, if the step publishes them.
func (st *steps) withProgress(s *runpb.Step, options ...actors.TaskOption) []actors.TaskOption {
	if st.publishes(s) {
		return append(options, actors.OnProgress(actors.NewInternalCommand[raw, raw](string(st.methods), reportMethod(s.GetMethod()))))
	}
	if !feature.StepProgress.InRun(st.tx.State) && st.hasProgress(s) {
		actors.ForLibrary(st.tx).Warn("a step publishes its progress only "+afterUpgrade, "step", s.GetName())
	}
	return options
}

// publish stores a report. It leaves the run's state alone, so the cache stays valid, and callers that wait for the
// status don't wake.
func publish(tx journal.Tx, m proto.Message) error {
	task := tx.Task()
	info := tx.State.GetInfo()
	if task.ID == "" || info == nil || info.GetEnded() {
		return actors.Reject(CodeEnded, "%s has no open task that could report", tx.Actor())
	}
	message, err := pack(m)
	if err != nil {
		return err
	}
	report := &runpb.Report{
		Step: task.Label, Round: info.GetRound(), Attempt: uint32(task.Attempt), Time: stamp(tx.Now()), Message: message,
	}
	journal.AddReport(tx, task.ID, report, ReportsMax, ReportsBytesMax)
	return nil
}

func readProgress(v view, m *runpb.ProgressRequest) (*runpb.ProgressPage, error) {
	if v.State.GetInfo() == nil {
		return nil, noRun(v.Actor())
	}
	kept := journal.KeptReports(v)
	newest := kept.GetNewest()
	after := max(m.GetAfter(), kept.GetDropped())
	if after > newest {
		return nil, actors.Reject(CodeNoReport, "%s has no report %d: its last one is %d. Another run had this ID; read from the start",
			v.Actor(), after, newest)
	}
	if last := uint64(m.GetLast()); last > 0 && last < newest-after {
		after = newest - last
	}
	page, size := &runpb.ProgressPage{}, 0
	for _, r := range journal.Reports(v, after) {
		page.Reports = append(page.Reports, r)
		size += journal.ReportSize(r)
		after = r.GetNumber()
		if size >= progressPageBytes {
			break
		}
	}
	page.Ended = v.State.GetInfo().GetEnded() && after == newest
	return page, nil
}

// Progress yields the reports of a run whose numbers are above after, in order and each once, until the run has ended;
// see [Progress]. It continues through failovers. An error is the last element.
//
//	for report, err := range Agent.Progress(ctx, client, "chat-7", 0) {
//		if err != nil {
//			return err
//		}
//		chunk := &pb.Chunk{}
//		err = report.GetMessage().UnmarshalTo(chunk)
//		...
//	}
//
// A slow loop never delays the run. If the run has dropped reports meanwhile, the next number is more than one higher.
// When a step's attempt rises, its task has started again: discard the step's earlier reports, unless the task resumes
// with [actors.LastReport].
func (w Workflow[In, Out]) Progress(ctx context.Context, client actors.Client, id string, after uint64) iter.Seq2[*runpb.Report, error] {
	return func(yield func(*runpb.Report, error) bool) {
		for position, ended := after, false; !ended; {
			page, err := w.nextReports(ctx, client, id, position)
			if err != nil {
				yield(nil, err)
				return
			}
			for _, report := range page.GetReports() {
				position = report.GetNumber()
				if !yield(report, nil) {
					return
				}
			}
			ended = page.GetEnded()
		}
	}
}

// nextReports waits for a page with reports, or for the run's end.
func (w Workflow[In, Out]) nextReports(ctx context.Context, client actors.Client, id string, after uint64) (*runpb.ProgressPage, error) {
	for page, err := range w.methods.readProgress().Live(ctx, client, id, &runpb.ProgressRequest{After: after}) {
		if err != nil || page.GetEnded() || len(page.GetReports()) > 0 {
			return page, err
		}
	}
	panic("unreachable: a live query ends with an error")
}
