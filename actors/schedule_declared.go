package actors

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// Schedule declares a schedule that exists from the start, without a first call. The command runs at
// the actor with this key, exactly once in the cluster for each due time.
//
//	actors.Schedule(report, "sales", &pb.ReportRequest{}, actors.Cron("0 9 * * MON-FRI", "Europe/Berlin"))
//
// [Cron] or [Every] say when, [In] sets the delay before the schedule begins, and [OnDowntime] the
// policy for missed runs. The schedule has the command's name unless [Named] sets another name.
//
// Only the declaration controls the schedule. It continues if the actor is deleted, and a turn that
// tries to cancel or replace it fails. A release that adds, changes or removes the declaration takes
// effect once all nodes run it.
//
// An interval counts from the start of the schedule, and In(0) adds a run at the start. [Define] panics on a bad
// expression, zone or key, a missing handler, or a duplicate name. A program can declare about 500 schedules (32 KiB
// of kinds, keys and names), which count toward [MaxTimers].
//
// A changed declaration needs no new [Version]. 'ringmaster kinds describe' lists the declared schedules, and a master logs why
// one has not started after ten seconds. If a client calls the command, [Tx.Due] is zero.
func Schedule[Req, Rep proto.Message](c Command[Req, Rep], key string, msg Req, options ...SendOption) Option {
	return option(func(b *Behavior) {
		if slices.Contains(options, nil) {
			programmerError(b.kind, "Schedule(%s, %.40q): an option is nil", c, key)
		}
		request := definedType[Req](b.kind, "the request of "+c.name)
		s := &declaredSchedule{command: method{c.kind, c.name, false}, key: key, spec: specOf(options), request: request.Descriptor()}
		s.name = cmp.Or(s.spec.name, c.name)
		var err error
		s.payload, err = encode(msg)
		if err != nil {
			s.spec.err = fmt.Errorf("the message does not encode: %s", plainText(err))
		}
		// Each process packs the message itself, and nodes run a schedule only if their timers are equal.
		s.payload = protocol.Canonical(request, s.payload)
		b.schedules = append(b.schedules, s)
	})
}

// declaredSchedule is the result of one [Schedule].
type declaredSchedule struct {
	command   method
	request   protoreflect.MessageDescriptor
	key, name string
	payload   []byte
	spec      *sendSpec
}

// checkSchedules checks the declared schedules, once all methods are known.
func (b *Behavior) checkSchedules() {
	slices.SortStableFunc(b.schedules, compareSchedules)
	for i, s := range b.schedules {
		err := s.check(b)
		if err == nil && i > 0 && compareSchedules(s, b.schedules[i-1]) == 0 {
			err = fmt.Errorf("the actor has two schedules named %q; give one another name with actors.Named", s.name)
		}
		if err != nil {
			programmerError(b.kind, "Schedule(%s.%s, %.40q): %s", s.command.kind, s.command.name, s.key, textOf(err))
		}
	}
}

func compareSchedules(a, b *declaredSchedule) int {
	return cmp.Or(strings.Compare(a.key, b.key), strings.Compare(a.name, b.name))
}

func (s *declaredSchedule) check(b *Behavior) error {
	const nameBytesMax = TimerNameBytesMax - len(protocol.ScheduleTimerPrefix)
	switch m, spec := b.byName[s.command.name], s.spec; {
	case s.command.kind != b.kind:
		return fmt.Errorf("the command belongs to another kind; declare the schedule in the behavior of %s", s.command.kind)
	case m == nil || m.Query:
		return errors.New("the command has no handler; add one with actors.On")
	case m.Request.Descriptor() != s.request:
		return fmt.Errorf("the message is a %s, and the handler takes a %s", s.request.FullName(), m.Request.Descriptor().FullName())
	case spec.err != nil:
		return spec.err
	case spec.cron == nil && spec.every == 0:
		return errors.New("it does not repeat; add actors.Cron or actors.Every")
	case spec.cron != nil && spec.every > 0:
		return errors.New("a schedule repeats by Cron or by Every, not both")
	case !spec.at.IsZero():
		return errors.New("At is not for declared schedules; choose the times with actors.Cron")
	case spec.sendOnlyOption() != "":
		return fmt.Errorf("%s is for sends, not for schedules", spec.sendOnlyOption())
	case len(s.name) > nameBytesMax:
		return fmt.Errorf("its name has %d bytes; at most %d are allowed", len(s.name), nameBytesMax)
	case len(s.payload) > b.effectsBytesMax:
		return fmt.Errorf("the message has %d bytes, more than the %d that actors.MaxEffects allows", len(s.payload), b.effectsBytesMax)
	}
	return ValidateKey(s.key)
}

// Schedules is for the engine: it returns the timers of the declared schedules if they begin at start, by the keys of
// their actors and sorted by name. See [Schedule].
func (b *Behavior) Schedules(start time.Time) map[string][]*messages.TimerChange {
	byKey := map[string][]*messages.TimerChange{}
	for _, s := range b.schedules {
		byKey[s.key] = append(byKey[s.key], &messages.TimerChange{
			Name: protocol.ScheduleTimerPrefix + s.name, Timer: s.spec.timer(start, s.command.name, s.payload),
		})
	}
	return byKey
}

// refuseDeclared fails a turn that changes a timer with the name of a declared schedule. Otherwise, the
// schedule would continue beside the new timer, or in spite of the cancellation.
func (t *turn) refuseDeclared(what, name string) {
	a := t.activation
	if len(a.behavior.schedules) == 0 || a.timers[protocol.ScheduleTimerPrefix+name] == nil {
		return
	}
	if _, found := slices.BinarySearchFunc(a.behavior.schedules, &declaredSchedule{key: a.id.Key, name: name}, compareSchedules); found {
		t.misuse("%s(%q): actors.Schedule declares that schedule, so a turn can neither cancel nor replace it", what, name)
	}
}
