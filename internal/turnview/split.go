package turnview

import (
	"cmp"
	"maps"
	"slices"
	"time"
)

// SplitReport lists the transactions that a recovery splits.
type SplitReport struct {
	// Transactions are sorted by time.
	Transactions []SplitTransaction `json:"transactions"`
	// Incomplete has the reasons why there may be more.
	Incomplete []string `json:"incomplete,omitempty"`
}

// SplitTransaction is a committed transaction of which only some parts remain.
type SplitTransaction struct {
	// ID is the one that the histories of its actors show.
	ID   string    `json:"id"`
	Time time.Time `json:"time"`
	// Kept are the actors that have its effects, and Lost those that have lost them.
	Kept []string `json:"kept"`
	Lost []string `json:"lost"`
	// Undecided actors have their prepared turns. These take effect only if the next actor still has the decision.
	Undecided []string `json:"undecided"`
}

// SplitFinder joins the parts of transactions from the logs of all groups.
//
// A part that is in no log may only be older than the log. But each part names an entry of the previous or the next
// actor. If that actor's log starts early enough and lacks the part, the part is lost.
type SplitFinder struct {
	byID map[string]*transaction
	// locked maps actors to the transactions of their undecided turns.
	locked map[string]*transaction
	// unmatched maps actors to the index of a decision whose prepared turn has left the log.
	unmatched map[string]uint64
	// lowWater maps each session of atomic sends to the number below which all transactions have ended.
	lowWater map[string]uint64
}

// transaction is what the logs show of one attempt.
type transaction struct {
	time         int64
	participants map[string]*participant
	first        string
	session      string
	number       uint64
	committed    bool
}

// participant is what the logs show of one actor in a transaction.
type participant struct {
	prepared, committed bool
	// reached is an index that the actor's log had during the transaction; 0: unknown.
	reached uint64
	// next is the receiver of its atomic send.
	next *participant
}

// NewSplitFinder returns a finder without parts.
func NewSplitFinder() *SplitFinder {
	return &SplitFinder{
		byID: map[string]*transaction{}, locked: map[string]*transaction{}, unmatched: map[string]uint64{}, lowWater: map[string]uint64{},
	}
}

// Add takes a part. The parts of each actor must arrive in the order of its log.
func (f *SplitFinder) Add(p *Part) {
	actor := p.Actors[p.Place]
	t := f.locked[actor]
	if p.Decides {
		delete(f.locked, actor)
	}
	if p.ID != "" {
		t = f.transaction(p)
	}
	if t == nil {
		f.unmatched[actor] = p.Index
		return
	}
	own := t.participants[actor]
	own.prepared = p.Prepared
	own.committed = !p.Prepared && !p.Rejected
	t.committed = t.committed || own.committed
	if p.Prepared {
		f.locked[actor] = t
		own.next = t.participants[p.Actors[p.Place+1]]
	}
	switch {
	case p.Decides && own.next != nil:
		own.next.reached = max(own.next.reached, p.After)
	case !p.Decides && p.Place > 0:
		previous := t.participants[p.Actors[p.Place-1]]
		previous.reached = max(previous.reached, p.After)
	}
}

// transaction returns the transaction of a part that has an ID, with all actors that the part names.
func (f *SplitFinder) transaction(p *Part) *transaction {
	t := f.byID[p.ID]
	if t == nil {
		t = &transaction{time: p.Time, first: p.Actors[0], participants: map[string]*participant{}}
		f.byID[p.ID] = t
	}
	for _, actor := range p.Actors {
		if t.participants[actor] == nil {
			t.participants[actor] = &participant{}
		}
	}
	if p.Place > 0 {
		t.session, t.number = string(p.Session), p.Number
		f.lowWater[t.session] = max(f.lowWater[t.session], p.LowWater)
	}
	return t
}

// LogStart returns the first entry of an actor's log, or false if that log has lost nothing or was not read.
type LogStart func(actor string) (index uint64, recovered bool)

// Find returns the split transactions, the oldest first.
func (f *SplitFinder) Find(start LogStart) []SplitTransaction {
	found := []SplitTransaction{}
	for id, t := range f.byID {
		// A first actor that still waits repeats its send, so lost parts run again.
		continues := t.participants[t.first].prepared && f.lowWater[t.session] <= t.number
		if !t.committed || continues {
			continue
		}
		if s, split := f.classify(t, start); split {
			s.ID = id
			found = append(found, s)
		}
	}
	slices.SortFunc(found, func(a, b SplitTransaction) int { return cmp.Or(a.Time.Compare(b.Time), cmp.Compare(a.ID, b.ID)) })
	return found
}

// classify sorts the actors of a committed transaction by what remains of their parts.
func (f *SplitFinder) classify(t *transaction, start LogStart) (s SplitTransaction, split bool) {
	s = SplitTransaction{Time: time.Unix(0, t.time).UTC(), Lost: []string{}, Undecided: []string{}}
	for _, actor := range slices.Sorted(maps.Keys(t.participants)) {
		p := t.participants[actor]
		first, recovered := start(actor)
		beforeLog := p.reached > 0 && p.reached < max(first, f.unmatched[actor])
		switch {
		case p.committed || !recovered:
			s.Kept = append(s.Kept, actor)
		case p.prepared:
			s.Undecided = append(s.Undecided, actor)
			split = true
		case beforeLog:
			s.Kept = append(s.Kept, actor)
		default:
			s.Lost = append(s.Lost, actor)
			split = split || p.reached > 0
		}
	}
	return s, split
}
