package query

import (
	"errors"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// relatedMax limits each of an actor's lists: topics, watches, watchers and members.
const relatedMax = 100

// readRelated returns the first entries of those lists.
func readRelated(s *rows.Buckets) (related []*messages.Related, err error) {
	for _, bucket := range []string{protocol.TopicsBucket, protocol.WatchedBucket, protocol.WatchersBucket, protocol.MembersBucket} {
		limit := len(related) + relatedMax
		var invalid error
		err := s.Each(bucket, func(key, value []byte) bool {
			r := &messages.Related{Bucket: bucket, Name: string(key)}
			invalid = describeRelated(r, value)
			related = append(related, r)
			return invalid == nil && len(related) < limit
		})
		if err := errors.Join(err, invalid); err != nil {
			return nil, err
		}
	}
	return related, nil
}

// describeRelated adds what an operator needs of an entry's value. A member's claims and rights stay private.
func describeRelated(r *messages.Related, value []byte) error {
	if r.GetBucket() == protocol.MembersBucket {
		member := &messages.PresenceMember{}
		err := proto.Unmarshal(value, member)
		r.Caller = member.GetCaller()
		r.Since = member.GetSince()
		return err
	}
	relation := &messages.Relation{}
	err := proto.Unmarshal(value, relation)
	r.Method = relation.GetMethod()
	return err
}
