package outbox

import (
	"maps"
	"slices"

	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// A topic must learn that a subscriber has handled a message. A send back would double the cost, and the outbox already has
// the reply. So it gives the topic a receipt, and counts the send as in flight until the topic has committed that. After
// a failover, the next master repeats the send, and gets the same reply.

// receiptsMax limits the receipts of one turn.
const receiptsMax = 500

// needsReceipt reports whether the topic has yet to learn of an attempt's success.
func (a *Attempt) needsReceipt() bool {
	if !a.send.ofTopic() || a.reply.GetCode() != messages.Code_CODE_OK {
		return false
	}
	h := protocol.ParseTopicHeader(a.correlationID)
	return h.Alone()
}

// addReceipt keeps a successful attempt open until its topic has the receipt.
func (ts *Topics) addReceipt(a *Attempt) {
	topic := a.send.send.GetFromKey()
	ts.receipts[topic] = append(ts.receipts[topic], a)
	ts.env.Wake()
}

// PassReceipts gives each topic its new receipts and retries. run starts a turn of a topic, and later calls done with its reply.
func (ts *Topics) PassReceipts(run func(topic string, request *messages.TopicReceipts, done func(*messages.Reply))) {
	if len(ts.receipts)+len(ts.retries) == 0 {
		return
	}
	for _, topic := range slices.Sorted(maps.Keys(ts.retries)) {
		run(topic, ts.retries[topic], func(*messages.Reply) {}) // checkRedeliveries repeats them
	}
	clear(ts.retries)
	for _, topic := range slices.Sorted(maps.Keys(ts.receipts)) {
		for attempts := range slices.Chunk(ts.receipts[topic], receiptsMax) {
			request := &messages.TopicReceipts{}
			for _, a := range attempts {
				to := a.send.pair().to
				receipt := &messages.TopicReceipts_Receipt{Kind: to.Kind, Key: to.Key, CorrelationId: a.correlationID}
				request.Receipts = append(request.Receipts, receipt)
			}
			run(topic, request, func(reply *messages.Reply) { ts.env.Post(&receiptsEnded{ts, attempts, reply}) })
		}
	}
	clear(ts.receipts)
}

// receiptsEnded brings the reply of that turn back to the loop.
type receiptsEnded struct {
	topics   *Topics
	attempts []*Attempt
	reply    *messages.Reply
}

// Deliver ends the attempts. Unless the topic has their receipts, their sends are repeated.
func (r *receiptsEnded) Deliver() {
	if r.topics.closed {
		return
	}
	for _, a := range r.attempts {
		if r.reply.GetCode() != messages.Code_CODE_OK {
			a.reply = &messages.Reply{Code: messages.Code_CODE_UNAVAILABLE}
		}
		a.end()
	}
}
