package master

import (
	"slices"
	"sort"
	"strings"
	"time"

	"github.com/ringmaster/ringmaster/actors/internal/call"
	"github.com/ringmaster/ringmaster/actors/replica/internal/query"
	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/messages"
)

// gates limit how many transactions of crowded actors run at a time;
// crowds.go and crowded_receivers.go have the side that asks.
//
// Transactions that share many actors form cycles all the time. Each loser starts again at once, and locks actors that
// the winner has yet to reach. Random pauses would end that, but leave the actors idle, and favor new callers. So such
// transactions wait at a gate, without locks, and enter it oldest first. Like TCP's window, its width grows while they
// finish without conflicts, and shrinks with each conflict.
//
// Gates affect only speed. They are in memory, and a transaction that can't reach its gate runs without it.
type gates struct {
	env    *shared.Env
	ledger *ledger
	all    []*gate
	byName map[string]*gate
}

// gate is for the transactions that one method starts, or for those that name one receiver.
type gate struct {
	name string
	// width is in steps, of which each transaction takes gateSteps. pace multiplies its changes.
	width, pace int
	// waiting is sorted by age. It is empty unless the gate is full.
	inside, waiting []*applicant
	// stay is the mean time inside. interval is the mean time between two entries while others wait.
	stay, interval meanTime
	// enteredAt is the steady time of the newest entry, or else of the gate's creation.
	enteredAt int64
}

// applicant is a transaction that waits at a gate, or has passed it.
type applicant struct {
	ask *messages.EnterGate
	// requests has the question and its repetitions.
	requests []*call.Request
	// since is the steady time at which it began to wait, or entered.
	since int64
	// accepted is set once its turn was expected in time.
	accepted bool
}

const (
	// A transaction without a conflict adds one step, and a conflict takes conflictSteps. So about one in three has a conflict.
	gateSteps, conflictSteps = 16, 2
	// receiverPace is the pace of a receiver's gate. The last actor of hundreds of transactions may be crowded for just a moment.
	receiverPace = 4
	// A transaction counts as gone after stayFactor times the mean stay, and at least stayMin. It is stalled, or its node is.
	stayFactor, stayMin = 4, 500 * time.Millisecond
	// refusalPause is how long a transaction waits before a refusal, or an eighth of its time if that is less. Callers that retry at
	// once would otherwise take the processor from the transactions, which would cause more refusals.
	refusalPause = 500 * time.Millisecond
	// gateKept is how long an unused gate keeps its width.
	gateKept = 5 * time.Second
)

func (gs *gates) get(name string) *gate {
	if g := gs.byName[name]; g != nil {
		return g
	}
	g := &gate{name: name, width: gateSteps, pace: 1, enteredAt: gs.env.Cfg.Steady()}
	if strings.HasPrefix(name, receiverGate) {
		g.pace = receiverPace
	}
	if gs.byName == nil {
		gs.byName = map[string]*gate{}
	}
	gs.byName[name] = g
	gs.all = append(gs.all, g)
	return g
}

// widen gives a gate more room.
func (gs *gates) widen(name string, steps int) {
	g := gs.get(name)
	g.width += steps
	gs.admit(g)
}

// admit lets in as many waiting transactions as the gate has room for.
func (gs *gates) admit(g *gate) {
	for len(g.waiting) > 0 && !g.full() {
		gs.letIn(g, g.waiting[0], true)
		g.waiting = slices.Delete(g.waiting, 0, 1)
	}
}

func (g *gate) full() bool { return len(g.inside) >= g.width/gateSteps }

func findApplicant(list []*applicant, id uint64) int {
	return slices.IndexFunc(list, func(v *applicant) bool { return v.ask.GetId() == id })
}

