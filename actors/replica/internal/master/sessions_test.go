package master

import (
	"bytes"
	"fmt"
	"strings"
	"testing"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/replica/internal/apply"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/actors/replica/turns"
	"github.com/ringmaster/ringmaster/messages"
)

func TestRepetitionGetsTheFirstAnswerAtEveryStage(t *testing.T) {
	for script, want := range map[string]string{"a": "a", "reject": "REJECTED"} {
		p := newProbe(t)
		c := p.script(script).numbered(1, 1)
		other := p.script("other").numbered(1, 1)
		p.log.holdEntries = true
		first := p.submit(c)[0]
		var repeated, reused probeReplies
		for _, next := range []func(){p.passes, p.release, p.failOver, p.flush, p.failOver, p.passes} {
			repeated = append(repeated, p.submit(c)...)
			reused = append(reused, p.submit(other)...)
			p.passes()
			next()
		}
		for i, got := range repeated {
			p.want("replies", probeReplies{got, reused[i]}, want+" CONFLICT")
			p.want("index", got.GetIndex(), first.GetIndex())
			p.want("rejection", got.GetRejection().GetMessage(), first.GetRejection().GetMessage())
			p.want("replayed, by alias, dropped", []bool{got.GetReplayed(), got.GetByAlias(), got.GetReplyDropped()}, "[true false false]")
		}
		p.want("runs", len(p.ran), 1)
		p.wantSettled()
	}
}

func TestRepetitionMayHaveAnotherEncoding(t *testing.T) {
	for _, order := range [][2]int{{1, 2}, {2, 1}, {2, 3}} {
		p := newProbe(t)
		var calls []probeCall
		for _, copies := range order {
			c := p.script("a").numbered(1, 1)
			c.Payload = bytes.Repeat(c.Payload, copies) // the last copy of a field counts
			calls = append(calls, c)
		}
		p.want("while it runs", p.run(calls...), "a a")
		p.want("the log has a second digest", p.lastTurn().GetContent() != 0, order[0] > 1)
		p.want("afterwards", p.run(calls...), "a a")
		delete(p.env.Cfg.Behaviors, "probe")
		p.want("the same bytes, without the method", p.run(calls[0]), "a")
	}
}

func TestLowWaterMarkRefusesOnlyEarlierNumbers(t *testing.T) {
	p := newProbe(t)
	p.want("unknown session", p.run(p.script("lost").numbered(2, 2)), "SESSION_EXPIRED")
	p.run(p.script("a").numbered(1, 1), p.script("fail").numbered(3, 2))
	p.want("late requests", p.run(p.script("a").numbered(1, 1), p.script("b").numbered(2, 1)), "SESSION_EXPIRED ab")
	p.flush()
	p.failOver()
	p.want("stored session", p.run(p.script("c").numbered(4, 4)), "abc")
	p.wantSettled()
}

// age lets time pass in the log, and starts a master that knows only the rows.
func (p *probe) age(nanoseconds int64) {
	p.now += nanoseconds
	p.run(p.script("").to("other"))
	p.flush()
	p.failOver()
}

func TestOnlySessionsOfClientsExpire(t *testing.T) {
	p := newProbe(t)
	p.age(1)
	calls := []probeCall{p.script("a").withKey(1), p.script("b").sentBy("ann", 1, 0)}
	p.run(calls...)
	p.age(p.env.Cfg.Limits.SessionTTL - 1e9)
	p.want("in time", p.run(calls...), "a OK")
	p.age(2e9)
	p.want("too late", p.run(calls...), "aba OK")
}

func TestSendWaitsUntilItsPredecessorHasArrived(t *testing.T) {
	p := newProbe(t)
	send := func(script string, sequence uint64) probeCall {
		c := p.script(script).sentBy("ann", sequence, sequence-1)
		c.Request.LowWater = 5
		return c
	}
	p.want("missing", p.run(send("b", 6)), "TOO_EARLY")
	p.want("confirmed, and running", p.run(send("a", 5), send("b", 6)), "a ab")
	p.want("answered", p.run(send("c", 7)), "abc")
	p.wantSettled()
}

