package rehearsal

import (
	"fmt"
	"slices"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/internal/english"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/internal/schema"
	"github.com/ringmaster/ringmaster/messages"
)

const (
	// overdueAfter is how long a timer was due before the backup if it counts as failing. A node
	// reports it sooner, but a backlog should not hide what the release breaks.
	overdueAfter = 5 * time.Minute
)

// storedCall is the call of a method that a timer, send or task has stored.
type storedCall struct {
	check        string
	kind, method string
	// user completes "the program has no command Pay, which ...".
	user string
	// payload is the request, unless the call is for a result, which does not exist yet.
	payload   []byte
	forResult bool
	// result is the message that the method will get from the program's own task or method, if that is known.
	result protoreflect.MessageType
	// mayQuery is set if the method can be a query.
	mayQuery bool
}

// checkCall passes the problem of a call to report, if it has one. It returns the method, or nil.
func (r *Rehearsal) checkCall(c storedCall, report func(p Problem, err error)) *actors.Method {
	p := Problem{Check: c.check, Kind: c.kind, Subject: c.method, Severity: Breaks}
	b := r.Behaviors[c.kind]
	if b == nil {
		p.Text = fmt.Sprintf("The program lacks this kind, but %s its method %s.", c.user, c.method)
		p.Advice = fmt.Sprintf("Keep the behavior until no %s uses it.", c.check)
		report(p.existingIf(r.deployed.lacks(c.kind, 1)), nil)
		return nil
	}
	m, found := b.Method(c.method)
	if !found || (m.Query && !c.mayQuery) {
		p.Text = fmt.Sprintf("The program has no command %s, which %s.", c.method, c.user)
		if found {
			p.Text = fmt.Sprintf("%s is a query, but %s it as a command.", c.method, c.user)
		}
		p.Advice = fmt.Sprintf("Keep the command under its name until no %s uses it.", c.check)
		report(p.existingIf(r.deployed.lacksMethod(c.kind, c.method, !c.mayQuery)), nil)
		return nil
	}
	if c.forResult {
		if c.result != nil && !reads(m.Request.Descriptor(), c.result.Descriptor()) {
			p.Text = fmt.Sprintf("%s takes a %s, but %s it with a %s.",
				c.method, m.Request.Descriptor().FullName(), c.user, c.result.Descriptor().FullName())
			p.Advice = "Give the new message a new task or method, and keep the old one for a release."
			report(p, nil)
		}
	} else if err := decodeRequest(m.Request, c.payload); err != nil {
		p.Text = fmt.Sprintf("%s takes a %s, but %s it with a request that does not decode as one.",
			c.method, m.Request.Descriptor().FullName(), c.user)
		p.Advice = keepFields
		report(p, err)
	}
	return m
}

const keepFields = "Keep the numbers and types of the request's fields."

func decodeRequest(as protoreflect.MessageType, payload []byte) error {
	return protocol.DecodeStored(payload, as.New().Interface())
}

// reads reports whether a handler understands a message, perhaps of another type. A handler whose
// request has no fields, as in workflows, takes anything.
func reads(request, sent protoreflect.MessageDescriptor) bool {
	if request.FullName() == sent.FullName() || request.Fields().Len() == 0 {
		return true
	}
	changes, kept := schema.CompareFields(sent, request)
	return len(kept) > 0 && !slices.ContainsFunc(changes, func(c schema.FieldChange) bool {
		return c.Type != schema.Removed || c.New != nil
	})
}

func withError(detail string, err error) string {
	if err == nil {
		return detail
	}
	return detail + ": " + plainError(err)
}

func timeText(nanos int64) string { return time.Unix(0, nanos).UTC().Format(time.RFC3339) }

