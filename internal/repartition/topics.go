package repartition

import (
	"fmt"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// Topics rely on streams of sends in two ways, and those streams start again:
//
//   - A send may be the only record that a topic has yet to get its receipt.
//   - A stored message has the number of the send that published it. An erasure removes its actor's messages below its own number.

// The new numbers of stored messages. Later erasures have higher ones, because masters number their sends from the time.
const beforeErasure, afterErasure = 0, 1

// publisher identifies an actor in a topic.
type publisher struct {
	topic string
	hash  uint64
}

// receipt replaces a send that its receiver has accepted, if a topic waits for that. The topic ignores a second receipt.
func (c *conversion) receipt(s *messages.Send) error {
	h := protocol.ParseTopicHeader(s.GetCorrelationId())
	if s.GetFromKind() != protocol.TopicKind || !h.Alone() {
		return nil
	}
	payload, err := encode(&messages.TopicReceipts{Receipts: []*messages.TopicReceipts_Receipt{
		{Kind: s.GetKind(), Key: s.GetKey(), CorrelationId: s.GetCorrelationId()},
	}})
	if err != nil {
		return err
	}
	return c.enqueue(&messages.Send{
		FromKind: protocol.TopicKind, FromKey: s.GetFromKey(), Kind: protocol.TopicKind, Key: s.GetFromKey(),
		Method: protocol.TopicReceipts, Payload: payload,
	})
}

func isTopicErasure(s *messages.Send) bool {
	return s.GetKind() == protocol.TopicKind && s.GetMethod() == protocol.TopicErase
}

// addTopicErasure notes an erasure that is under way. Its send comes from the topic's own partition.
func (s *source) addTopicErasure(send *messages.Send) error {
	e := &messages.TopicErasure{}
	if err := proto.Unmarshal(send.GetPayload(), e); err != nil {
		return fmt.Errorf("decode an erasure in the topic %s: %w", send.GetKey(), err)
	}
	erased := publisher{send.GetKey(), e.GetPublisher()}
	s.erasedBelow[erased] = max(s.erasedBelow[erased], e.GetSend())
	return nil
}

// renumberErasure makes an erasure that is under way remove the same messages as before.
func renumberErasure(s *messages.Send) (err error) {
	s.Payload, err = edit(s.GetPayload(), func(e *messages.TopicErasure) { e.Send = afterErasure })
	return err
}

// topicMessage renumbers a stored message.
func (c *conversion) topicMessage(row *messages.Row, p *rows.Parsed) error {
	value, err := edit(row.GetValue(), func(m *messages.TopicMessage) {
		if m.GetSend() < c.survey.sources[c.old].erasedBelow[publisher{p.Key, m.GetPublisher()}] {
			m.Send = beforeErasure
		} else {
			m.Send = afterErasure
		}
	})
	if err != nil {
		return err
	}
	return c.move(&messages.Row{Key: row.GetKey(), Value: value}, p)
}
