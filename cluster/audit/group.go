package audit

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	"github.com/ringmaster/ringmaster/actors/replica"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/messages"
)

// storedReplica is one replica and its node.
type storedReplica struct {
	*replica.Shelved
	node string
}

// group holds the replicas of one log, which is shared by count partitions, starting with
// partition.
type group struct {
	partition uint64
	count     int
	replicas  []*storedReplica
	// unsplit are the replicas that their nodes have not split off yet.
	unsplit []uint64
	ledger  *ledger
	// damaged counts the unreadable replicas.
	damaged  int
	receipts []*Receipt
	report   *Report
	ttl      int64

	// voters and outgoing are the replicas with a vote, according to the newest replica.
	voters, outgoing []uint64
	// committed is the newest entry that some replica knows to be committed. Later entries
	// of the log may be committed.
	committed uint64
	log       mergedLog
	turns     turnIndex
}

// choose removes the replicas that no longer belong to the group: a replaced replica stays on its
// node until a master removes it.
func (g *group) choose() {
	g.replicas = slices.DeleteFunc(g.replicas, func(c *storedReplica) bool { return c.Applied.GetIndex() == 0 }) // not filled yet
	if len(g.replicas) == 0 {
		return
	}
	newest := slices.MaxFunc(g.replicas, func(a, b *storedReplica) int {
		return cmp.Or(cmp.Compare(a.Applied.GetTableEpoch(), b.Applied.GetTableEpoch()),
			cmp.Compare(a.Applied.GetIndex(), b.Applied.GetIndex()))
	}).Applied
	g.voters = newest.GetVoters()
	g.outgoing = newest.GetVotersOutgoing()
	members := slices.Concat(g.voters, g.outgoing, newest.GetLearners(), newest.GetLearnersNext())
	g.replicas = slices.DeleteFunc(g.replicas, func(c *storedReplica) bool {
		former := !slices.Contains(members, c.ReplicaID)
		if former {
			add(&g.report.Notes, "%s: skipped the replica of partition %d, which was replaced", c.node, g.partition)
		}
		return former
	})
	// The first one would be elected: it has every acknowledged entry.
	slices.SortFunc(g.replicas, func(a, b *storedReplica) int {
		return -cmp.Or(cmp.Compare(a.LastTerm, b.LastTerm), cmp.Compare(a.Last, b.Last), cmp.Compare(b.ReplicaID, a.ReplicaID))
	})
	for _, c := range g.replicas {
		g.committed = max(g.committed, c.Commit)
	}
}

// complete reports whether the given replicas are a majority, which has every acknowledged
// entry.
func (g *group) complete() bool {
	return g.majority(func(c *storedReplica) bool { return c != nil })
}

// onMajority reports whether a majority can have an entry, if the missing replicas have it.
func (g *group) onMajority(index uint64) bool {
	return g.majority(func(c *storedReplica) bool { return c == nil || g.has(c, index) })
}

// majority reports whether count holds for a majority of the voters, or for both majorities
// during a configuration change. The argument is nil for a missing replica.
func (g *group) majority(count func(*storedReplica) bool) bool {
	for _, half := range [][]uint64{g.voters, g.outgoing} {
		n := 0
		for _, id := range half {
			var found *storedReplica
			if i := slices.IndexFunc(g.replicas, func(c *storedReplica) bool { return c.ReplicaID == id }); i >= 0 {
				found = g.replicas[i]
			}
			if found == nil && slices.Contains(g.unsplit, id) {
				found = &storedReplica{Shelved: &replica.Shelved{}}
			}
			if count(found) {
				n++
			}
		}
		if len(half) > 0 && n <= len(half)/2 {
			return false
		}
	}
	return true
}

func (g *group) audit() error {
	if err := g.readLogs(); err != nil {
		return err
	}
	if !g.complete() {
		add(&g.report.Open, "partition %d: %d of %d replicas are not a majority: acknowledged commands may be on the others",
			g.partition, len(g.replicas), len(g.voters))
	}
	g.takeReceipts()
	if err := g.readTurns(); err != nil {
		return err
	}
	return g.readRows()
}

