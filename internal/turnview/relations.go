package turnview

import (
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// interactions returns apitypes.TurnView.Interactions.
func interactions(t *messages.Turn) (list []string) {
	for query := range strings.FieldsSeq(t.GetAsked()) {
		list = append(list, "asked "+query)
	}
	for _, s := range t.GetSends() {
		switch {
		case s.GetKind() == protocol.TopicKind && s.GetMethod() == protocol.TopicPublish:
			list = append(list, "published to "+s.GetKey())
		case protocol.IsNotice(s):
			list = append(list, "notified "+s.GetKind()+"/"+s.GetKey())
		}
	}
	for _, w := range t.GetBuckets() {
		if w.GetBucket() == protocol.MembersBucket {
			list = append(list, memberChange(w))
		}
	}
	list = slices.Compact(append(list, RelationChanges(t)...))
	if len(list) > changesMax {
		list = append(list[:changesMax], "and more")
	}
	return list
}

// memberChange describes the new state of a member.
func memberChange(w *messages.BucketWrite) string {
	m := &messages.PresenceMember{}
	name := "member " + string(w.GetKey())
	if proto.Unmarshal(w.GetValue(), m) == nil && m.GetCaller() != "" {
		name += " (" + m.GetCaller() + ")"
	}
	switch {
	case w.GetDeleted():
		return name + " left"
	case m.GetLeaving():
		return name + " is leaving"
	case m.GetDeadline() != 0:
		return name + " lost its connection"
	}
	return name + " is connected"
}

// RelationChanges describes the subscriptions and watches that a turn has begun or ended.
func RelationChanges(t *messages.Turn) (list []string) {
	from := t.GetCause().GetDelivery()
	for _, w := range t.GetBuckets() {
		key := string(w.GetKey())
		switch ofMessage := from.GetFromKind() == protocol.TopicKind && from.GetFromKey() == key; {
		case w.GetBucket() == protocol.TopicsBucket && w.GetDeleted():
			list = append(list, "unsubscribed from "+key)
		case w.GetBucket() == protocol.TopicsBucket && !ofMessage: // a message only moves the subscriber's position
			list = append(list, "subscribed to "+key)
		case w.GetBucket() == protocol.WatchedBucket && w.GetDeleted():
			list = append(list, "stopped watching "+key)
		case w.GetBucket() == protocol.WatchedBucket && !isByNotice(w):
			list = append(list, "started watching "+key)
		}
	}
	return list
}

// isByNotice reports whether a write to a watch only records a notice.
func isByNotice(w *messages.BucketWrite) bool {
	r := &messages.Relation{}
	return proto.Unmarshal(w.GetValue(), r) == nil && r.GetByNotice()
}