// checkTimers checks the timers that an actor's handlers have set.
func (r *Rehearsal) checkTimers(a *Actor, timers []*messages.TimerChange) {
	if !a.served() {
		return
	}
	for _, c := range timers {
		if protocol.IsScheduleTimer(c.GetName()) || protocol.IsRuntimeTimer(c) {
			continue
		}
		r.tally.of(a.ID.Kind).timers.Add(1)
		timer := c.GetTimer()
		detail := func() string { return fmt.Sprintf("timer %q, due %s", c.GetName(), timeText(timer.GetDue())) }
		overdue := timer.GetDue() < r.Now.Add(-overdueAfter).UnixNano() && !protocol.IsPaused(r.Manifest.GetTable(), protocol.PauseTimers)
		r.checkCall(storedCall{
			check: "timer", kind: a.ID.Kind, method: timer.GetMethod(), user: "stored timers call", payload: timer.GetPayload(),
		}, func(p Problem, err error) {
			// Without a description of the deployed program, the delay is the only sign that it fails too.
			a.Report(p.existingIf(overdue && !r.deployed.describes()), withError(detail(), err))
			overdue = false
		})
		if overdue {
			a.Report(Problem{
				Check: "timer", Subject: timer.GetMethod(),
				Text:   "These timers were overdue at the time of the backup.",
				Advice: "See 'ringmaster failing'.",
			}.existingIf(true), detail())
		}
	}
}

// checkRelations checks the commands that take an actor's messages from topics, and its notices.
func (r *Rehearsal) checkRelations(a *Actor) {
	if !a.served() {
		return
	}
	check := func(bucket string, c storedCall) {
		c.kind, c.forResult = a.ID.Kind, true
		_ = a.Buckets.Scan(bucket, nil, nil, false, func(key, value []byte) bool { // a failed read ends the rehearsal
			c.method = decodeAgain(value, &messages.Relation{}).GetMethod()
			r.checkCall(c, func(p Problem, _ error) { a.Report(p, c.check+" "+string(key)) })
			return true
		})
	}
	check(protocol.TopicsBucket, storedCall{check: "topic", user: "topics call"})
	check(protocol.WatchedBucket, storedCall{check: "watch", user: "watches call", result: (&actors.Notice{}).ProtoReflect().Type()})
	r.checkMembers(a)
}

// checkMembers checks that an actor's members can still leave, and use their rights.
func (r *Rehearsal) checkMembers(a *Actor) {
	summary, found, _ := a.Buckets.Get(protocol.CountsBucket, []byte(protocol.SummaryKey)) // a failed read ends the rehearsal
	if !found {
		return
	}
	if a.Behavior.JoinMethod() == nil {
		r.checkCall(storedCall{
			check: "member", user: "the departures of members call", kind: a.ID.Kind, forResult: true,
			method: decodeAgain(summary, &messages.PresenceSummary{}).GetLeave(), result: (&actors.Departure{}).ProtoReflect().Type(),
		}, func(p Problem, _ error) { a.Report(p, "it has members") })
		return
	}
	_ = a.Buckets.Scan(protocol.MembersBucket, nil, nil, false, func(id, value []byte) bool {
		rights := decodeAgain(decodeAgain(value, &messages.PresenceMember{}).GetRights(), &actors.Rights{})
		for _, name := range slices.Concat(rights.GetSend(), rights.GetListen()) {
			if a.Behavior.Broadcasts()[name] == nil {
				a.Report(Problem{
					Check: "member", Subject: name, Severity: Note,
					Text:   "Members have rights for the broadcast " + name + ", which the program lacks.",
					Advice: "Members keep their rights until they leave. Keep the broadcast until then, or call tx.SetRights.",
				}, "member "+string(id))
				return false
			}
		}
		return true
	})
}

