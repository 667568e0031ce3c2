package committed

import (
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/messages"
)

// The checks keep their own model of a task's row, so that they don't share a mistake with the engine.

// States of tasks in which guarantees are most easily violated.
const (
	// ProbeRestarted: an attempt started although the one before it had not failed.
	ProbeRestarted = "a task started again after an interruption"
	// ProbeResumed: such an attempt found a report of an earlier one.
	ProbeResumed = "an interrupted task had a report to resume from"
	// ProbeRetriedLater: the count of failures had to survive a change of masters.
	ProbeRetriedLater = "a task was retried under a later master"
)

const (
	guaranteeAttempts = "a task's attempts and failures are counted without gaps"
	guaranteeStopped  = "a stopped task starts no further attempt"
)

// taskUpdated checks the start or the failure of an attempt.
func (l *Log) taskUpdated(r *Turn, u *messages.TaskUpdate) {
	record := l.taskStep(r, u.GetId())
	if record == nil {
		return
	}
	if u.GetNode() != "" {
		l.attemptStarted(r, record, u)
	} else {
		l.attemptFailed(r, record, u)
	}
	record.setState(&messages.TaskState{
		Attempt: u.GetAttempt(), Node: u.GetNode(), Failures: u.GetFailures(), RetryAt: u.GetRetryAt(), LastError: u.GetLastError(),
		Checkpoint: record.task.GetState().GetCheckpoint(),
	})
}

func (l *Log) attemptStarted(r *Turn, record *taskRecord, u *messages.TaskUpdate) {
	before := record.task.GetState()
	if u.GetAttempt() != before.GetAttempt()+1 || u.GetFailures() != before.GetFailures() {
		l.World.Violate(guaranteeAttempts, "%s starts attempt %d after %d failures; the log has %d attempts and %d failures",
			r.Place(), u.GetAttempt(), u.GetFailures(), before.GetAttempt(), before.GetFailures())
	}
	if record.task.GetStopped() {
		l.World.Violate(guaranteeStopped, "%s starts attempt %d", r.Place(), u.GetAttempt())
	}
	if early := before.GetRetryAt() - r.time; early > 0 {
		l.World.Violate("a retry waits for its backoff", "%s starts attempt %d %v early", r.Place(), u.GetAttempt(), time.Duration(early))
	}
	if before.GetFailures() > 0 && l.World.MasterSince(r.Partition, record.by.At) {
		l.World.Reached(ProbeRetriedLater)
	}
	if before.GetNode() != "" {
		l.World.Reached(ProbeRestarted)
		if before.GetCheckpoint() != nil {
			l.World.Reached(ProbeResumed)
		}
	}
}

func (l *Log) attemptFailed(r *Turn, record *taskRecord, u *messages.TaskUpdate) {
	before := record.task.GetState()
	if before.GetNode() == "" || u.GetAttempt() != before.GetAttempt() ||
		u.GetFailures() != before.GetFailures()+1 || u.GetLastError() == nil {
		l.World.Violate(guaranteeAttempts, "%s records {%v}; the task is at {%v}", r.Place(), u, before)
	}
	if most := l.policy(r, record).MaxAttempts; most != actors.UnlimitedAttempts && int(u.GetFailures()) >= most {
		l.World.Violate("a task is retried as its policy allows",
			"%s schedules a retry after %d failures; MaxAttempts is %d", r.Place(), u.GetFailures(), most)
	}
}

// taskReported checks that the reports of the current attempt take effect once and in order.
func (l *Log) taskReported(r *Turn, report *messages.TaskReport) {
	record := l.taskStep(r, report.GetId())
	if record == nil {
		return
	}
	before := record.task.GetState()
	if before.GetNode() == "" || report.GetAttempt() != before.GetAttempt() || report.GetNumber() != before.GetReports()+1 {
		l.World.Violate("a task's reports take effect once and in order", "%s takes report %d of attempt %d; the task is at {%v}",
			r.Place(), report.GetNumber(), report.GetAttempt(), before)
		return
	}
	if r.Message.GetRejection() == nil && r.Method != record.task.GetOnProgress() {
		l.World.Violate("a task's reports reach their command", "%s stores a report without %s", r.Place(), record.task.GetOnProgress())
	}
	state := proto.CloneOf(before)
	state.Reports = report.GetNumber()
	state.ReportRejection = r.Message.GetRejection()
	if state.GetReportRejection() == nil {
		state.Checkpoint = append([]byte{}, report.GetPayload()...)
	}
	record.setState(state)
	r.payload = report.GetPayload()
	r.known = true
	l.internal(r)
}

// setState replaces the row, which earlier turns share.
func (t *taskRecord) setState(state *messages.TaskState) {
	t.task = proto.CloneOf(t.task)
	t.task.State = state
}

func (l *Log) policy(r *Turn, t *taskRecord) actors.TaskPolicy {
	if b := l.BehaviorOf(r); b != nil {
		if method, ok := b.Work(t.task.GetName()); ok {
			return method.Policy
		}
	}
	return actors.TaskPolicy{}
}

// aboutTask reports whether a handler's input describes the task of the turn, and has the failure of
// that task or of the send that the turn compensates.
func (r *Turn) aboutTask(in actors.Input) bool {
	if r.task == nil {
		return in.Task == nil && proto.Equal(in.Failure, r.request.GetRejection())
	}
	if in.Task == nil || r.task.GetUid() == "" { // before level 3, the log has no attempts
		return in.Task != nil
	}
	want := actors.TaskInfo{
		ID: r.task.GetUid(), Actor: r.Actor, Name: r.task.GetName(), Label: r.task.GetLabel(), Attempt: int(r.task.GetState().GetAttempt()),
	}
	return *in.Task == want && proto.Equal(in.Failure, r.Message.GetCause().GetWork().GetError())
}
