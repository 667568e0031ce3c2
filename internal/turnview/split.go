package turnview

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/ringmaster/ringmaster/internal/protocol"
)

// SplitReport lists the transactions that a recovery splits.
type SplitReport struct {
	// Transactions are sorted by time.
	Transactions []SplitTransaction `json:"transactions"`
	// Incomplete has the reasons why there may be more.
	Incomplete []string `json:"incomplete,omitempty"`
}

// SplitTransaction is a transaction of which only some parts remain.
type SplitTransaction struct {
	// ID is the one that the histories of its actors show.
	ID   string    `json:"id"`
	Time time.Time `json:"time"`
	// Kept are the actors that have its effects, and Lost those that have lost them.
	Kept []string `json:"kept"`
	Lost []string `json:"lost"`
	// Uncertain actors may still complete their parts, or have logs that are too short to tell.
	Uncertain []string `json:"uncertain"`
}

// IsTopic reports whether an actor of a [SplitTransaction] is a topic.
func IsTopic(actor string) bool { return strings.HasPrefix(actor, protocol.TopicKind+"/") }

// WithoutTopics returns what remains split once the topics have followed their subscribers.
func WithoutTopics(all []SplitTransaction) []SplitTransaction {
	remaining := []SplitTransaction{}
	for _, s := range all {
		s.Kept = slices.DeleteFunc(slices.Clone(s.Kept), IsTopic)
		s.Lost = slices.DeleteFunc(slices.Clone(s.Lost), IsTopic)
		s.Uncertain = slices.DeleteFunc(slices.Clone(s.Uncertain), IsTopic)
		if n := len(s.Kept) + len(s.Lost) + len(s.Uncertain); n > max(1, len(s.Kept), len(s.Lost)) {
			remaining = append(remaining, s)
		}
	}
	return remaining
}

// SplitFinder joins the parts of transactions from the logs of all groups.
//
// A part that is in no log may only be older than the log. But each part names an entry of the previous or the next
// actor. If that actor's log starts early enough and lacks the part, the part is lost. Within a segment, the parts share
// their entries, so only those at its ends name one.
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
	rejected     bool
	// committed is the committed part that comes first in the chain, or nil.
	committed *Part
}

// participant is what the logs show of one actor in a transaction.
type participant struct {
	prepared, committed bool
	// reached is an index that the actor's log had during the transaction; 0: unknown.
	reached uint64
	// behind are the actors that had taken their steps by then.
	behind []string
	// later are the actors that its prepared turn sends to, in order.
	later []string
}

// NewSplitFinder returns a finder without parts.
func NewSplitFinder() *SplitFinder {
	return &SplitFinder{
		byID: map[string]*transaction{}, locked: map[string]*transaction{}, unmatched: map[string]uint64{}, lowWater: map[string]uint64{},
	}
}

// Add takes a part, and may keep it. The parts of each actor must arrive in the order of its log.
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
	t.rejected = t.rejected || p.Rejected
	if own.committed && (t.committed == nil || p.Place < t.committed.Place) {
		t.committed = p
	}
	if p.Prepared {
		f.locked[actor] = t
		own.later = p.Actors[p.Place+1:]
	}
	switch {
	case p.Decides && len(own.later) > 0:
		t.participants[own.later[0]].reach(p.After, own.later[1:])
	case !p.Decides && p.Place > 0:
		t.participants[p.Actors[p.Place-1]].reach(p.After, p.Actors[:p.Place-1])
	}
}

// reach takes the entry that a neighbor's part names, if any.
func (p *participant) reach(index uint64, behind []string) {
	if index > 0 {
		p.reached = max(p.reached, index)
		p.behind = append(p.behind, behind...)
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

// LogStart is the oldest entry of a log.
type LogStart struct {
	// Group is the log's group; 0: unknown.
	Group uint64
	Index uint64
	// Time is 0 if the log was never cut.
	Time int64
}

// RecoveredLog returns the start of an actor's log, or false if that log has lost nothing or was not read.
type RecoveredLog func(actor string) (LogStart, bool)

// Find returns the split transactions, the oldest first.
func (f *SplitFinder) Find(logOf RecoveredLog) []SplitTransaction {
	found := []SplitTransaction{}
	for id, t := range f.byID {
		if t.committed == nil && (t.rejected || t.participants[t.first].prepared) {
			continue
		}
		if s, split := f.classify(t, logOf); split {
			s.ID = id
			found = append(found, s)
		}
	}
	slices.SortStableFunc(found, func(a, b SplitTransaction) int { return cmp.Or(a.Time.Compare(b.Time), cmp.Compare(a.ID, b.ID)) })
	return found
}

// partsApart is how much older than the others a part of a transaction may usually be.
const partsApart = int64(time.Second)

// classify sorts the actors of a transaction by what remains of their parts.
func (f *SplitFinder) classify(t *transaction, logOf RecoveredLog) (s SplitTransaction, split bool) {
	s = SplitTransaction{Time: time.Unix(0, t.time).UTC(), Kept: []string{}, Lost: []string{}, Uncertain: []string{}}
	for _, actor := range slices.Sorted(maps.Keys(t.participants)) {
		p := t.participants[actor]
		start, recovered := logOf(actor)
		switch {
		case p.committed || (!p.prepared && f.beforeLog(t, actor, logOf)) || f.completes(t, actor) || (!recovered && t.committed != nil):
			s.Kept = append(s.Kept, actor)
			continue
		case !recovered || p.prepared || t.awaits(actor) || start.Time > t.time-partsApart:
			s.Uncertain = append(s.Uncertain, actor)
		default:
			s.Lost = append(s.Lost, actor)
		}
		if p.prepared {
			split = split || t.committed != nil
		} else {
			split = split || (recovered && p.reached > 0)
		}
	}
	return s, split
}

// beforeLog reports whether an actor took its step before the start of its log. No part names an entry of an actor within a
// segment, but that of another actor in the same log is as good if it is not older.
func (f *SplitFinder) beforeLog(t *transaction, actor string, logOf RecoveredLog) bool {
	start, _ := logOf(actor)
	for name, p := range t.participants {
		if p.prepared || p.reached == 0 || p.reached >= max(start.Index, f.unmatched[name]) {
			continue
		}
		if other, _ := logOf(name); name == actor || (start.Group > 0 && other == start && slices.Contains(p.behind, actor)) {
			return true
		}
	}
	return false
}

// completes reports whether an actor will get the decision. A first actor that still waits repeats its send, so the
// parts up to the first committed one run again.
func (f *SplitFinder) completes(t *transaction, actor string) bool {
	waits := t.participants[t.first].prepared && f.lowWater[t.session] <= t.number
	return waits && t.committed != nil && slices.Contains(t.committed.Actors[:t.committed.Place], actor)
}

// awaits reports whether an undecided turn may still reach an actor.
func (t *transaction) awaits(actor string) bool {
	for _, p := range t.participants {
		if p.prepared && slices.Contains(p.later, actor) {
			return true
		}
	}
	return false
}
