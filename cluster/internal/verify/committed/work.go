package committed

import (
	"cmp"
	"slices"
	"strings"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// Work is a send, timer or task that a turn has started. One of the three is set.
type Work struct {
	By    *Turn
	Send  *messages.Send
	Timer *messages.TimerChange
	Task  *messages.Work
}

// Actor is the actor that handles the work.
func (w Work) Actor() actors.ActorID {
	if w.Send != nil {
		return actors.ActorID{Kind: w.Send.GetKind(), Key: w.Send.GetKey()}
	}
	return w.By.Actor
}

// Started returns the work that the turn has started.
func (r *Turn) Started() (list []Work) {
	for _, s := range r.Message.GetSends() {
		list = append(list, Work{By: r, Send: s})
	}
	for _, c := range r.Message.GetTimers() {
		if c.GetTimer() != nil {
			list = append(list, Work{By: r, Timer: c})
		}
	}
	for _, task := range r.Message.GetWorks() {
		list = append(list, Work{By: r, Task: task})
	}
	return list
}

// OpenWork returns the work that has not ended, oldest first.
func (l *Log) OpenWork() []Work {
	list := l.PausedMessages()
	for _, st := range l.streams {
		for _, queue := range st.queues {
			for _, s := range queue {
				list = append(list, s.work())
			}
		}
	}
	for _, timers := range l.timers {
		for _, set := range timers {
			list = append(list, set.work())
		}
	}
	for _, record := range l.tasks {
		if record.done == nil {
			list = append(list, record.work())
		}
	}
	slices.SortFunc(list, func(a, b Work) int {
		return cmp.Or(cmp.Compare(a.By.before, b.By.before),
			cmp.Compare(a.By.number, b.By.number), rows.CompareActors(a.By.Actor, b.By.Actor),
			cmp.Compare(a.Timer.GetName(), b.Timer.GetName()), cmp.Compare(a.Task.GetId(), b.Task.GetId()),
			cmp.Compare(a.Send.GetPartition(), b.Send.GetPartition()), cmp.Compare(a.Send.GetSequence(), b.Send.GetSequence()))
	})
	return list
}

func (s *sendRecord) work() Work { return Work{By: s.by, Send: s.send} }

func (s *timerSet) work() Work { return Work{By: s.by, Timer: s.change} }

func (t *taskRecord) work() Work { return Work{By: t.by, Task: t.task} }

// EndsByItself reports whether failing work is a send that will end as rejected, because it has IfRejected. That of a topic's
// send only informs the topic, which sends the message again.
func (l *Log) EndsByItself(f *messages.FailingWork) bool {
	kind, key, _ := strings.Cut(f.GetName(), "/")
	from := actors.ActorID{Kind: kind, Key: key}
	to := actors.ActorID{Kind: f.GetKind(), Key: f.GetKey()}
	return f.GetType() == messages.WorkType_WORK_TYPE_SEND && kind != protocol.TopicKind && l.handlesRejection(from, to, f.GetMethod())
}

// RetriesForever reports whether a task fails for good only if its function decides so.
func (l *Log) RetriesForever(kind, name string) bool {
	b := l.behavior(kind)
	if b == nil {
		return false
	}
	task, ok := b.Work(name)
	return ok && task.Policy.MaxAttempts == actors.UnlimitedAttempts
}

// stranded reports whether no program is left that could end some work.
func (l *Log) stranded(w Work) bool { return l.Stranded != nil && l.Stranded(w) }
