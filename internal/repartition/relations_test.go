package repartition

import (
	"slices"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

var news = actors.ActorID{Kind: protocol.TopicKind, Key: "news"}

// topicWithSends returns a backup with one partition.
func topicWithSends(sends ...*messages.Send) *memory {
	m := newMemory(1)
	m.put(1, rows.ActorKey(0, news), &messages.ActorRow{})
	for i, s := range sends {
		s.FromKind = news.Kind
		s.FromKey = news.Key
		s.Partition = 1
		s.Sequence = uint64(i + 1)
		m.put(1, rows.SendKey(0, 1, s.GetSequence()), s)
	}
	m.applied[1].LastSends = []*messages.Delivered{{Partition: 1, Sequence: uint64(len(sends))}}
	return m
}

func decoded[M proto.Message](t *testing.T, data []byte, m M) M {
	if err := proto.Unmarshal(data, m); err != nil {
		t.Fatal(err)
	}
	return m
}

func TestTopicsGetTheReceiptsOfAcceptedMessages(t *testing.T) {
	message := func(key string, left uint64) *messages.Send {
		h := protocol.TopicHeader{Relation: 7, Batch: 1, Number: 1, Left: left}
		return &messages.Send{Kind: "user", Key: key, Method: "Hear", CorrelationId: h.Encode()}
	}
	m := topicWithSends(message("confirmed", 0), message("accepted", 0), message("slow", 0), message("batch", 1), message("waiting", 0))
	m.put(1, rows.SessionKey(0, string(rows.SendSession(1))), &messages.SessionRow{LowWater: 2, Answers: []*messages.Answer{
		{Sequence: 2}, {Sequence: 3, Rejection: &messages.Rejection{Code: protocol.TakenBack}}, {Sequence: 4},
	}})
	out, report := m.convert(t, 3)
	var got []string
	out.each("send", func(_ uint64, _ *messages.Row, p *rows.Parsed) {
		s := p.Value.(*messages.Send)
		text := s.GetMethod() + " to " + s.GetKey()
		for _, r := range decoded(t, s.GetPayload(), &messages.TopicReceipts{}).GetReceipts() {
			text += " for " + r.GetKey()
		}
		got = append(got, text)
	})
	slices.Sort(got)
	if want := []string{"Hear to waiting", "Receipts to news for accepted"}; !slices.Equal(got, want) || report.Sends != 1 {
		t.Errorf("got %q, want %q; %d are reported", got, want, report.Sends)
	}
}

func TestErasuresFindTheirMessagesInNewStreams(t *testing.T) {
	const ahead = 1 << 62
	erasure := &messages.TopicErasure{Publisher: 1, Send: ahead}
	m := topicWithSends(&messages.Send{Kind: news.Kind, Key: news.Key, Method: protocol.TopicErase, Payload: encoded(erasure)})
	for i, stored := range []*messages.TopicMessage{{Publisher: 1, Send: ahead - 1}, {Publisher: 1, Send: ahead + 1}, {Send: ahead}} {
		m.put(1, rows.BucketKey(0, news, protocol.MessagesBucket, []byte(actors.OrderedKey(uint64(i)))), stored)
	}
	out, _ := m.convert(t, 3)
	out.each("send", func(_ uint64, _ *messages.Row, p *rows.Parsed) {
		decoded(t, p.Value.(*messages.Send).GetPayload(), erasure)
	})
	var numbers []uint64
	out.each("bucket", func(_ uint64, row *messages.Row, _ *rows.Parsed) {
		numbers = append(numbers, decoded(t, row.GetValue(), &messages.TopicMessage{}).GetSend())
	})
	if !slices.Equal(numbers, []uint64{0, 1, 1}) || erasure.GetSend() != 1 {
		t.Errorf("the messages have the numbers %v, and the erasure of the first has %d", numbers, erasure.GetSend())
	}
}

func TestRewindKeepsTheRemainingTimesOfRelations(t *testing.T) {
	const second, lead = int64(time.Second), int64(24 * time.Hour)
	date := time.Date(2030, 1, 10, 12, 0, 0, 0, time.UTC).UnixNano()
	backupAt := func(now, outages int64) *memory {
		m := newMemory(1)
		m.date, m.applied[1].Time = date, now
		room := actor(1)
		lease := actors.ActorID{Kind: protocol.LeaseKind, Key: "1"}
		timers := map[actors.ActorID]string{room: protocol.PresenceTimer, actor(2): protocol.FailingTimer, lease: "expiry", news: "probe"}
		for id, name := range timers {
			m.put(1, rows.ActorKey(0, id), &messages.ActorRow{})
			m.put(1, rows.TimerKey(0, id, name), &messages.TimerChange{Name: name, Timer: &messages.Timer{Due: now + second}})
			m.put(1, rows.DueKey(0, now+second, id, name), nil)
		}
		m.put(1, rows.BucketKey(0, room, protocol.CountsBucket, []byte(protocol.SummaryKey)),
			&messages.PresenceSummary{Due: now + second, QuietUntil: now + 2*second, Outages: outages})
		m.put(1, rows.BucketKey(0, news, protocol.MessagesBucket, []byte("1")), &messages.TopicMessage{Time: now})
		m.put(1, rows.BucketKey(0, news, protocol.SubscribersBucket, []byte("1")),
			&messages.TopicBlock{Subscribers: []*messages.TopicSubscriber{{Sent: now / int64(time.Millisecond)}, {}}})
		verify(t, m)
		return m
	}
	got, survey, rewind := backupAt(date+lead, 0).rewind(t)
	for i, want := range backupAt(date, -lead).rows[1] {
		if !proto.Equal(got.rows[1][i], want) {
			t.Errorf("got the row %v, want %v", got.rows[1][i], want)
		}
	}
	timers, _, _ := survey.Work()
	if restarted, kept := rewind.Timers(); timers+restarted+kept > 0 {
		t.Errorf("the restore reports %d timers, %d restarted and %d kept, but users have none", timers, restarted, kept)
	}
}
