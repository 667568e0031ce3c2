package ringaudit

import (
	"time"

	"github.com/ringmaster/ringmaster/cluster/sim/internal/journal"
)

// Mastership is the moment at which a replica became master.
type Mastership struct {
	At        time.Duration
	Node      int
	Partition uint64
	Term      uint64
}

// Masters records the masters of all partitions, and checks that each term has one.
type Masters struct {
	// List has all changes of masters, in order.
	List []Mastership

	journal *journal.Journal
	// claims holds the master of each partition and term.
	claims map[[2]uint64]string
	// newest is when each partition last got a master.
	newest map[uint64]int64
}

func newMasters(j *journal.Journal) *Masters {
	return &Masters{journal: j, claims: map[[2]uint64]string{}, newest: map[uint64]int64{}}
}

// Began records that the node with an ID became master.
func (m *Masters) Began(s Mastership, node string) {
	m.Claim(s.Partition, s.Term, node)
	m.List = append(m.List, s)
	m.newest[s.Partition] = int64(s.At)
}

// Claim records that a node acted as master of a partition in a term. Two in one term are a
// violation.
func (m *Masters) Claim(partition, term uint64, node string) {
	key := [2]uint64{partition, term}
	switch before, known := m.claims[key]; {
	case !known:
		m.claims[key] = node
	case before != node:
		m.journal.Violate("one master in a term", "partition %d has two masters in term %d: %s and %s", partition, term, before, node)
	}
}

// Since reports whether a partition got a new master after a moment.
func (m *Masters) Since(partition uint64, at int64) bool { return m.newest[partition] > at }
