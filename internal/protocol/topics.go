package protocol

import (
	"strconv"
	"strings"
	"time"

	"github.com/cespare/xxhash/v2"
)

// FullTopicsNamed limits the names of full topics in a report.
const FullTopicsNamed = 3

// SubscribersBucket has a topic's messages.TopicBlock rows.
const SubscribersBucket = "topic-subscribers"

// MessagesBucket has a topic's messages.TopicMessage rows.
const MessagesBucket = "topic-messages"

// The methods of a topic that other packages use.
const (
	TopicSubscribe   = "Subscribe"
	TopicUnsubscribe = "Unsubscribe"
	TopicPublish     = "Publish"
	// TopicReserve keeps the later messages for a messages.TopicSubscriber whose turn has yet to commit. TopicRelease ends that.
	TopicReserve = "Reserve"
	TopicRelease = "Release"
	// TopicAcknowledge ends a batch, and TopicReceipts those of a messages.TopicReceipts.
	TopicAcknowledge = "Acknowledge"
	TopicReceipts    = "Receipts"
	// TopicContinue is the command with which a topic splits its work into turns.
	TopicContinue = "Continue"
	// TopicReconcile probes all subscribers, from a messages.TopicPage on; see [ReconcileMethod].
	TopicReconcile = "Reconcile"
	// TopicErase takes a messages.TopicErasure.
	TopicErase = "Erase"
	// TopicRoom is the query that rejects while the topic is full. TopicLags answers a messages.TopicPage.
	TopicRoom = "Room"
	TopicLags = "Lags"
)

const (
	// TakenBack is the rejection code of a topic's slow or failing message that had to make way for other sends.
	TakenBack = "ringmaster_taken_back"
	// TakenBackForPause is the message of that rejection if the subscriber backs off.
	TakenBackForPause = "the message has failed; the topic sends it again after a pause"
	// DiscardedWithLag is the message of the rejection by which an operator also discards the subscriber's lag, if that fails too.
	DiscardedWithLag = "discarded by an operator, with the failing messages behind it"
	// EraseFromTopicsMethod is sent by an erased actor to each partition whose topics it may have used.
	EraseFromTopicsMethod = "EraseFromTopics"
)

const (
	// ProbeInterval is the period of a topic's timer, and the age from which a batch may be lost.
	ProbeInterval = 10 * time.Second
	// SubscriberPauseMax limits the pause of a subscriber that backs off.
	SubscriberPauseMax = 7 * time.Minute
)

// ActorHash identifies a publisher or subscriber in its topic. It is stored, and must never change.
func ActorHash(kind, key string) uint64 { return xxhash.Sum64String(kind + "/" + key) }

// TopicHeader is the correlation ID of a topic's send to a subscriber, and of the answer.
type TopicHeader struct {
	// Relation is the ID of the subscription, and Batch counts its batches.
	Relation, Batch uint64
	// Number is that of the message. Previous is that of the one before it in the batch, or 0.
	Number, Previous uint64
	// Left counts the later messages of the batch.
	Left uint64
	// DiscardUntil is that of the messages.TopicSubscriber.
	DiscardUntil uint64
	// Time is that of the messages.TopicMessage, and Delay how much earlier it was published. Both are 0 below level 6.
	Time, Delay uint64
}

func (h *TopicHeader) fields() [8]*uint64 {
	return [...]*uint64{&h.Relation, &h.Batch, &h.Number, &h.Previous, &h.Left, &h.DiscardUntil, &h.Time, &h.Delay}
}

// Alone reports whether a message is a whole batch. Its subscriber sends no acknowledgment, because the success of the
// send says it all. Whoever delivers the send gives the topic a receipt.
func (h *TopicHeader) Alone() bool { return h.Number != 0 && h.Previous == 0 && h.Left == 0 }

// DiscardsIfFailing reports whether a message belongs to a lag that an operator has discarded.
func (h *TopicHeader) DiscardsIfFailing() bool { return h.Number != 0 && h.Number <= h.DiscardUntil }

// Repeats reports whether two batches consist of the same single message. A subscriber's turn can't tell them apart.
func (h *TopicHeader) Repeats(earlier TopicHeader) bool {
	return h.Alone() && earlier.Alone() && h.Relation == earlier.Relation && h.Number == earlier.Number && h.Time == earlier.Time
}

// Encode returns the correlation ID.
func (h *TopicHeader) Encode() string {
	text := make([]byte, 0, 64)
	for _, field := range h.fields() {
		if field == &h.Time && h.Time == 0 {
			break
		}
		text = append(strconv.AppendUint(text, *field, 10), ' ')
	}
	return string(text[:len(text)-1])
}

// ParseTopicHeader reverses [TopicHeader.Encode]. Other text gives a header that fits no subscription.
func ParseTopicHeader(text string) (h TopicHeader) {
	for _, field := range h.fields() {
		if text == "" {
			break
		}
		var number string
		number, text, _ = strings.Cut(text, " ")
		*field, _ = strconv.ParseUint(number, 10, 64)
	}
	return h
}