func TestKeyIsFoundUnderItsAlias(t *testing.T) {
	p := newProbe(t)
	aliased := func(c probeCall, alias int) probeCall {
		c.KeyAlias = p.script("").withKey(alias).GetRequest().GetClient()
		return c
	}
	p.want("running alias", p.run(p.script("a").withKey(1), aliased(p.script("a").withKey(2), 1)), "a a")
	p.want("sessions in memory", len(p.sessions.byID), 1)
	p.age(1)
	got := p.run(aliased(p.script("a").withKey(2), 1))
	p.want("stored alias", fmt.Sprint(got, got[0].GetByAlias()), "a true")
	p.want("unused alias", p.run(aliased(p.script("b").withKey(3), 4), p.script("b").withKey(3)), "ab ab")
	p.want("both in use", p.run(aliased(p.script("b").withKey(3), 1)), "ab")
	p.want("numbered request", p.run(aliased(p.script("c").numbered(1, 1), 1)), "abc")
	p.run(p.script("fail").withKey(5))
	p.want("failed alias", p.run(aliased(p.script("d").withKey(6), 5), p.script("d").withKey(6)), "abcd abcd")
	c := aliased(p.script("a").withKey(2), 1)
	p.damage(rows.SessionKey(p.partition().Space, string(c.GetKeyAlias())))
	p.want("damaged alias", p.run(c), "UNAVAILABLE")
	p.wantSettled()
}

func TestRepetitionLearnsThatItsReplyWasTooLarge(t *testing.T) {
	p := newProbe(t)
	p.env.Cfg.Limits.StoredReplyBytes = 4
	c := p.script("large").withKey(1)
	p.want("first reply", p.run(c), "large")
	got := p.run(c)
	p.want("repetition", fmt.Sprint(got, got[0].GetReplyDropped(), strings.Contains(got[0].GetMessage(), "too large")), "OK true true")
	p.want("outcome", p.outcome(c).GetReplyDropped(), true)
}

func TestRunningRequestsCountTowardAFullSession(t *testing.T) {
	p := newProbe(t)
	calls := []probeCall{p.script("a").numbered(1, 1), p.script("b").numbered(2, 1), p.script("c").sentBy("ann", 1, 0)}
	p.sessions.get(p.partition(), calls[0].GetRequest().GetClient()).Answers.Count = apply.SessionAnswersMax - 1
	p.sessions.get(p.partition(), calls[2].GetRequest().GetClient()).Answers.Count = apply.SessionAnswersMax
	p.want("replies", p.run(calls...), "a INVALID ac")
}

func TestSessionsCountForTheirAnswers(t *testing.T) {
	p := newProbe(t)
	for i, script := range []string{"fail", "a"} {
		c := p.script(script).numbered(uint64(i+1), 1)
		p.run(c)
		s := p.sessions.fresh[0]
		p.want("memory", p.sessions.bytes, cachedSessionBytes+s.Bytes())
		p.want("reused, changed", []bool{s.reused, s.changed != nil}, []bool{i > 0, i > 0})
	}
	p.run(p.script("fail").withKey(1))
	p.flush()
	p.want("sessions after a write of rows", len(p.sessions.byID), 1)
}

func TestAliasCannotNameASessionOfTheCluster(t *testing.T) {
	p := newProbe(t)
	c := p.script("a").withKey(1)
	c.KeyAlias = notesSession(p.actorID())
	p.recorder.addNote(p.partition(), c.GetKeyAlias(), 0)
	p.want("bytes of a note", p.pipeline.open.bytes, turnOverhead)
	p.want("reply", p.run(c), "a")
}

func TestSessionOfASendStoresNoSecondDigest(t *testing.T) {
	for _, r := range []turns.Request{{Delivery: &messages.Delivery{}}, {Atomic: &messages.AtomicSend{}}} {
		wantExactly(t, "content", (&turn{Request: r, digest: 1, canonical: 2}).storedContent(), 0)
	}
}

func TestRejectionCountsAsKeptAlthoughItsReplyWasDropped(t *testing.T) {
	got := newProbe(t).dedup.replyOf(&apply.Answer{Dropped: true, Rejection: &messages.Rejection{Code: "no"}})
	wantExactly(t, "code", got.GetCode(), actors.CodeRejected)
	wantExactly(t, "dropped", got.GetReplyDropped(), false)
}

func TestFirstSendsOfStreamsLoadTheFilter(t *testing.T) {
	p := newProbe(t)
	store := &sessionReads{Store: p.env.Cfg.Store}
	p.env.Cfg.Store = store
	for source := range uint64(100) {
		p.sessions.get(p.partition(), rows.SendSession(source))
	}
	p.want("reads of sessions", store.count, "4")
}

// sessionReads counts the reads of sessions.
type sessionReads struct {
	rows.Store
	count int
}

func (s *sessionReads) Get(key []byte) ([]byte, bool, error) {
	if rows.IsSession(rows.RelativeKey(key)) {
		s.count++
	}
	return s.Store.Get(key)
}
