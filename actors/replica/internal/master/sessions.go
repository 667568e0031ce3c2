package master

import (
	"fmt"

	"github.com/ringmaster/ringmaster/actors/replica/internal/apply"
	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/internal/feature"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// sessions caches the sessions that the master has used, with their uncommitted answers.
type sessions struct {
	env   *shared.Env
	state *apply.State
	clock *apply.Clock
	byID  map[sessionID]*session
	// erased maps a partition's offset to its committed erasures that the store does not have yet.
	erased map[uint32]*apply.Erased
	// Each session of byID is in one of these lists; see session_memory.go.
	fresh, kept []*session
	// bytes is the sum of their weights. usage is what the node's total has of it.
	bytes int
	usage shared.Usage
}

// session is a client's session on the master: its answers, committed or not, and its pending requests.
//
// A number is in Answers or in running, never in both: recording a turn moves it from running to Answers.
type session struct {
	apply.Session
	offset uint32
	// seen is set once this master has admitted a numbered request of the session. reused is set by each use but the
	// first, and spares the session one eviction.
	seen, reused bool
	// replacesReply is set if the session's row may have an expired or confirmed reply apart, which replicas find only by reading
	// that row.
	replacesReply bool
	// weight is the session's part of sessions.bytes.
	weight int
	// changed points to the log index of the newest change, which is 0 until the change is proposed. It is nil
	// if the session is as the store has it.
	changed *uint64
	running apply.Numbered[turn]
	// unreadable is set if the session's row is damaged. Such a session is empty, and is not kept.
	unreadable error
}

// full reports whether the answers and pending requests of a session have reached apply.SessionAnswersMax.
func (s *session) full() bool { return s.Answers.Count+s.running.Count >= apply.SessionAnswersMax }

// fullReply refuses a request of a full session.
func (s *session) fullReply() *messages.Reply {
	return &messages.Reply{Code: messages.Code_CODE_INVALID, Message: fmt.Sprintf(
		"the session has too many unconfirmed answers (%d); the request did not run; "+
			"raise low_water with each request, or start a new session",
		s.Answers.Count+s.running.Count)}
}

// sessionID identifies a session in a group. Clients number their requests per partition.
type sessionID struct {
	offset uint32
	client string
}

// get returns the session of a client, which may be new.
func (ss *sessions) get(pt *apply.Partition, client []byte) *session {
	offset := pt.Offset
	ss.plantedSessionShared(&offset)
	s := ss.byID[sessionID{offset, string(client)}]
	if s != nil {
		s.reused = true
		return s
	}
	stored, err := pt.StoredSession(string(client))
	if err != nil {
		return &session{unreadable: err}
	}
	if stored == nil && rows.IsSendSession(string(client)) {
		ss.state.MissedStream(pt)
	}
	s = &session{offset: offset}
	// The row outlasts its session until a sweep, so its age decides.
	if stored == nil || (!apply.IsClusterSession(stored.Client) && ss.clock.SessionTime()-stored.Touched > ss.env.Cfg.Limits.SessionTTL) {
		s.replacesReply = stored != nil && stored.HasReplyApart()
		s.Session = *apply.NewSession(string(client))
	} else {
		s.Session = *stored
		s.replacesReply = protocol.IsAtomicSession(stored.Client) && stored.HasReplyApart()
	}
	ss.byID[sessionID{offset, s.Client}] = s
	ss.fresh = append(ss.fresh, s)
	ss.weigh(s)
	return s
}

// add stores the answer of a turn. index points to the index of the turn's entry.
func (ss *sessions) add(s *session, t *messages.Turn, index *uint64) *apply.Answer {
	a := s.Add(t, ss.clock.SessionTime(), *index, apply.InlineReplyMax(&ss.env.Cfg.Limits))
	s.changed = index
	s.replacesReply = s.replacesReply || (a.Apart && protocol.IsAtomicSession(s.Client))
	ss.weigh(s)
	return a
}

// addUncommitted stores the answer of a turn in the open batch.
func (ss *sessions) addUncommitted(s *session, t *messages.Turn, b *batch) {
	a := ss.add(s, t, &b.index)
	a.Batch = b.number
	b.answers = append(b.answers, a)
}

// storesApart returns messages.Turn.reply_apart.
func (ss *sessions) storesApart(s *session, t *messages.Turn) bool {
	bytes := len(t.GetReply())
	if apply.IsClusterSession(s.Client) {
		// The limit for stored replies does not apply, because a forwarded one has not reached its caller yet.
		return t.GetReplyOrigin() != 0 && (!s.HasRoomFor(bytes) || bytes > apply.InlineReplyMax(&ss.env.Cfg.Limits))
	}
	if bytes == 0 || s.HasRoomFor(bytes) {
		return false
	}
	limit := ss.env.Cfg.Limits.StoredReplyBytes
	return (limit == 0 || bytes <= limit) && ss.env.Writes(feature.LargeReplies)
}

// hasOnly returns messages.Turn.sole_answer for the request that was just added. It is false for the numbered requests of
// clients, because replicas read such a session once for many turns.
func (ss *sessions) hasOnly(s *session, id *messages.RequestID) bool {
	if s.replacesReply || (id.GetSequence() != 0 && !apply.IsClusterSession(s.Client)) {
		return false
	}
	oneAnswer := s.Answers.Count == 1
	ss.plantedSoleAnswerOfMany(&oneAnswer)
	sole := oneAnswer && s.Answers.Get(id.GetSequence()) != nil
	return sole && s.LowWater == max(id.GetLowWater(), 1) && ss.env.Writes(feature.SoleAnswers)
}

// knownID returns the ID under which a partition knows a request: id, or the alias of its
// idempotency key. A new request keeps id, so a master that ignores aliases still recognizes its
// retries.
func (ss *sessions) knownID(pt *apply.Partition, id *messages.RequestID, alias []byte) *messages.RequestID {
	// Only idempotency keys have aliases. If both names are in use, the request's own wins.
	if len(alias) == 0 || id.GetSequence() != 0 || !ss.keyUsed(pt, alias) || ss.keyUsed(pt, id.GetClient()) {
		return id
	}
	return &messages.RequestID{Client: alias}
}

// keyUsed reports whether a key has an answer or a running request. Unlike get, it keeps
// nothing in memory for an unused key.
func (ss *sessions) keyUsed(pt *apply.Partition, key []byte) bool {
	if apply.IsClusterSession(string(key)) {
		return false // an alias comes from a client, and must not reach the answers of sends
	}
	if ss.byID[sessionID{pt.Offset, string(key)}] == nil {
		if stored, err := pt.StoredSession(string(key)); stored == nil && err == nil {
			return false
		}
	}
	s := ss.get(pt, key)
	return s.unreadable != nil || s.Answers.Get(0) != nil || s.running.Get(0) != nil
}

// erase records a committed erasure.
func (ss *sessions) erase(t *messages.Turn, index uint64) {
	if ss.erased == nil {
		ss.erased = map[uint32]*apply.Erased{}
	}
	if ss.erased[t.GetOffset()] == nil {
		ss.erased[t.GetOffset()] = &apply.Erased{}
	}
	ss.erased[t.GetOffset()].AddTurn(t, index)
}

// left returns what remains of an answer after the unwritten erasures.
func (ss *sessions) left(pt *apply.Partition, a *apply.Answer) *apply.Answer {
	if e := ss.erased[pt.Offset]; e != nil {
		return e.Answer(a)
	}
	return a
}

// erasuresWritten erases the answers in memory, once the store has the erasures up to an entry.
func (ss *sessions) erasuresWritten(index uint64) {
	if len(ss.erased) == 0 {
		return
	}
	for id, s := range ss.byID {
		if e := ss.erased[id.offset]; e != nil {
			s.Erase(e)
		}
	}
	for offset, e := range ss.erased {
		e.Forget(index)
		if e.Empty() {
			delete(ss.erased, offset)
		}
	}
}