// errDiffers ends a comparison after its first finding.
var errDiffers = errors.New("the replicas differ")

// readRows applies the log to every replica up to the newest committed entry, and compares
// their rows with each other and with the log.
func (g *group) readRows() error {
	var first *rowReader
	for _, c := range g.replicas {
		entries, err := g.log.between(c.Applied.GetIndex(), g.committed)
		if err != nil {
			add(&g.report.Notes, "%s: skipped the replica of partition %d, which ends with entry %d: %v",
				c.node, g.partition, c.Applied.GetIndex(), err)
			continue
		}
		r := g.newRowReader(c, entries)
		g.report.Copies += g.count
		if first == nil {
			first = r
			if err := g.compareWithLog(r); err != nil {
				return fmt.Errorf("%s: %w", c.node, err)
			}
			continue
		}
		if err := g.compareReplicas(g.newRowReader(first.of, first.entries), r); err != nil && !errors.Is(err, errDiffers) {
			return fmt.Errorf("%s and %s: %w", first.of.node, c.node, err)
		}
	}
	if first == nil {
		return errors.New("no replica has all entries up to the newest committed one")
	}
	return nil
}

// compareReplicas compares the rows of two replicas.
func (g *group) compareReplicas(a, b *rowReader) error {
	defer a.stop()
	defer b.stop()
	differ := func(format string, args ...any) error {
		g.report.violate("partition %d: at entry %d the replicas on %s and %s differ: %s",
			g.partition, g.committed, a.of.node, b.of.node, fmt.Sprintf(format, args...))
		return errDiffers
	}
	x := a.next()
	y := b.next()
	for x != nil || y != nil {
		order := compareRows(x, y)
		switch {
		case order == 0 && !sameValue(x, y):
			return differ("%s", x)
		case order < 0 && !g.expired(x, a, b):
			return differ("only %s has %s", a.of.node, x)
		case order > 0 && !g.expired(y, a, b):
			return differ("only %s has %s", b.of.node, y)
		}
		if order <= 0 {
			x = a.next()
		}
		if order >= 0 {
			y = b.next()
		}
	}
	if err := cmp.Or(a.err, b.err); err != nil {
		return err
	}
	for offset := range g.count {
		p, errA := rows.PartOf(a.applied, offset)
		q, errB := rows.PartOf(b.applied, offset)
		if err := cmp.Or(errA, errB); err != nil {
			return err
		}
		if p.GetTurns() != q.GetTurns() || p.GetLastWork() != q.GetLastWork() {
			return differ("%d and %d turns, newest tasks %d and %d", p.GetTurns(), q.GetTurns(), p.GetLastWork(), q.GetLastWork())
		}
	}
	return nil
}

// expired reports whether only one of two replicas may have a row: each deletes old
// sessions and events the next time it writes rows.
func (g *group) expired(r *row, a, b *rowReader) bool {
	parsed, err := rows.Parse(&messages.Row{Key: r.key, Value: r.value})
	if err != nil {
		return false
	}
	if parsed.Sort == "reply" {
		return true // it expires with its session, whose row has the time
	}
	switch v := parsed.Value.(type) {
	case *messages.SessionRow:
		return !parsed.Stream && v.GetTouched() < g.log.time-2*g.ttl
	case *messages.EventRow:
		for _, c := range []*rowReader{a, b} {
			cut, err := rows.PartOf(c.of.Applied, int(r.partition-g.partition))
			if err == nil && cmp.Or(cmp.Compare(parsed.At.GetIndex(), cut.GetEventsCutIndex()),
				cmp.Compare(parsed.At.GetNumber(), cut.GetEventsCutNumber())) <= 0 {
				return true
			}
		}
	}
	return false
}
