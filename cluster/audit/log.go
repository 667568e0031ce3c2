package audit

import (
	"fmt"
	"slices"

	"github.com/ringmaster/ringmaster/actors/replica"
)

// mergedLog is the log of a group, merged from its replicas.
type mergedLog struct {
	// first is the index of the first entry; entries may be missing.
	first   uint64
	entries []logSlot
	// time is the newest time of an entry up to the newest committed one.
	time int64
}

// logSlot records which replicas store one log entry.
type logSlot struct {
	term, digest uint64
	// source is a replica that has the entry; nil: no replica has it. holders is the bit set of all replicas with the entry.
	source  *storedReplica
	holders uint64
}

// at returns an entry; nil if no replica still has it.
func (l *mergedLog) at(index uint64) *logSlot {
	if index < l.first || index-l.first >= uint64(len(l.entries)) || l.entries[index-l.first].source == nil {
		return nil
	}
	return &l.entries[index-l.first]
}

func (l *mergedLog) last() uint64 { return l.first + uint64(len(l.entries)) - 1 }

// each visits the existing entries from one index to another.
func (l *mergedLog) each(from, to uint64, visit func(*replica.ShelvedEntry) error) error {
	for from = max(from, l.first); from <= min(to, l.last()); {
		e := l.at(from)
		if e == nil {
			from++
			continue
		}
		end := from
		for next := l.at(end + 1); end < to && next != nil && next.source == e.source; next = l.at(end + 1) {
			end++
		}
		if err := e.source.Entries(from, end, visit); err != nil {
			return err
		}
		from = end + 1
	}
	return nil
}

// between returns the entries after one index up to another; an error if one is missing.
func (l *mergedLog) between(after, to uint64) ([]*replica.ShelvedEntry, error) {
	var entries []*replica.ShelvedEntry
	for i := after + 1; i <= to; i++ {
		if l.at(i) == nil {
			return nil, fmt.Errorf("no replica still has entry %d", i)
		}
	}
	return entries, l.each(after+1, to, func(e *replica.ShelvedEntry) error {
		entries = append(entries, e)
		return nil
	})
}

// readLogs merges the logs. The first replica has every acknowledged entry; the others may
// have older ones.
func (g *group) readLogs() error {
	first, last := g.replicas[0].First, g.replicas[0].Last
	for _, c := range g.replicas {
		first = min(first, c.First)
	}
	g.log = mergedLog{first: first, entries: make([]logSlot, last-first+1)}
	for i, c := range g.replicas {
		agreed, err := g.agreed(c)
		if err != nil {
			return fmt.Errorf("%s: %w", c.node, err)
		}
		err = c.Entries(c.First, c.Last, func(e *replica.ShelvedEntry) error {
			g.enter(i, c, e, agreed)
			return nil
		})
		if err != nil {
			return fmt.Errorf("%s: %w", c.node, err)
		}
	}
	return nil
}

// agreed returns the index up to which a replica's log matches the group's: the newest entry that
// it knows to be committed, or the newest one with the same term as in the merged log, because
// two logs that share an entry of one term are equal up to there. Later entries may never have
// been acknowledged, and would be replaced.
func (g *group) agreed(c *storedReplica) (uint64, error) {
	if c == g.replicas[0] {
		return c.Last, nil
	}
	agreed := c.Commit
	err := c.Entries(c.Commit+1, c.Last, func(e *replica.ShelvedEntry) error {
		if known := g.log.at(e.Index); known != nil && known.term == e.Term {
			agreed = e.Index
		}
		return nil
	})
	return agreed, err
}

// enter adds an entry of one replica to the merged log.
func (g *group) enter(number int, c *storedReplica, e *replica.ShelvedEntry, agreed uint64) {
	if e.Index > agreed {
		return
	}
	if e.Index > g.log.last() {
		g.report.violate("partition %d: %s has entry %d committed, but the log of %s, the most complete one, ends with %d",
			g.partition, c.node, e.Index, g.replicas[0].node, g.log.last())
		return
	}
	slot := &g.log.entries[e.Index-g.log.first]
	if slot.source == nil {
		*slot = logSlot{term: e.Term, digest: e.Digest, source: c}
		g.report.Entries++
	}
	if slot.term != e.Term || slot.digest != e.Digest {
		g.report.violate("partition %d: entry %d on %s differs from that on %s", g.partition, e.Index, c.node, slot.source.node)
		return
	}
	slot.holders |= 1 << number
	if e.Index <= g.committed && e.Effects != nil {
		g.log.time = max(g.log.time, e.Effects.GetTime())
	}
}

// has reports whether a replica has an entry or its effects.
func (g *group) has(c *storedReplica, index uint64) bool {
	if c.Truncated >= index {
		return true
	}
	e := g.log.at(index)
	i := slices.Index(g.replicas, c)
	return e != nil && i >= 0 && e.holders&(1<<i) != 0
}
