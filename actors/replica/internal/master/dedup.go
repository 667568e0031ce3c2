package master

import (
	"fmt"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/internal/call"
	"github.com/ringmaster/ringmaster/actors/replica/internal/apply"
	"github.com/ringmaster/ringmaster/actors/replica/internal/guard"
	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/actors/replica/turns"
	"github.com/ringmaster/ringmaster/internal/errtext"
	"github.com/ringmaster/ringmaster/internal/feature"
	"github.com/ringmaster/ringmaster/messages"
)

// dedup makes numbered requests take effect once. It answers a repetition from the request's session, and
// tells clients the outcomes of requests that they stopped waiting for.
//
// A client that gets no reply can't know whether its command ran, so it must be able to send the command
// again. A cache of recent replies on the master would not make that safe: retries are most likely after a
// failover, which loses the cache. So the answer is part of the same log entry as the effects. Every later
// master has either both or neither.
//
// Stored answers must be deleted at some point. Keeping only each client's newest answer would limit a client
// to one request at a time, and a time limit alone would keep every answer of a busy client for that long.
// Instead, a client numbers its requests to each partition, and each request carries a low-water mark: the
// lowest number whose answer the client still needs. The session drops the answers below the mark, so its size
// follows the client's pending requests. check sorts a request with the number n into one of four cases:
//
//	answer to n stored  replay the answer, but not before it is committed
//	n < LowWater        a late duplicate whose answer has arrived: refuse it
//	n is running        wait for the answer to the first attempt
//	otherwise           run the request
//
// A repetition must have the digest of the original. Otherwise it is a different request that reuses the
// number, and gets CODE_CONFLICT. An idempotency key is a session with the single number 0, which no mark
// passes.
//
// A session that is unused for Limits.SessionTTL ends. A request with a mark above 1 proves that its session
// once existed. If the partition no longer knows that session, an earlier attempt may have run, so the master
// refuses the request with CODE_SESSION_EXPIRED.
//
// A client that gives up needs one more mechanism. "No answer is stored" does not mean that the request will
// never run, because an attempt may still be in the network. So the master fences the number before it says
// so; outcome.go explains why that is safe.
type dedup struct {
	env      *shared.Env
	state    *apply.State
	ledger   *ledger
	reads    *reads
	pipeline *pipeline
	sessions *sessions
	active   *activations
	// outcomes are the questions for outcomes that are not known yet.
	outcomes []*call.Request
}

// check looks up a numbered command in its session. It returns false if the command must not run: it was
// answered here, or waits for the first attempt's answer.
func (d *dedup) check(t *turn) bool {
	id := d.sessions.knownID(t.pt, t.req.Call.GetRequest(), t.req.Call.GetKeyAlias())
	t.digest = digestOf(t.req.Call)
	t.withinAny = d.env.Writes(feature.CanonicalAny)
	if d.plantedNoDedup(t) {
		return true
	}
	s := d.sessions.get(t.pt, id.GetClient())
	if s.unreadable != nil {
		d.ledger.answer(t.req, s.unreadableReply())
		return false
	}
	delivery, ofClient := t.Delivery, t.Delivery == nil && t.Atomic == nil
	// A mark above 1 proves that the session once existed, yet neither the rows nor this master know it.
	// The sessions of sends never expire.
	if ofClient && s.Touched == 0 && !s.seen && id.GetLowWater() > 1 {
		d.env.Reached("a session was not remembered")
		d.reads.answerError(t, &messages.Reply{
			Code: messages.Code_CODE_SESSION_EXPIRED,
			Message: "session expired: earlier attempts of the request may have run; " +
				"read the actor's state, then continue with a new session",
		})
		return false
	}
	s.seen = s.seen || id.GetSequence() != 0
	s.RaiseLowWater(id.GetLowWater())
	if a := s.Answers.Get(id.GetSequence()); a != nil {
		d.replay(t, s.Client, d.sessions.left(t.pt, a), id != t.req.Call.GetRequest())
		return false
	}
	if id.GetSequence() != 0 && id.GetSequence() < s.LowWater {
		d.env.Reached("a request arrived after its client had the answer")
		d.reads.answerError(t, &messages.Reply{
			Code:    messages.Code_CODE_SESSION_EXPIRED,
			Message: "the client has already confirmed the answer to this request",
		})
		return false
	}
	if first := s.running.Get(id.GetSequence()); first != nil {
		if !t.repeats(first.digest, first.content()) {
			d.reads.answerError(t, conflict())
			return false
		}
		d.env.Reached("a retry arrived while the first attempt ran")
		first.again = append(first.again, t.req)
		return false
	}
	if t.subjectTo(guard.SendOrder) && !d.admitDelivery(t, delivery) {
		return false
	}
	// Only a client can fail to confirm its answers, and only a client can start a new session.
	if ofClient && s.full() {
		d.reads.answerError(t, s.fullReply())
		return false
	}
	s.running.Add(id.GetSequence(), t)
	t.session = s
	return true
}

