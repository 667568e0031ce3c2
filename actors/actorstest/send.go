package actorstest

import (
	"bytes"
	"encoding/json"
	"fmt"
	"slices"
	"time"

	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// deliveriesMax is how many steps Settle, Advance and RunTasks take before they fail the test: no
// behavior that terminates needs that many steps.
const deliveriesMax = 200_000

// Send is a command or query that one actor sent to another and that has not taken effect.
type Send struct {
	From, To actors.ActorID
	Method   string
	// Payload is the message in protobuf's binary form; see Decode.
	Payload []byte
	// CorrelationID is the ID that the sender gave the send; see [actors.CorrelationID].
	CorrelationID string
	// Failures counts how often the receiver's handler failed.
	Failures int

	compensation *messages.Compensation
	// replyTo is the command of the sender that gets the reply, or "".
	replyTo string
	// rejection is set if this is the command of IfRejected.
	rejection *messages.Rejection
	// heldUntil is zero unless Explore delays the send.
	heldUntil time.Time
	// reason is the newest error of the receiver, and triedAt the value of World.changes after it.
	reason  string
	triedAt uint64
	world   *World
}

// Decode reads the message.
func (s *Send) Decode(into proto.Message) error { return proto.Unmarshal(s.Payload, into) }

// String returns the send on one line: account/alice -> account/bob Credit {"amount":"4"}. If
// New was not given the receiver's kind, it shows the message's size only.
func (s *Send) String() string {
	text := fmt.Sprintf("%d bytes", len(s.Payload))
	if b := s.world.behaviors[s.To.Kind]; b != nil {
		if m, ok := b.Method(s.Method); ok {
			text = jsonOf(m.Request.New().Interface(), s.Payload)
		}
	}
	return fmt.Sprintf("%s -> %s %s %s", s.From, s.To, s.Method, text)
}

func jsonOf(into proto.Message, payload []byte) string {
	if err := proto.Unmarshal(payload, into); err != nil {
		return err.Error()
	}
	return jsonText(into)
}

// jsonText returns a message on one line.
func jsonText(msg proto.Message) string {
	text, err := protojson.Marshal(msg)
	if err != nil {
		return err.Error()
	}
	return compact(text)
}

// Delivery is the result of delivering a send.
type Delivery struct {
	*Send
	// Err is nil if the send took effect, else an [*actors.Error]: with CodeRejected if the
	// receiver rejected it, or another code if its handler failed and the send will be retried.
	Err error
}

// Sent returns the undelivered sends in the order in which they were sent. Sends to kinds that
// New was not given stay in the list until the test ends them with Accept, Reply or Reject; after
// Complete there are no such sends.
func (w *World) Sent() []*Send { return slices.Clone(w.sends) }

// Deliver delivers the oldest send, or the send with the fewest failures if some have failed. It
// returns false if there is nothing to deliver.
func (w *World) Deliver() (Delivery, bool) {
	s := w.nextSend()
	if s == nil {
		return Delivery{}, false
	}
	return Delivery{s, w.deliver(s)}, true
}

// nextSend returns the send to deliver next. Sends between the same two actors keep their
// order.
func (w *World) nextSend() *Send {
	type pair struct {
		from, to   actors.ActorID
		departures bool
	}
	var next *Send
	behind := map[pair]bool{}
	for _, s := range w.sends {
		p := pair{s.From, s.To, protocol.IsOfDepartures(s.Method, s.CorrelationID)}
		if w.behaviors[s.To.Kind] == nil || behind[p] {
			continue
		}
		behind[p] = true
		waits := s.heldUntil.After(w.now) || (s.keepsFailing() && s.triedAt == w.changes)
		if !waits && (next == nil || s.Failures < next.Failures) {
			next = s
		}
	}
	return next
}

func (w *World) deliver(s *Send) error {
	to, m, reply := w.method(s.To, w.commandFor(s))
	if reply == nil {
		to.host.Request.HasTasks = protocol.BeginsWatch(s.Method) && w.hasTasks(s.To)
		to.host.Request.SenderHandlesRejection = s.compensation != nil
		reply = w.run(to, actors.Input{Method: m, Payload: s.Payload, From: s.From, CorrelationID: s.CorrelationID, Failure: s.rejection})
	}
	switch reply.GetCode() {
	case actors.CodeOK:
		w.accepted(s, reply.GetPayload())
	case actors.CodeRejected:
		w.rejected(s, reply.GetRejection())
	default:
		s.Failures++
		s.reason = reply.GetMessage()
		s.triedAt = w.changes
		if s.keepsFailing() && s.endsByItself() {
			w.t.Logf("%s failed %d times and ends as rejected: %s", s, s.Failures, s.reason)
			w.rejected(s, failedRejection(s.reason))
		} else if s.Failures == failuresMax {
			w.t.Logf("%s keeps failing: %s", s, s.reason)
			w.checkAtEnd()
		}
	}
	return actors.FromReply(reply)
}

// accepted ends a send that took effect. The reply goes to the command that ReplyTo names.
func (w *World) accepted(s *Send, reply []byte) {
	w.remove(s)
	if h := protocol.ParseTopicHeader(s.CorrelationID); s.From.Kind == protocol.TopicKind && h.Alone() {
		w.answer(s, protocol.TopicAcknowledge, nil, nil)
	}
	if s.replyTo != "" {
		w.answer(s, s.replyTo, reply, nil)
	}
}

// rejected ends a send that was rejected. The sender gets the command that IfRejected names.
func (w *World) rejected(s *Send, why *messages.Rejection) {
	w.remove(s)
	if c := s.compensation; c != nil {
		w.answer(s, c.GetMethod(), c.GetPayload(), why)
	}
}

// answer sends a command back to the sender.
func (w *World) answer(s *Send, method string, payload []byte, rejection *messages.Rejection) {
	w.sends = append(w.sends,
		&Send{From: s.To, To: s.From, Method: method, Payload: payload, CorrelationID: s.CorrelationID, rejection: rejection, world: w})
	w.injectFaults()
}

func (w *World) remove(s *Send) {
	w.sends = slices.DeleteFunc(w.sends, func(other *Send) bool { return other == s })
}

// Settle delivers all sends, and the sends that they cause, until only sends to kinds that
// New was not given are left, and those that keep failing. Time does not pass, and tasks do not run.
// Settle fails the test if the sends do not end.
func (w *World) Settle() {
	w.t.Helper()
	w.changes++ // the test may have repaired something that a handler uses
	for n := 0; ; n++ {
		d, ok := w.Deliver()
		if !ok && w.retryFailing() {
			continue
		}
		if !ok {
			return
		}
		if n >= deliveriesMax {
			w.t.Fatalf("actorstest: Settle: still not done after %d deliveries, now at %s; do these actors send to each other forever?",
				n, d.Send)
			return
		}
	}
}

// Accept ends a send as if it had taken effect, without running a handler. If the sender used
// [actors.ReplyTo], it gets an empty reply; see Reply.
func (w *World) Accept(s *Send) {
	w.t.Helper()
	if w.undelivered(s) {
		w.accepted(s, nil)
	}
}

// Reply ends a send as if it had taken effect with this reply, without running a handler. The
// reply is then sent to the command that [actors.ReplyTo] names.
func (w *World) Reply(s *Send, reply proto.Message) {
	w.t.Helper()
	if !w.undelivered(s) {
		return
	}
	payload, err := proto.MarshalOptions{Deterministic: true}.Marshal(reply)
	if err != nil {
		w.t.Fatalf("actorstest: Reply to %s: %v", s, err)
	}
	w.accepted(s, payload)
}

// Reject ends a send as rejected, without running a handler. If the sender used
// [actors.IfRejected], the sender then gets that command. The rejection's code is "rejected".
func (w *World) Reject(s *Send) {
	w.t.Helper()
	w.RejectWith(s, "rejected", "")
}

// RejectWith is Reject with the code and message that [actors.Tx.Failure] returns to the sender.
func (w *World) RejectWith(s *Send, code, message string) {
	w.t.Helper()
	if w.undelivered(s) {
		w.rejected(s, actors.ToReply(actors.Reject(code, "%s", message)).GetRejection())
	}
}

func (w *World) undelivered(s *Send) bool {
	w.t.Helper()
	if slices.Contains(w.sends, s) {
		return true
	}
	w.t.Fatalf("actorstest: the send %s has already ended", s)
	return false
}

// compact removes the spaces that protojson adds at random.
func compact(text []byte) string {
	var out bytes.Buffer
	if err := json.Compact(&out, text); err != nil {
		return string(text)
	}
	return out.String()
}