// enter takes a messages.EnterGate.
func (gs *gates) enter(req *call.Request) {
	ask := req.Call.GetQuestion().GetEnterGate()
	g := gs.get(ask.GetGate())
	if i := findApplicant(g.waiting, ask.GetId()); i >= 0 {
		g.waiting[i].requests = append(g.waiting[i].requests, req)
		return
	}
	v := &applicant{ask: ask, requests: []*call.Request{req}, since: gs.env.Cfg.Steady()}
	place := sort.Search(len(g.waiting), func(i int) bool { return g.waiting[i].ask.GetBegan() > ask.GetBegan() })
	switch {
	case findApplicant(g.inside, ask.GetId()) >= 0: // the first answer was lost
		gs.answer(query.Encode(&messages.GateEntered{}, 0), req)
	case !g.full():
		gs.letIn(g, v, false)
	default:
		gs.env.Reached("a transaction waited at a gate")
		g.waiting = slices.Insert(g.waiting, place, v)
	}
}

func (gs *gates) letIn(g *gate, v *applicant, waited bool) {
	now := gs.env.Cfg.Steady()
	if waited {
		g.interval.add(time.Duration(now - g.enteredAt))
	}
	g.enteredAt, v.since = now, now
	g.inside = append(g.inside, v)
	gs.answer(query.Encode(&messages.GateEntered{Waited: waited}, 0), v.requests...)
}

// leave takes a messages.LeaveGate.
func (gs *gates) leave(req *call.Request) {
	ask := req.Call.GetQuestion().GetLeaveGate()
	g := gs.get(ask.GetGate())
	if i := findApplicant(g.inside, ask.GetId()); i >= 0 {
		gs.remove(g, i)
	}
	if n := int(ask.GetConflicts()); n > 0 {
		g.width = max(g.width-n*conflictSteps*g.pace, gateSteps)
	} else if len(g.waiting) > 0 { // a gate that limits nobody would grow without bound
		g.width += g.pace
	}
	gs.admit(g)
	gs.answer(&messages.Reply{Code: messages.Code_CODE_OK}, req)
}

func (gs *gates) remove(g *gate, i int) {
	g.stay.add(time.Duration(gs.env.Cfg.Steady() - g.inside[i].since))
	g.inside = slices.Delete(g.inside, i, i+1)
}

// ticked refuses the applicants whose turn would come too late, and forgets those that never left.
func (gs *gates) ticked() {
	gs.all = slices.DeleteFunc(gs.all, func(g *gate) bool {
		now := gs.env.Cfg.Steady()
		gs.refuseLate(g, now)
		for len(g.inside) > 0 && time.Duration(now-g.inside[0].since) > max(stayFactor*g.stay.mean, stayMin) {
			gs.remove(g, 0)
			g.width += gateSteps
			gs.dismiss(g, &messages.Reply{Code: messages.Code_CODE_CONFLICT}) // those of a dead node won't ask again
		}
		unused := len(g.inside) == 0 && time.Duration(now-g.enteredAt) > gateKept
		if unused {
			delete(gs.byName, g.name)
		}
		return unused
	})
}

func (gs *gates) refuseLate(g *gate, now int64) {
	var ahead time.Duration
	g.waiting = slices.DeleteFunc(g.waiting, func(v *applicant) bool {
		waited := time.Duration(now - v.since)
		limit := time.Duration(v.ask.GetWaitMs()) * time.Millisecond
		if v.accepted {
			limit += limit / 5 // of the caller's reserve, because the estimate varies
		}
		switch {
		case limit == 0 || waited+ahead <= limit:
			v.accepted = true
			ahead += g.interval.mean
		case waited >= min(limit/8, refusalPause):
			gs.answer(&messages.Reply{Code: messages.Code_CODE_OVERLOADED}, v.requests...)
			return true
		}
		return false
	})
}

// dismiss answers all waiting applicants.
func (gs *gates) dismiss(g *gate, reply *messages.Reply) {
	for _, v := range g.waiting {
		gs.answer(reply, v.requests...)
	}
	g.waiting = nil
}

// drop sends the waiting applicants to the next master.
func (gs *gates) drop() {
	for _, g := range gs.all {
		gs.dismiss(g, gs.ledger.notMaster())
	}
	gs.all, gs.byName = nil, nil
}

// answer answers questions. The ledger does not count them while they wait, or they would delay a transfer.
func (gs *gates) answer(reply *messages.Reply, requests ...*call.Request) {
	for _, req := range requests {
		gs.ledger.started(req)
		gs.ledger.answer(req, cloneReply(reply))
	}
}
