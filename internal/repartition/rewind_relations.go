package repartition

import (
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// entryRow is entry for a row.
func (r *Rewind) entryRow(id actors.ActorID, bucket string, row *messages.Row) ([]*messages.Row, error) {
	prefix := rows.RelativeKey(rows.BucketKey(0, id, bucket, nil))
	w := &messages.BucketWrite{Bucket: bucket, Key: row.GetKey()[len(prefix):], Value: row.GetValue()}
	err := r.entry(id, w)
	return []*messages.Row{{Key: row.GetKey(), Value: w.GetValue()}}, err
}

// entry sets back the times that the runtime keeps in a bucket entry.
func (r *Rewind) entry(id actors.ActorID, w *messages.BucketWrite) (err error) {
	lead := r.lead(id)
	switch bucket := w.GetBucket(); {
	case lead == 0, w.GetDeleted():
	case bucket == protocol.CountsBucket && string(w.GetKey()) == protocol.SummaryKey:
		w.Value, err = edit(w.GetValue(), func(s *messages.PresenceSummary) {
			s.Due = earlier(s.GetDue(), lead)
			s.QuietUntil = earlier(s.GetQuietUntil(), lead)
			s.Outages -= lead // moves all deadlines, including those in keys
		})
	case id.Kind != protocol.TopicKind:
	case bucket == protocol.MessagesBucket:
		w.Value, err = edit(w.GetValue(), func(m *messages.TopicMessage) { m.Time = min(m.GetTime(), r.to) })
	case bucket == protocol.SubscribersBucket:
		w.Value, err = edit(w.GetValue(), func(b *messages.TopicBlock) {
			for _, s := range b.GetSubscribers() {
				s.Sent = earlier(s.GetSent(), time.Duration(lead).Milliseconds())
			}
		})
	}
	return err
}

// earlier moves a time back. 0 stands for no time, and stays.
func earlier(at, by int64) int64 { return max(at-by, 0) }
