package apply

import (
	"cmp"
	"fmt"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// Session stores the answers to the requests that a client may still repeat.
//
// The idea is that of RIFL (Lee et al., 2015): the answer is stored with the effects, in one entry, and
// forgotten once the client's own low-water mark confirms that it arrived. Numbers count per client and
// partition, so a gap always means a pending request.
//
//	LowWater never decreases
//	a.Sequence >= LowWater || a.Sequence == 0   for each a in Answers; 0 is an idempotency key
//	replyBytes == sum of a.bytes() over Answers
type Session struct {
	Client string
	// Touched is the session time of its newest use.
	Touched int64
	// LowWater is the oldest request whose answer the client has not confirmed.
	LowWater uint64
	Answers  Numbered[Answer]
	// replyBytes is the size of the replies and rejections in Answers.
	replyBytes int
}

// sessionBytesMax limits the replies in a session's row, which has to fit into
// a piece of a snapshot even if its client never confirms an answer.
const sessionBytesMax = 8 << 20

// SessionAnswersMax limits the answers of a session, each of which takes about 50 bytes besides its
// reply. The clients of this module start a new session long before.
const SessionAnswersMax = 50_000

// Answer is one stored answer.
type Answer struct {
	Sequence  uint64
	Index     uint64
	Reply     []byte
	Rejection *messages.Rejection
	// Digest identifies the request's bytes. Content identifies its canonical encoding, and is 0 if the two are equal.
	Digest, Content uint64
	// Dropped is set if the reply was too large to be stored.
	Dropped bool
	// Apart is set if the reply has a row of its own, and is not in Reply; see replies.go.
	Apart bool
	// Fenced is set if the request did not run and never will.
	Fenced bool
	// Erased is set if an erasure has removed the reply and the digests.
	Erased bool
	// Actor is the tag by which an erasure finds the answer. Origin is that of the actor whose reply was forwarded, or 0.
	Actor, Origin uint32
	// Method is the command that used an idempotency key, which any caller can guess.
	Method string
	// Batch is the number of the master's batch that holds the answer; 0 once the batch is committed.
	Batch uint64
}

func (a *Answer) bytes() int { return len(a.Reply) + len(a.Rejection.GetMessage()) }

// fill overwrites m with the stored form of an answer, and returns m.
func (a *Answer) fill(m *messages.Answer) *messages.Answer {
	*m = messages.Answer{
		Sequence: a.Sequence, Reply: a.Reply, Rejection: a.Rejection, Digest: a.Digest, Content: a.Content, Index: a.Index,
		ReplyDropped: a.Dropped, Fenced: a.Fenced, Method: a.Method, Actor: a.Actor, Erased: a.Erased, ReplyApart: a.Apart,
		Origin: a.Origin,
	}
	return m
}

// sessionOverhead and answerOverhead are the memory of a Session and an Answer, with their entries in maps.
const sessionOverhead, answerOverhead = 256, 192

// Bytes estimates the memory of a session.
func (s *Session) Bytes() int { return sessionOverhead + s.Answers.Count*answerOverhead + s.replyBytes }

// IsClusterSession reports whether a session belongs to sends, atomic or not, or has the notes of rejections. Such a session
// never expires, because a send may wait, and a rejection stay, for any length of time.
func IsClusterSession(client string) bool {
	return rows.IsSendSession(client) || protocol.IsAtomicSession(client) || protocol.IsRejectionNotes(client)
}

// NewSession returns an empty session.
func NewSession(client string) *Session {
	return &Session{Client: client, LowWater: 1}
}

func sessionOf(client string, row *messages.SessionRow) *Session {
	s := NewSession(client)
	s.Touched = row.GetTouched()
	s.LowWater = row.GetLowWater()
	for _, a := range row.GetAnswers() {
		known := &Answer{
			Sequence: a.GetSequence(), Index: a.GetIndex(), Reply: a.GetReply(), Rejection: a.GetRejection(),
			Digest: a.GetDigest(), Content: a.GetContent(), Dropped: a.GetReplyDropped(), Fenced: a.GetFenced(),
			Method: a.GetMethod(), Actor: a.GetActor(), Erased: a.GetErased(), Apart: a.GetReplyApart(), Origin: a.GetOrigin(),
		}
		s.Answers.Add(a.GetSequence(), known)
		s.replyBytes += known.bytes()
	}
	return s
}

// Add stores the answer in a turn's effects.
func (s *Session) Add(t *messages.Turn, time int64, index uint64, replyMax int) *Answer {
	return s.addAs(new(Answer), t, time, index, replyMax)
}

// addReusing is Add for a session whose answers nothing else refers to. Most requests confirm an earlier
// answer, and reuse its memory.
func (s *Session) addReusing(t *messages.Turn, time int64, index uint64, replyMax int) *Answer {
	a := s.Answers.Get(s.LowWater)
	// The oldest answer is free only if this request confirms it.
	if a == nil || s.LowWater == 0 || t.GetRequest().GetLowWater() <= s.LowWater {
		a = new(Answer)
	}
	return s.addAs(a, t, time, index, replyMax)
}

// addAs stores the answer in a, which it overwrites after it has raised the low-water mark.
func (s *Session) addAs(a *Answer, t *messages.Turn, time int64, index uint64, replyMax int) *Answer {
	s.Touched = max(s.Touched, time)
	s.RaiseLowWater(t.GetRequest().GetLowWater())
	*a = Answer{
		Sequence: t.GetRequest().GetSequence(), Index: index, Reply: t.GetReply(),
		Rejection: t.GetRejection(), Digest: t.GetDigest(), Content: t.GetContent(), Fenced: t.GetFenced(), Actor: answerTag(t),
		Origin: t.GetReplyOrigin(), Dropped: t.GetReplyLost(), Erased: t.GetReplyLost(),
	}
	if a.Sequence == 0 {
		a.Method = t.GetMethod()
	}
	s.forget(a.Sequence)
	if IsClusterSession(s.Client) && a.Origin == 0 {
		a.Reply = nil // never requested
	} else if t.GetReplyApart() {
		a.Reply, a.Apart = nil, true
	} else if len(a.Reply) > replyMax || s.replyBytes+a.bytes() > sessionBytesMax {
		a.Reply, a.Dropped = nil, true
		if a.Rejection != nil { // programs need the code
			a.Rejection = &messages.Rejection{Code: a.Rejection.GetCode()}
		}
	}
	// The client's mark may have passed a request while it ran. Nothing would ever remove that answer.
	if a.Sequence >= s.LowWater || a.Sequence == 0 {
		s.Answers.Add(a.Sequence, a)
		s.replyBytes += a.bytes()
	}
	return a
}

// forget drops the answer to a request, if there is one.
func (s *Session) forget(sequence uint64) {
	if a := s.Answers.Remove(sequence); a != nil {
		s.replyBytes -= a.bytes()
	}
}

// RaiseLowWater forgets the answers that the client has confirmed.
func (s *Session) RaiseLowWater(lowWater uint64) {
	if lowWater <= s.LowWater {
		return
	}
	// Walk whichever is shorter, the gap or the answers: a mark may jump by any distance.
	if lowWater-s.LowWater <= uint64(s.Answers.Count) {
		for q := s.LowWater; q < lowWater; q++ {
			s.forget(q)
		}
	} else {
		for q := range s.Answers.All {
			if q != 0 && q < lowWater {
				s.forget(q)
			}
		}
	}
	s.LowWater = lowWater
}

func (s *Session) row() *messages.SessionRow {
	row := &messages.SessionRow{Touched: s.Touched, LowWater: s.LowWater}
	for _, a := range s.Answers.All {
		row.Answers = append(row.Answers, a.fill(&messages.Answer{}))
	}
	slices.SortFunc(row.Answers, func(a, b *messages.Answer) int { return cmp.Compare(a.GetSequence(), b.GetSequence()) })
	return row
}

// StoredSession reads a session's row; nil if there is none. It returns damage as an error, and panics after
// any other error.
func (pt *Partition) StoredSession(client string) (*Session, error) {
	key := rows.SessionKey(pt.Space, client)
	if pt.lacks(pt.filters.sessions, key) {
		return nil, nil
	}
	value, found, err := pt.env.Cfg.Store.Get(key)
	if err != nil && !rows.IsDamage(err) {
		panic(fmt.Errorf("partition %d: read a session: %w", pt.Number, err))
	}
	if !found {
		return nil, err
	}
	row := &messages.SessionRow{}
	if err := proto.Unmarshal(value, row); err != nil {
		panic(rows.Corrupt("session", key, err))
	}
	return sessionOf(client, row), nil
}

// sessionSweep is the interval, by the log's clock, at which the rows of old sessions are removed.
// A sweep reads all sessions, so it runs only every ten minutes.
const sessionSweep = int64(600e9)

// sessionEnd returns a time by the log's clock. The row of a session that was last used before it may be
// removed: after twice the session's lifetime, no master answers from the row.
func sessionEnd(l *shared.Limits, now int64) int64 {
	return now/sessionSweep*sessionSweep - 2*l.SessionTTL
}

// expired reports whether the row of a session may have been removed by now.
func (s *Session) expired(l *shared.Limits, time int64) bool {
	return !IsClusterSession(s.Client) && s.Touched < sessionEnd(l, time)
}

// expireSessions removes the changed sessions that are old; sessionPass handles the others. A session that is used
// after it expired starts empty; see changes.session.
func (c *changes) expireSessions() {
	c.decodeSessions()
	for client, s := range c.sessions {
		if s.expired(&c.env.Cfg.Limits, c.group.sessionTime()) {
			delete(c.sessions, client)
			c.ops.remove(rows.SessionKey(c.space, client))
		}
	}
}
