package protocol

import (
	"errors"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/ringmaster/ringmaster/messages"
)

// The buckets in which an actor has its relations; see actors/relations.go. No user's bucket can have these names.
const (
	// TopicsBucket is keyed by the topics that the actor subscribes to.
	TopicsBucket = "~topics"
	// WatchedBucket and WatchersBucket are keyed by KIND/KEY.
	WatchedBucket  = "~watched"
	WatchersBucket = "~watchers"
	// CountsBucket has a messages.RelationCounts under CountsKey; see also SummaryKey.
	CountsBucket = "~counts"
	CountsKey    = "relations"
)

// IsRelationBucket reports whether a bucket is one of those. Like timers, relations are not data that exports, feeds and
// repairs copy: each has its other end at another actor.
func IsRelationBucket(name string) bool { return strings.HasPrefix(name, "~") }

// DataWrites returns the writes of a turn without those of relations, which sort last.
func DataWrites(t *messages.Turn) []*messages.BucketWrite {
	writes := t.GetBuckets()
	for len(writes) > 0 && IsRelationBucket(writes[len(writes)-1].GetBucket()) {
		writes = writes[:len(writes)-1]
	}
	return slices.Clip(writes)
}

// ChangesData reports whether a turn wrote the state or the buckets of its actor, or deleted it.
func ChangesData(t *messages.Turn) bool { return t.GetState() != nil || len(DataWrites(t)) > 0 }

// The commands with which every behavior maintains its relations. They run no user code, and need no state.
const (
	// WatchMethod and UnwatchMethod go from a watcher to the watched actor. WatchEndedMethod follows the last notice.
	WatchMethod      = "(watch)"
	UnwatchMethod    = "(unwatch)"
	WatchEndedMethod = "(after notice)"
	// FailingMethod takes the master's verdict on an actor, as a notice.
	FailingMethod = "(failing)"
	// ProbeMethod makes a subscriber acknowledge a batch again.
	ProbeMethod = "(probe)"
	// ReconcileMethod makes an actor restate its relations; see actors/reconcile.go. It sends RewatchMethod to the actors that
	// it watches, and ProbeWatchMethod to its watchers.
	ReconcileMethod  = "(reconcile)"
	RewatchMethod    = "(rewatch)"
	ProbeWatchMethod = "(probe watch)"
	// DroppedMethod replaces the command of a message, notice or departure whose relation has ended.
	DroppedMethod = "(dropped)"
)

// IsRelationMethod reports whether a method is one of those, or maintains the members of an actor.
func IsRelationMethod(name string) bool {
	return strings.HasPrefix(name, "(") && slices.Contains([]string{
		WatchMethod, UnwatchMethod, WatchEndedMethod, FailingMethod, ProbeMethod,
		ReconcileMethod, RewatchMethod, ProbeWatchMethod, DroppedMethod,
		ResumeMethod, RightsMethod, DetachMethod, LeaseExpiredMethod, CheckMembersMethod, AfterDeparturesMethod,
	}, name)
}

// BeginsWatch reports whether a method can add a watcher to its actor.
func BeginsWatch(name string) bool { return name == WatchMethod || name == RewatchMethod }

// NoticePrefix starts the correlation ID of a notice; see [NoticeHeader].
const NoticePrefix = "\x00watch "

// NoticeHeader is the correlation ID of a notice.
type NoticeHeader struct {
	// Watch and Renewals are from the watched actor's messages.Relation.
	Watch, Renewals uint64
	// Restated means that the watcher may already know what the notice says.
	Restated bool
}

// Encode returns the correlation ID. Below level 6, it has only Watch.
func (h NoticeHeader) Encode() string {
	text := NoticePrefix + strconv.FormatUint(h.Watch, 10)
	if h.Renewals > 0 || h.Restated {
		text += " " + strconv.FormatUint(h.Renewals, 10)
	}
	if h.Restated {
		text += " restated"
	}
	return text
}

// ParseNoticeHeader reverses [NoticeHeader.Encode].
func ParseNoticeHeader(text string) (h NoticeHeader, isNotice bool) {
	text, isNotice = strings.CutPrefix(text, NoticePrefix)
	if !isNotice {
		return h, false
	}
	watch, rest, _ := strings.Cut(text, " ")
	renewals, _, restated := strings.Cut(rest, " ")
	h.Watch, _ = strconv.ParseUint(watch, 10, 64)
	h.Renewals, _ = strconv.ParseUint(renewals, 10, 64)
	h.Restated = restated
	return h, true
}

// IsNotice reports whether a send, which may be nil, is a notice.
func IsNotice(s *messages.Send) bool { return strings.HasPrefix(s.GetCorrelationId(), NoticePrefix) }

// IsAboutRelation reports whether the runtime has made an actor's send, for a topic, a watch or a member.
func IsAboutRelation(s *messages.Send) bool {
	return IsHiddenKind(s.GetKind()) || IsRelationMethod(s.GetMethod()) || IsNotice(s) || IsDeparture(s)
}

const (
	// FailingTimer is set while an actor's watchers know it as failing, so that any master ends that state. Its payload is
	// their notice.
	FailingTimer = "~failing"
	// FailingAfter is the number of failures from which an actor is failing.
	FailingAfter = 3
	// FailuresCountFor is the pause after which that count starts again.
	FailuresCountFor = time.Minute
	// RecoveredAfter is how long an actor must not fail to have recovered. It limits the notices about a flapping actor.
	RecoveredAfter = 10 * time.Second
)

// ErrUnreadableState is the cause of the error of an actor whose state can't be decoded or upgraded. It counts as a failure.
var ErrUnreadableState = errors.New("the state is unreadable")

// IsRuntimeTimer reports whether a timer belongs to the runtime, and not to its actor's code.
func IsRuntimeTimer(c *messages.TimerChange) bool { return IsExpiry(c) || IsRelationTimer(c.GetName()) }

// IsRelationTimer reports whether the timer with a name runs one of the methods of [IsRelationMethod].
func IsRelationTimer(name string) bool { return name == FailingTimer || name == PresenceTimer }