// admitDelivery reports whether the predecessor of an incoming send has arrived. If not, it answers CODE_TOO_EARLY.
func (d *dedup) admitDelivery(t *turn, delivery *messages.Delivery) bool {
	after := delivery.GetAfter()
	if after == 0 || plantedSendsOvertake(d.env) {
		return true
	}
	s := d.sessions.get(t.pt, t.req.Call.GetRequest().GetClient())
	// A predecessor that has not run yet is enough: it is ahead in the queue, and its failure returns the sends behind it.
	if after < s.LowWater || s.Answers.Get(after) != nil || s.running.Get(after) != nil {
		return true
	}
	d.ledger.answer(t.req, turns.TooEarly(after))
	return false
}

// replay repeats the stored answer, but not before the original is committed.
func (d *dedup) replay(t *turn, client string, a *apply.Answer, byAlias bool) {
	// Fences and erased answers have no digest to compare.
	if !a.Fenced && !a.Erased && !t.repeats(a.Digest, a.Content) {
		d.reads.answerError(t, conflict())
		return
	}
	a, err := d.withReply(t.pt, client, a)
	if err != nil {
		d.ledger.answer(t.req, actors.ToReply(rows.ReadError(err)))
		return
	}
	reply := d.replyOf(a)
	reply.Replayed, reply.ByAlias = true, byAlias
	if t.Atomic != nil {
		reply.Origin = a.Origin
	}
	if a.Batch != 0 && !plantedDupUngated(d.env) {
		d.env.Reached("a retry arrived before the first attempt was committed")
		b := d.pipeline.batch(a.Batch)
		b.replies = append(b.replies, heldReply{t.req, reply})
		return
	}
	d.ledger.answer(t.req, reply)
}

// withReply returns an answer with its reply. The master's sessions don't keep a reply that is stored apart.
func (d *dedup) withReply(pt *apply.Partition, client string, a *apply.Answer) (*apply.Answer, error) {
	if !a.Apart {
		return a, nil
	}
	whole := *a
	var err error
	if a.Batch != 0 {
		whole.Reply = a.ReplyIn(d.pipeline.batch(a.Batch).entry, client)
	} else {
		whole.Reply, err = pt.ReplyApart(client, a)
	}
	whole.Dropped = whole.Reply == nil // its session has expired, but is still in memory
	return &whole, err
}

func (d *dedup) replyOf(a *apply.Answer) *messages.Reply {
	if a.Fenced {
		d.env.Reached("a request arrived after its fence")
		return fencedReply(a)
	}
	reply := &messages.Reply{Code: messages.Code_CODE_OK, Payload: a.Reply, Index: a.Index}
	if a.Rejection != nil {
		reply.Code, reply.Rejection = messages.Code_CODE_REJECTED, a.Rejection
	}
	if a.Erased {
		reply.ReplyDropped = a.Rejection == nil
		reply.Message = fmt.Sprintf("the request had already run; its %s with the actor", errtext.ReplyErased)
	} else if a.Dropped {
		d.env.Reached("the answer to a retry was too large to be kept")
		reply.ReplyDropped = a.Rejection == nil
		reply.Message = "the request had already run; its reply was too large to be stored for retries"
	}
	return reply
}

func conflict() *messages.Reply {
	return &messages.Reply{
		Code:    messages.Code_CODE_CONFLICT,
		Message: "the request number or idempotency key was already used for another request; use a new one",
	}
}

// repeats reports whether a turn's request is the one with these digests. ofBytes is the digest of its bytes,
// and content the digest of its canonical encoding, or 0 if the two are equal.
func (t *turn) repeats(ofBytes, content uint64) bool {
	if content == 0 {
		content = ofBytes
	}
	if ofBytes == t.digest {
		return true
	}
	// The original may be from before or after feature.CanonicalAny, whatever level this master knows.
	c := t.req.Call
	return content == canonicalPayload(c, t.Method, t.digest, true) || content == canonicalPayload(c, t.Method, t.digest, false)
}

// storedContent returns messages.Turn.content.
func (t *turn) storedContent() uint64 {
	if t.Delivery != nil || t.Atomic != nil || t.content() == t.digest { // a repeated send has the same bytes
		return 0
	}
	return t.content()
}

func (t *turn) content() uint64 {
	if t.canonical == 0 {
		t.canonical = canonicalPayload(t.req.Call, t.Method, t.digest, t.withinAny)
	}
	return t.canonical
}
