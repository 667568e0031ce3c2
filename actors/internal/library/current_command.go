package library

import (
	"cmp"
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// EntryReader reads the buckets of an actor.
type EntryReader interface {
	Get(bucket string, key []byte) (value []byte, found bool, err error)
}

// CurrentCommand returns the command that takes a send now. A message, notice or departure names the command that its relation
// had when it was sent. The receiver may since have replaced that command, or ended the relation.
func CurrentCommand(sent string, d *messages.Delivery, receiver EntryReader, hints *Hints) string {
	id := d.GetCorrelationId()
	if protocol.IsRelationMethod(sent) {
		return sent
	}
	if d.GetFromKind() == protocol.TopicKind && id != "" {
		return cmp.Or(commandOf(receiver, protocol.TopicsBucket, d.GetFromKey(), protocol.ParseTopicHeader(id).Relation), sent)
	}
	if h, isNotice := protocol.ParseNoticeHeader(id); isNotice {
		return cmp.Or(commandOf(receiver, protocol.WatchedBucket, d.GetFromKind()+"/"+d.GetFromKey(), h.Watch), sent)
	}
	if attachment, isDeparture := strings.CutPrefix(id, protocol.DeparturePrefix); isDeparture {
		client, _, _ := strings.Cut(attachment, " ")
		if _, found, err := receiver.Get(protocol.MembersBucket, []byte(client)); !found && err == nil {
			return protocol.DroppedMethod
		}
		return cmp.Or(hints.Departure, sent)
	}
	return sent
}

// commandOf returns the command of a subscription or watch; "" if its entry can't be read.
func commandOf(receiver EntryReader, bucket, key string, id uint64) string {
	value, found, err := receiver.Get(bucket, []byte(key))
	r := &messages.Relation{}
	switch {
	case err != nil || proto.Unmarshal(value, r) != nil:
		return ""
	case !found || uint64(r.GetId()) != id:
		return protocol.DroppedMethod
	}
	return r.GetMethod()
}
