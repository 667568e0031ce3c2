package committed

import (
	"maps"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// The guarantees of watches. The checks of sends show that each notice then arrives once, in order.
const (
	oneNoticePerDeletion = "each watcher gets one notice of a deletion"
	noticesAlternate     = "notices of failure and recovery alternate"
	endedRelationIsQuiet = "no message or notice runs after its relation has ended"
)

// ProbeNoticed is reached for each notice of a deletion.
const ProbeNoticed = "a watcher was told of a deletion"

// relationKey is an entry of an actor's buckets of relations.
type relationKey struct{ bucket, key string }

// relation is the value of that entry.
type relation struct {
	id uint64
	// failing is what a watcher was last told. It is nil for the watcher of a backup, and for a restated one.
	failing *bool
}

// HandlesRelation reports whether the turn takes a topic's message or a notice.
func (r *Turn) HandlesRelation() bool {
	return protocol.IsNotice(r.request) || r.Message.GetCause().GetDelivery().GetFromKind() == protocol.TopicKind
}

// relationsOf checks what a turn does about topics and watches, and records it.
func (l *Log) relationsOf(r *Turn) {
	switch {
	case r.Actor.Kind == protocol.TopicKind:
		l.topicTurn(r)
		return
	case r.request == nil || !r.HandlesRelation() || protocol.IsRelationMethod(r.request.GetMethod()):
	case protocol.IsNotice(r.request):
		h, _ := protocol.ParseNoticeHeader(r.request.GetCorrelationId())
		l.stillRelated(r, relationKey{protocol.WatchedBucket, r.Origin.Actor.String()}, h.Watch)
	default:
		l.messageTaken(r)
	}
	l.relationsWritten(r)
	l.checkNotices(r)
	if r.Message.GetState().GetDeleted() {
		delete(l.relations, r.Actor)
		delete(l.members, r.Actor)
	}
	if r.Message.GetErasure() != nil {
		l.erasedAt[r.Actor] = r.Index
	}
}

// stillRelated reports whether the actor of a turn has a relation. If not, the turn must change nothing.
func (l *Log) stillRelated(r *Turn, key relationKey, id uint64) bool {
	l.markUnsearchable(r.Actor.Kind)
	has := l.related(r.Actor, key, id)
	if !has && changesActor(withoutRejectionEffects(r.Message)) {
		l.violate(endedRelationIsQuiet, r, "has effects, although its relation with %s has ended", key.key)
	}
	return has
}

func (l *Log) related(actor actors.ActorID, key relationKey, id uint64) bool {
	own := l.relations[actor][key]
	return own != nil && own.id == id
}

// relationsWritten records the relations that a turn, or the row of a backup, begins and ends.
func (l *Log) relationsWritten(r *Turn) {
	for _, w := range r.Message.GetBuckets()[len(protocol.DataWrites(r.Message)):] {
		l.markUnsearchable(r.Actor.Kind)
		key := relationKey{w.GetBucket(), string(w.GetKey())}
		value := &messages.Relation{}
		switch {
		case key.bucket == protocol.CountsBucket, isMemberIndex(key.bucket):
		case key.bucket == protocol.MembersBucket:
			l.memberWritten(r, w)
		case w.GetDeleted():
			delete(l.relations[r.Actor], key)
			if key.bucket == protocol.WatchersBucket && r.Method != protocol.UnwatchMethod {
				l.violate(oneNoticePerDeletion, r, "drops the watcher %s", key.key)
			}
		case proto.Unmarshal(w.GetValue(), value) == nil && !l.related(r.Actor, key, uint64(value.GetId())):
			if l.relations[r.Actor] == nil {
				l.relations[r.Actor] = map[relationKey]*relation{}
			}
			l.relations[r.Actor][key] = &relation{id: uint64(value.GetId())}
			if !r.restored && r.Method != protocol.RewatchMethod {
				l.relations[r.Actor][key].failing = new(false)
			}
		}
	}
}

// checkNotices compares the notices of a turn with the watches that it ends.
func (l *Log) checkNotices(r *Turn) {
	ended := l.endedWatches(r)
	for _, s := range r.Message.GetSends() {
		h, isNotice := protocol.ParseNoticeHeader(s.GetCorrelationId())
		if !isNotice {
			continue
		}
		watcher := s.GetKind() + "/" + s.GetKey()
		n := &actors.Notice{}
		_ = proto.Unmarshal(s.GetPayload(), n) // an empty notice fits no case
		failing := n.GetChange() == actors.Failing
		switch own := l.relations[r.Actor][relationKey{protocol.WatchersBucket, watcher}]; {
		case (n.GetChange() == actors.Gone || n.GetChange() == actors.Refused) && ended[watcher]:
			delete(ended, watcher)
			l.World.Reached(ProbeNoticed)
		case own == nil || (!failing && n.GetChange() != actors.Recovered):
			l.violate(oneNoticePerDeletion, r, "sends {%v} to %s without a reason", n, watcher)
		case own.failing != nil && *own.failing == failing && !h.Restated:
			l.violate(noticesAlternate, r, "sends {%v} to %s, which knows that", n, watcher)
		default:
			own.failing = &failing
		}
	}
	if len(ended) > 0 {
		l.violate(oneNoticePerDeletion, r, "sends none to %s", slices.Min(slices.Collect(maps.Keys(ended))))
	}
}

// endedWatches returns the watchers of an actor that a turn deletes, or the watcher that the turn does not accept.
func (l *Log) endedWatches(r *Turn) map[string]bool {
	if protocol.BeginsWatch(r.Method) && len(r.Message.GetBuckets()) == 0 {
		return map[string]bool{r.Origin.Actor.String(): true}
	}
	if !r.Message.GetState().GetDeleted() {
		return nil
	}
	watchers := map[string]bool{}
	for key := range l.relations[r.Actor] {
		if key.bucket == protocol.WatchersBucket {
			watchers[key.key] = true
		}
	}
	return watchers
}
