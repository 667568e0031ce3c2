package schema

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/internal/attempt"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// The sorts of a messages.Declaration. Backups store them, so a sort keeps its name and the form of its values.
const (
	PublicEvent = "public event"
	Broadcast   = "broadcast"
	Join        = "join command"
	Topic       = "topic"
	Service     = "service"
	KeyField    = "key field"
	Stream      = "streaming method"
	Index       = "index"
	Schedule    = "schedule"
	Limit       = "limit"
	Option      = "option"
	TaskReport  = "task report"
	TaskLimit   = "task limit"
	TaskPolicy  = "task policy"
)

// sorts are those that [Describe] lists.
var sorts = []string{
	PublicEvent, Broadcast, Join, Topic, Service, KeyField, Stream, Index, Schedule, Limit, Option, TaskReport, TaskLimit, TaskPolicy,
}

// declarations returns what a behavior declares besides its messages.KindDescription, and the topics that it can use.
func (d *describer) declarations(b *actors.Behavior) (list []*messages.Declaration) {
	add := func(sort, name string) *messages.Declaration {
		list = append(list, &messages.Declaration{Sort: sort, Kind: b.Kind(), Name: name})
		return list[len(list)-1]
	}
	for _, name := range slices.Sorted(maps.Keys(b.PublicEvents())) {
		add(PublicEvent, name).Message = d.name(b.PublicEvents()[name].Descriptor())
	}
	for _, name := range slices.Sorted(maps.Keys(b.Broadcasts())) {
		add(Broadcast, name).Message = d.name(b.Broadcasts()[name].Descriptor())
	}
	if join := b.JoinMethod(); join != nil {
		add(Join, join.Name)
	}
	if s := b.Service(); s != nil {
		add(Service, s.Name).Value = "the key header " + strings.ToLower(s.KeyHeader)
		for _, m := range s.Methods {
			if m.KeyField != nil {
				add(KeyField, m.Name).Value = fmt.Sprint("number ", m.KeyField.Number())
			}
		}
		for _, m := range s.Live {
			add(Stream, m.Name).Value = strings.TrimPrefix(m.Path, "/"+s.Name+"/")
		}
	}
	for _, x := range b.Indexes() {
		add(Index, x.Name)
	}
	for key, timers := range b.Schedules(time.Unix(0, 0)) {
		for _, c := range timers {
			add(Schedule, strings.TrimPrefix(c.GetName(), protocol.ScheduleTimerPrefix)).Value = scheduleValue(key, c.GetTimer())
		}
	}
	if b.Hints().KeepsInputs {
		add(Option, "KeepInputs")
	}
	for _, t := range b.Works() {
		if t.Report != nil {
			add(TaskReport, t.Name).Message = d.name(t.Report.Descriptor())
		}
		if t.Limits != nil {
			add(TaskLimit, t.Name).Value = limitValue(t.Limits.All) + ", by key " + limitValue(t.Limits.ByKey)
		}
		if p := t.Policy; p != (actors.TaskPolicy{}) {
			add(TaskPolicy, t.Name).Value = fmt.Sprintf("{MaxAttempts:%d Backoff:%v MaxBackoff:%v Timeout:%v Concurrency:%d}",
				p.MaxAttempts, p.Backoff, p.MaxBackoff, p.Timeout, p.Concurrency)
		}
	}
	return slices.Concat(list, limitsOf(b), topicsOf(b))
}

func limitValue(l attempt.Limit) string {
	return fmt.Sprintf("{Rate:%d Per:%v Concurrency:%d}", l.Rate, l.Per, l.Concurrency)
}

func scheduleValue(key string, t *messages.Timer) string {
	if t.GetCron() != "" {
		return fmt.Sprintf("%s of %q at %q in %s", t.GetMethod(), key, t.GetCron(), t.GetZone())
	}
	return fmt.Sprintf("%s of %q every %v", t.GetMethod(), key, time.Duration(t.GetEvery()))
}

// TurnLimitDefault repeats the nodes' default time limit for a turn.
const TurnLimitDefault = 10 * time.Second

func limitsOf(b *actors.Behavior) []*messages.Declaration {
	kind := b.Kind()
	declared := b.Hints().Declared
	list := []*messages.Declaration{
		Bound(Limit, kind, "MaxState", b.MaxState()), Bound(Limit, kind, "MaxTimers", b.MaxTimers()),
		Bound(Limit, kind, "MaxReply", declared.MaxReply), Bound(Limit, kind, "MaxValue", declared.MaxValue),
		Bound(Limit, kind, "MaxEffects", declared.MaxEffects), Bound(Limit, kind, "TurnLimit", cmp.Or(b.TurnLimit(), TurnLimitDefault)),
	}
	if declared.Grace > 0 {
		list = append(list, Period(Limit, kind, "grace", declared.Grace))
	}
	if w := b.Hints().Workflow; w != nil {
		list = append(list, Period(Limit, kind, "Deadline", w.Deadline), Period(Limit, kind, "Retention", w.Retention))
	}
	return list
}

// Bound returns the declaration of a number that is safe to raise.
func Bound[N ~int | ~int64 | ~uint64](sort, kind, name string, n N) *messages.Declaration {
	return &messages.Declaration{Sort: sort, Kind: kind, Name: name, Value: fmt.Sprint(n), Limit: int64(n)}
}

// Period is like [Bound], but 0 means that there is no limit.
func Period(sort, kind, name string, period time.Duration) *messages.Declaration {
	if period == 0 {
		return &messages.Declaration{Sort: sort, Kind: kind, Name: name, Value: "none", Limit: math.MaxInt64}
	}
	return Bound(sort, kind, name, period)
}

// topicsOf adds no files: the command of a subscriber has the topic's message as its request.
func topicsOf(b *actors.Behavior) (list []*messages.Declaration) {
	if actors.ReservedKind(b.Kind()) { // a node defines these, perhaps after handlers have created tokens
		return nil
	}
	for _, t := range b.Hints().Declared.Topics {
		list = append(list, &messages.Declaration{Sort: Topic, Name: t.Name, Message: string(proto.MessageName(t.Message))})
	}
	return list
}

// distinct sorts declarations, and removes repeated ones.
func distinct(list []*messages.Declaration) []*messages.Declaration {
	compare := func(a, b *messages.Declaration) int {
		return cmp.Or(cmp.Compare(a.GetKind(), b.GetKind()), cmp.Compare(a.GetSort(), b.GetSort()), cmp.Compare(a.GetName(), b.GetName()),
			cmp.Compare(a.GetMessage(), b.GetMessage()), cmp.Compare(a.GetValue(), b.GetValue()))
	}
	slices.SortStableFunc(list, compare)
	return slices.CompactFunc(list, func(a, b *messages.Declaration) bool { return compare(a, b) == 0 })
}

// Declared returns the declarations with a sort, kind and name. Only topics and schedules can have several.
func Declared(all []*messages.Declaration, sort, kind, name string) (list []*messages.Declaration) {
	for _, d := range all {
		if d.GetName() == name && d.GetKind() == kind && d.GetSort() == sort {
			list = append(list, d)
		}
	}
	return list
}
