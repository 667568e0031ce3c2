package answers

import (
	"fmt"
	"sort"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/consistency"
	"github.com/ringmaster/ringmaster/cluster/internal/verify/committed"
	"github.com/ringmaster/ringmaster/cluster/sim/internal/journal"
	"github.com/ringmaster/ringmaster/messages"
)

// Poll is an answered poll of a live query.
type Poll struct {
	Client int
	Method *actors.Method
	Call   *messages.Call
	// Called and Returned are virtual times.
	Called, Returned int64
	Reply            *messages.Reply

	// value is the reply, or the earlier one that it confirms.
	value *messages.Reply
}

// AddPoll records an answered poll.
func (a *Audit) AddPoll(p *Poll) {
	digest := string(p.Reply.GetDigest())
	if !p.Reply.GetUnchanged() {
		a.values[digest] = p.Reply
	}
	p.value = a.values[digest]
	a.polls = append(a.polls, p)
}

// checkPolls checks the guarantees of messages.Follow for each poll.
func (a *Audit) checkPolls(paths map[actors.ActorID][]committed.TurnState) {
	for _, p := range a.polls {
		id := actors.ActorID{Kind: p.Call.GetKind(), Key: p.Call.GetKey()}
		if guarantee, why := a.checkPoll(p, id, paths[id]); guarantee != "" {
			op := &consistency.Op{Method: p.Method, Outcome: consistency.Acked, Reply: p.value.GetPayload(), Rejection: p.value.GetRejection()}
			a.journal.Blame(journal.Culprit{At: time.Duration(p.Returned), Actors: []actors.ActorID{id}})
			a.journal.Violate(guarantee, "client %d: %s of %s, polled at %v, is %s at entry %d (unchanged: %t), but %s",
				p.Client, p.Method.Name, id, time.Duration(p.Called), op.Answer(), p.Reply.GetIndex(), p.Reply.GetUnchanged(), why)
			return // the polls after it repeat the finding
		}
	}
}

// checkPoll returns the guarantee that a poll's answer violates, and why.
func (a *Audit) checkPoll(p *Poll, id actors.ActorID, path []committed.TurnState) (guarantee, why string) {
	index, had := p.Reply.GetIndex(), string(p.Call.GetFollow().GetDigest())
	if index < p.Call.GetMinIndex() {
		return "a live query never goes back in time", fmt.Sprintf("the client had entry %d", p.Call.GetMinIndex())
	}
	if p.value == nil || p.Reply.GetUnchanged() != (had == string(p.Reply.GetDigest())) {
		return "a live query reports only changes", "its digest says otherwise"
	}
	const committedValue = "a live query shows the committed state"
	seen, state := sort.Search(len(path), func(i int) bool { return path[i].Index > index }), &consistency.ActorState{}
	if seen > 0 {
		if state = path[seen-1].State; path[seen-1].At > p.Returned {
			return committedValue, path[seen-1].Place() + " was committed later"
		}
	}
	// The master may have evaluated the query before the poll, for another follower.
	op := &consistency.Op{
		Actor: id, Method: p.Method, Payload: p.Call.GetPayload(), Outcome: consistency.Acked,
		Reply: p.value.GetPayload(), Rejection: p.value.GetRejection(), ReturnTime: p.Returned,
		Caller: p.Call.GetCaller(), Claims: p.Call.GetClaims(),
	}
	if a.entries.IsChecked(id.Kind) && !a.entries.Explains(state, op) {
		return committedValue, "the state at that entry gives another reply"
	}
	if had != "" && !p.Reply.GetUnchanged() {
		return "", ""
	}
	for _, t := range path[seen:] {
		if t.At < p.Called && (t.Message.GetState() != nil || len(t.Message.GetBuckets()) > 0) {
			return "a live query misses no change", t.Place() + " was committed before the poll"
		}
	}
	return "", ""
}
