package repartition

import (
	"fmt"
	"maps"
	"slices"
	"sync"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/messages"
)

// Report says what a restore into another number of partitions carries over, and what it can't.
type Report struct {
	// From and To are the numbers of partitions of the backup and of the cluster.
	From, To int
	// Sends counts the undelivered sends, which are delivered once.
	Sends uint64
	// Sessions counts the idempotency keys and client sessions, and SessionRows their copies. A row
	// names no actor, so each partition that may have the actor gets it.
	Sessions, SessionRows uint64
	// ClosedSessions counts how often a partition got the same client session from two old ones. Their
	// request numbers can't be told apart, so retries fail as expired, and don't run.
	ClosedSessions uint64
	// RebuiltIndexes counts the unfinished builds of an index in a partition, which start again.
	RebuiltIndexes uint64
	// RepeatedEvents counts the delivered events that a subscription delivers again, with the same IDs.
	RepeatedEvents uint64
	// ExcessEvents counts the events over the default limit of a partition, which deletes that many.
	ExcessEvents uint64
}

func (r *Report) add(o *Report) {
	r.Sends += o.Sends
	r.Sessions += o.Sessions
	r.SessionRows += o.SessionRows
	r.ClosedSessions += o.ClosedSessions
	r.RebuiltIndexes += o.RebuiltIndexes
	r.RepeatedEvents += o.RepeatedEvents
	r.ExcessEvents += o.ExcessEvents
}

// Plan converts a backup to a number of partitions. Its methods are safe for concurrent use.
type Plan struct {
	// NotesCopies adds protocol.CopyNotes, by which erasures find the copies of stored replies. It needs feature level 5.
	NotesCopies bool

	survey   *Survey
	from, to uint64
	// causes is the result of Survey.committedCauses.
	causes map[sendID]bool

	mu     sync.Mutex
	report Report
}

// Plan returns the conversion to count partitions, or why there is none.
func (s *Survey) Plan(count uint32) (*Plan, error) {
	p := &Plan{survey: s, from: uint64(len(s.sources) - 1), to: uint64(count), causes: s.committedCauses()}
	p.report = Report{From: int(p.from), To: int(p.to)}
	for _, notes := range s.sources[1:] {
		if notes.problem != nil {
			return nil, notes.problem
		}
	}
	for q := uint64(1); q <= p.to; q++ {
		for _, sub := range s.subscriptions() {
			size := 0
			for _, notes := range p.sourcesOf(q) {
				size += proto.Size(notes.cursors[sub.GetId()])
			}
			if size > actors.TurnBytesMax/2 {
				return nil, fmt.Errorf("subscription %s has too many failing events for one partition", sub.GetName())
			}
		}
	}
	return p, nil
}

// Parts returns the number of parts, which is the greatest common divisor of both numbers.
func (p *Plan) Parts() int {
	a, b := p.from, p.to
	for b != 0 {
		a, b = b, a%b
	}
	return int(a)
}

// Convert passes the chunks of a part's new partitions to emit. The chunks of one partition come in
// order. Parts are numbered from 1.
func (p *Plan) Convert(part uint64, emit func(*messages.BackupChunk) error) error {
	parts := uint64(p.Parts())
	c := newConversion(p, overlapping(part, parts, p.from), overlapping(part, parts, p.to), emit)
	if err := c.run(); err != nil {
		return err
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.report.add(&c.report)
	return nil
}

// Report returns the figures of the parts that were converted.
func (p *Plan) Report() *Report {
	p.mu.Lock()
	defer p.mu.Unlock()
	return new(p.report)
}

// span is a range of partitions, including both ends.
type span struct{ first, last uint64 }

func (s span) len() uint64 { return s.last - s.first + 1 }

// overlapping returns the slices of a ring with count slices that overlap slice i of a ring with
// own slices.
func overlapping(i, own, count uint64) span {
	return span{(i-1)*count/own + 1, (i*count + own - 1) / own}
}

// sourcesOf returns the old partitions that overlap a new one.
func (p *Plan) sourcesOf(partition uint64) []*source {
	s := overlapping(partition, p.to, p.from)
	return p.survey.sources[s.first : s.last+1]
}

// indexesOf returns the indexes that are ready in a new partition, and counts the others. An old
// partition without actors of a kind needs no index.
func (p *Plan) indexesOf(partition uint64) (ready map[indexID]*messages.IndexRow, unfinished uint64) {
	sources := p.sourcesOf(partition)
	all := map[indexID]*messages.IndexRow{}
	for _, s := range sources {
		maps.Copy(all, s.indexes)
	}
	for id := range all {
		if slices.ContainsFunc(sources, func(s *source) bool { return s.kinds[id.kind] && !s.indexes[id].GetReady() }) {
			delete(all, id)
			unfinished++
		}
	}
	return all, unfinished
}
