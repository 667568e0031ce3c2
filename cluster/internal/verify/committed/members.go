package committed

import (
	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

const joinsAlternate = "joins and departures alternate"

// Members returns the members of each actor, by client. The caller must not change them.
func (l *Log) Members() map[actors.ActorID]map[string]*messages.PresenceMember { return l.members }

// memberWritten checks and records the change of a member: it ends through its departure, and only then begins again.
func (l *Log) memberWritten(r *Turn, w *messages.BucketWrite) {
	client := string(w.GetKey())
	before := l.members[r.Actor][client]
	if w.GetDeleted() {
		if before != nil && !before.GetLeaving() {
			l.violate(joinsAlternate, r, "removes the member %s without a departure", client)
		}
		delete(l.members[r.Actor], client)
		return
	}
	now := &messages.PresenceMember{}
	if err := proto.Unmarshal(w.GetValue(), now); err != nil {
		l.violate(joinsAlternate, r, "stores the member %s unreadably: %v", client, err)
	}
	if before != nil && (before.GetLeaving() || before.GetSince() != now.GetSince()) {
		l.violate(joinsAlternate, r, "lets %s join or leave again before its departure", client)
	}
	if l.members[r.Actor] == nil {
		l.members[r.Actor] = map[string]*messages.PresenceMember{}
	}
	l.members[r.Actor][client] = now
}

// isMemberIndex reports whether a bucket only indexes the members.
func isMemberIndex(bucket string) bool {
	return bucket == protocol.AttachedBucket || bucket == protocol.LostBucket
}

// NextMemberCheck is when the first actor looks at its members' grace periods; 0: none has any.
func (l *Log) NextMemberCheck() (next int64) {
	for actor := range l.members {
		set := l.timers[actor][protocol.PresenceTimer]
		if set != nil && !repeats(set.change.GetTimer()) && (next == 0 || set.due() < next) {
			next = set.due()
		}
	}
	return next
}
