package replica

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/messages"
)

// session has the answers to a client's requests that it may still repeat.
//
// The idea is that of RIFL (Lee et al., 2015): the answer is stored with the effects, in
// one entry, and forgotten once the client's own low-water mark confirms that it arrived.
// Numbers count per client and partition, so a gap always means a pending request.
type session struct {
	client   string
	touched  int64
	lowWater uint64
	answers  numbered[answer]
	// replyBytes is the size of the replies and rejections in answers.
	replyBytes int
	// seen is set once this master admitted a request of the session.
	seen bool
	// running are the pending requests of this master.
	running numbered[turn]
}

// A session is one row, which has to fit into a piece of a snapshot even if its client
// never confirms an answer.
const (
	// sessionBytes limits the stored replies of one session.
	sessionBytes = 8 << 20
	// sessionAnswers limits the answers, each of which takes about 50 bytes besides its
	// reply. The clients of this module start a new session long before.
	sessionAnswers = 50_000
)

// full reports whether a session has as many answers and pending requests as it may.
func (s *session) full() bool { return s.answers.count+s.running.count >= sessionAnswers }

// fullReply refuses a request of a full session.
func (s *session) fullReply() *messages.Reply {
	return &messages.Reply{Code: messages.Code_CODE_INVALID, Message: fmt.Sprintf(
		"the session has too many unconfirmed answers (%d); the request did not run; raise low_water with each request, or start a new session",
		s.answers.count+s.running.count)}
}

// answer is one stored answer.
type answer struct {
	sequence  uint64
	index     uint64
	reply     []byte
	rejection *messages.Rejection
	// digest is of the request's bytes, content of its message where that differs.
	digest, content uint64
	dropped         bool
	// fenced: the request did not run and never will.
	fenced bool
	// method is the command that used an idempotency key, which any caller can guess.
	method string
	// batch is the entry that has the answer, until it is committed.
	batch *batch
}

func (a *answer) bytes() int { return len(a.reply) + len(a.rejection.GetMessage()) }

func newSession(client string) *session {
	return &session{client: client, lowWater: 1}
}

func sessionOf(client string, row *messages.SessionRow) *session {
	s := newSession(client)
	s.touched, s.lowWater = row.GetTouched(), row.GetLowWater()
	for _, a := range row.GetAnswers() {
		known := &answer{
			sequence: a.GetSequence(), index: a.GetIndex(), reply: a.GetReply(),
			rejection: a.GetRejection(), digest: a.GetDigest(), content: a.GetContent(), dropped: a.GetReplyDropped(), fenced: a.GetFenced(),
			method: a.GetMethod(),
		}
		s.answers.add(a.GetSequence(), known)
		s.replyBytes += known.bytes()
	}
	return s
}

// add stores the answer in a turn's effects.
func (s *session) add(t *messages.Turn, time int64, index uint64, replyMax int) *answer {
	s.touched = max(s.touched, time)
	s.raise(t.GetRequest().GetLowWater())
	a := &answer{
		sequence: t.GetRequest().GetSequence(), index: index, reply: t.GetReply(),
		rejection: t.GetRejection(), digest: t.GetDigest(), content: t.GetContent(), fenced: t.GetFenced(),
	}
	if a.sequence == 0 {
		a.method = t.GetMethod()
	}
	s.forget(a.sequence)
	if rows.IsSendSession(s.client) {
		a.reply = nil // never requested
	} else if len(a.reply) > replyMax || s.replyBytes+a.bytes() > sessionBytes {
		a.reply, a.dropped = nil, true
		if a.rejection != nil { // programs need the code
			a.rejection = &messages.Rejection{Code: a.rejection.GetCode()}
		}
	}
	if a.sequence >= s.lowWater || a.sequence == 0 {
		s.answers.add(a.sequence, a)
		s.replyBytes += a.bytes()
	}
	return a
}

// forget drops the answer to a request, if there is one.
func (s *session) forget(sequence uint64) {
	if a := s.answers.remove(sequence); a != nil {
		s.replyBytes -= a.bytes()
	}
}

// raise forgets the answers that the client has confirmed.
func (s *session) raise(lowWater uint64) {
	if lowWater <= s.lowWater {
		return
	}
	if lowWater-s.lowWater <= uint64(s.answers.count) {
		for q := s.lowWater; q < lowWater; q++ {
			s.forget(q)
		}
	} else {
		for q := range s.answers.all {
			if q != 0 && q < lowWater {
				s.forget(q)
			}
		}
	}
	s.lowWater = lowWater
}

func (s *session) row() *messages.SessionRow {
	row := &messages.SessionRow{Touched: s.touched, LowWater: s.lowWater}
	for q, a := range s.answers.all {
		row.Answers = append(row.Answers, &messages.Answer{
			Sequence: q, Reply: a.reply, Rejection: a.rejection, Digest: a.digest, Content: a.content, Index: a.index, ReplyDropped: a.dropped, Fenced: a.fenced,
			Method: a.method,
		})
	}
	slices.SortFunc(row.Answers, func(a, b *messages.Answer) int { return cmp.Compare(a.GetSequence(), b.GetSequence()) })
	return row
}