// checkTasks checks an actor's unfinished tasks, and the commands that take their outcomes.
func (r *Rehearsal) checkTasks(a *Actor, tasks []*messages.Work) {
	if !a.served() {
		return
	}
	for _, w := range tasks {
		r.tally.of(a.ID.Kind).tasks.Add(1)
		report := func(p Problem, err error) {
			detail := "task " + w.GetName()
			if w.GetLabel() != "" {
				detail += fmt.Sprintf(" with the label %q", w.GetLabel())
			}
			a.Report(p, withError(detail, err))
		}
		r.checkCall(storedCall{
			check: "task", kind: a.ID.Kind, method: w.GetDone(), user: "unfinished tasks call",
			forResult: true, result: r.checkTaskFunction(a, w, report),
		}, report)
		if c := w.GetIfFailed(); c != nil {
			r.checkCall(storedCall{
				check: "task", kind: a.ID.Kind, method: c.GetMethod(),
				user: "the IfFailed of unfinished tasks calls", payload: c.GetPayload(),
			}, report)
		}
		if last := w.GetState().GetCheckpoint(); w.GetOnProgress() != "" {
			r.checkCall(storedCall{
				check: "task", kind: a.ID.Kind, method: w.GetOnProgress(), user: "the OnProgress of unfinished tasks calls",
				payload: last, forResult: len(last) == 0,
			}, report)
		}
		if state := w.GetState(); state.GetFailures() > 0 && !w.GetStopped() {
			a.Report(Problem{
				Check: "task", Subject: w.GetName(),
				Text:   "These tasks were being retried at the time of the backup.",
				Advice: "See 'ringmaster tasks'.",
			}.existingIf(true), english.Count(int(state.GetFailures()), "failure")+": "+state.GetLastError().GetMessage())
		}
	}
}

// checkTaskFunction checks that a task can run. It returns the type of its result, or nil.
func (r *Rehearsal) checkTaskFunction(a *Actor, w *messages.Work, report func(Problem, error)) protoreflect.MessageType {
	if w.GetStopped() { // its function never starts again
		return nil
	}
	p := Problem{Check: "task", Subject: w.GetName(), Severity: Breaks}
	task, found := a.Behavior.Work(w.GetName())
	if !found {
		p.Text = fmt.Sprintf("The program has no task %s, so these unfinished tasks wait forever.", w.GetName())
		p.Advice = "Keep the task under its name until all have ended."
		report(p.existingIf(r.deployed.lacksTask(a.ID.Kind, w.GetName())), nil)
		return nil
	}
	if err := proto.Unmarshal(w.GetPayload(), task.Request.New().Interface()); err != nil {
		p.Text = fmt.Sprintf("The stored request does not decode as %s, so these unfinished tasks fail.",
			task.Request.Descriptor().FullName())
		p.Advice = keepFields
		report(p, err)
	}
	return task.Result
}

// checkSend checks an undelivered send, and the commands of its sender that take the answer.
func (r *Rehearsal) checkSend(s *messages.Send) {
	r.tally.of(s.GetKind()).sends.Add(1)
	to := actors.ActorID{Kind: s.GetKind(), Key: s.GetKey()}
	from := actors.ActorID{Kind: s.GetFromKind(), Key: s.GetFromKey()}
	m := r.checkCall(storedCall{
		check: "send", kind: to.Kind, method: s.GetMethod(), user: "undelivered sends call", payload: s.GetPayload(),
		mayQuery: s.GetReplyTo() != "" && !r.deployed.hasMethod(to.Kind, s.GetMethod(), true),
	}, func(p Problem, err error) { r.Report(p, to.Key, withError("from "+from.String(), err)) })

	atSender := func(p Problem, err error) {
		r.Report(p, from.Key, withError(fmt.Sprintf("%s to %s", s.GetMethod(), to), err))
	}
	if c := s.GetIfRejected(); c != nil && from.Kind != protocol.TopicKind {
		r.checkCall(storedCall{
			check: "send", kind: from.Kind, method: c.GetMethod(),
			user: "the IfRejected of undelivered sends calls", payload: c.GetPayload(),
		}, atSender)
	}
	if command := notifiedBy(s, m); command != "" {
		r.checkCall(notification(from.Kind, command), atSender)
	}
	if s.GetReplyTo() != "" {
		reply := storedCall{
			check: "send", kind: from.Kind, method: s.GetReplyTo(), user: "the ReplyTo of undelivered sends calls", forResult: true,
		}
		if m != nil {
			reply.result = m.Reply
		}
		r.checkCall(reply, atSender)
	}
}
