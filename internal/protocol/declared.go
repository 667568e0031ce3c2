package protocol

import (
	"fmt"
	"hash/fnv"
	"maps"
	"slices"
	"strings"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/messages"
)

const (
	// ScheduleTimerPrefix precedes a schedule's name in the name of its timer.
	ScheduleTimerPrefix = "~declared/"
	// ScheduleMethod is the method that the log records for a turn that only starts, changes or ends the
	// schedules of an actor. No handler can have this name.
	ScheduleMethod = "declare schedules"
	// listBytesMax limits the schedules of a program to half of a link's first message.
	listBytesMax = 32 << 10
)

// IsScheduleTimer reports whether a timer's name belongs to a declared schedule.
//
// A declared schedule is stored as an ordinary periodic timer, under a name that handlers can't choose. The
// timer belongs to the declaration and not to the actor: it can exist without the actor's row, and it outlasts
// the actor's deletion.
func IsScheduleTimer(timer string) bool { return strings.HasPrefix(timer, ScheduleTimerPrefix) }

// ScheduleDigest identifies everything about a timer but its next run.
func ScheduleDigest(timer *messages.Timer) uint64 {
	timer = proto.CloneOf(timer)
	timer.Due = 0
	data, _ := proto.MarshalOptions{Deterministic: true}.Marshal(timer) // its texts were validated
	hash := fnv.New64a()
	hash.Write(data)
	return hash.Sum64()
}

// SameTimes reports whether two timers repeat in the same way.
func SameTimes(a, b *messages.Timer) bool {
	return a.GetEvery() == b.GetEvery() && a.GetCron() == b.GetCron() && a.GetZone() == b.GetZone()
}

// ScheduleDeclarer is the part of an actors.Behavior that declares schedules.
type ScheduleDeclarer interface {
	Kind() string
	Schedules(start time.Time) map[string][]*messages.TimerChange
}

// DeclaredSchedules returns the schedules of a program, as nodes announce them to each other.
func DeclaredSchedules[B ScheduleDeclarer](behaviors []B) (list []*messages.DeclaredSchedule) {
	for _, b := range behaviors {
		byKey := b.Schedules(time.Unix(0, 0))
		for _, key := range slices.Sorted(maps.Keys(byKey)) {
			for _, c := range byKey[key] {
				list = append(list,
					&messages.DeclaredSchedule{Kind: b.Kind(), Key: key, Timer: c.GetName(), Digest: ScheduleDigest(c.GetTimer())})
			}
		}
	}
	return list
}

// CheckSchedulesSize returns an error if a node can't announce that many schedules.
func CheckSchedulesSize(list []*messages.DeclaredSchedule) error {
	if size := proto.Size(&messages.LinkHello{Schedules: list}); size > listBytesMax {
		return fmt.Errorf("the behaviors declare %d schedules, whose kinds, keys and names take %d bytes; "+
			"at most %d are allowed. Let a command set the others (Command.Schedule)",
			len(list), size, listBytesMax)
	}
	return nil
}
