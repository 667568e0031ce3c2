package master

import (
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/messages"
)

func (p *probe) decodeOutcome(got *pending) *messages.OutcomeOf {
	p.test.Helper()
	out := &messages.OutcomeOf{}
	if err := proto.Unmarshal(got.GetPayload(), out); err != nil || got.GetCode() != actors.CodeOK {
		p.test.Errorf("got %v, error %v; want an outcome", got.Reply, err)
	}
	return out
}

func (p *probe) outcome(c probeCall) *messages.OutcomeOf {
	p.test.Helper()
	return p.decodeOutcome(p.run(probeCall{outcomeOf(c.Call)})[0])
}

func TestOutcomeWaitsForTheHandlerAndTheCommit(t *testing.T) {
	for script, want := range map[string]string{"a": "COMMITTED", "reject": "REJECTED", "fail": "FENCED"} {
		p := newProbe(t)
		c := p.script(script).numbered(1, 1)
		reply, finish := p.occupy(c)
		asked := p.run(probeCall{outcomeOf(c.Call)})
		p.log.holdEntries = true
		finish()
		p.want("before the commit", asked, "-")
		p.release()
		got := p.decodeOutcome(asked[0])
		p.want("state", got.GetState(), "OUTCOME_STATE_"+want)
		p.want("reply", got.GetReply(), reply[0].GetPayload())
		p.want("rejection", got.GetRejection(), reply[0].GetRejection())
		p.want("index", got.GetIndex(), p.log.LastIndex())
		p.wantSettled()
	}
}

func TestRequestThatMayHaveRunIsNotFenced(t *testing.T) {
	const forgotten, fenced = "OUTCOME_STATE_FORGOTTEN", "OUTCOME_STATE_FENCED"
	p := newProbe(t)
	state := func(sequence, lowWater uint64) messages.OutcomeState {
		return p.outcome(p.script("").numbered(sequence, lowWater)).GetState()
	}
	p.want("unknown session", state(2, 2), forgotten)
	p.run(p.script("fail").numbered(1, 1))
	p.want("session in memory", state(2, 2), fenced)
	p.want("below the session's mark", state(1, 1), forgotten)
	p.want("below its own mark", state(3, 4), forgotten)
	p.age(1)
	p.want("session in the rows", state(3, 2), fenced)
	p.want("fence of the last master", p.run(p.script("a").numbered(2, 2)), "FENCED")
	for excess, want := range []string{fenced, forgotten} {
		ask := outcomeOf(p.script("").withKey(excess).Call)
		ask.GetQuestion().GetOutcome().AgeMs = uint64(p.env.Cfg.Limits.SessionTTL/1e6) + uint64(excess)
		p.log.holdEntries, p.log.holdChecks = true, true
		got := p.run(probeCall{ask})
		p.want("without a majority", got, "-")
		p.release()
		p.want("old key", p.decodeOutcome(got[0]).GetState(), want)
	}
	p.wantSettled()
}

func TestOutcomeComesFromTheRowOfAnExpiredSession(t *testing.T) {
	p := newProbe(t)
	c := p.script("a").withKey(1)
	p.run(c)
	p.age(p.env.Cfg.Limits.SessionTTL + 1e9)
	got := p.outcome(c)
	p.want("state", got.GetState(), "OUTCOME_STATE_COMMITTED")
	p.want("method", got.GetMethod(), "Do")
}

func TestDamagedSessionNeitherRunsNorFences(t *testing.T) {
	p := newProbe(t)
	c := p.script("a").withKey(1)
	p.run(c)
	p.damage(rows.SessionKey(p.partition().Space, string(c.GetRequest().GetClient())))
	p.want("damaged", p.run(c, probeCall{outcomeOf(c.Call)}), "UNAVAILABLE UNAVAILABLE")
	p.env.Cfg.Store = p.store
	p.want("repaired", p.run(c), "a")
	p.wantSettled()
}

func TestOutcomeStopsWaitingForAStalledTransactionOrAnEndedTerm(t *testing.T) {
	for want, end := range map[string]func(*probe){
		"OVERLOADED": func(p *probe) { p.wait(2 * stalledAfter) },
		"NOT_MASTER": func(p *probe) { p.End() },
	} {
		p := newProbe(t)
		c := p.script("atomic").numbered(1, 1)
		asked := p.run(c, probeCall{outcomeOf(c.Call)})[1:]
		p.want("at first", asked, "-")
		end(p)
		p.want("in the end", asked, want)
		p.want("waiting questions", len(p.dedup.outcomes), 0)
	}
}

func TestPausedMasterWritesNoFence(t *testing.T) {
	p := newProbe(t)
	c := p.script("fail").numbered(1, 1)
	got := p.submit(c, probeCall{outcomeOf(c.Call)})
	p.mode.Set(shared.BlockPaused, true)
	p.passes()
	p.want("replies", got, "FAILED -")
}

type readCountingStore struct {
	rows.Store
	reads int
}

func (s *readCountingStore) Get(key []byte) ([]byte, bool, error) {
	s.reads++
	return s.Store.Get(key)
}

// Each pass tries the waiting questions again. A session's row is large, so reading it each time would starve the requests.
func TestWaitingOutcomeReadsItsSessionOnce(t *testing.T) {
	p := newProbe(t)
	p.run(p.script("a").numbered(1, 1))
	p.flush()
	c := p.script("b").numbered(2, 1)
	_, finish := p.occupy(c)
	asked := p.run(probeCall{outcomeOf(c.Call)})
	store := &readCountingStore{Store: p.store}
	p.env.Cfg.Store = store
	p.Propose()
	p.want("further reads", store.reads, 0)
	finish()
	p.want("state", p.decodeOutcome(asked[0]).GetState(), "OUTCOME_STATE_COMMITTED")
}
