package ycsb

import "math/rand/v2"

const (
	// Records is the size of the table at the start of a run.
	Records = 100_000
	// A record has fields of fieldBytes each, and a scan returns up to scanMax records.
	fields, fieldBytes, scanMax = 10, 100, 100
)

// An operation is what a caller does at a time.
type operation string

const (
	opRead       operation = "read"
	opReadLatest operation = "latest"
	opUpdate     operation = "update"
	opModify     operation = "modify"
	opInsert     operation = "insert"
	opScan       operation = "scan"
)

// A Workload is a mix of two operations.
type Workload struct {
	Name, Label string
	// percent is the share of usual.
	percent      int
	usual, other operation
}

// Workloads are the six core workloads.
var Workloads = []Workload{
	{"a", "50 % reads, 50 % updates", 50, opRead, opUpdate},
	{"b", "95 % reads, 5 % updates", 95, opRead, opUpdate},
	{"c", "only reads", 100, opRead, opRead},
	{"d", "95 % reads of recent records, 5 % inserts", 95, opReadLatest, opInsert},
	{"e", "95 % scans, 5 % inserts", 95, opScan, opInsert},
	{"f", "50 % reads, 50 % reads followed by an update", 50, opRead, opModify},
}

// WritesOften reports whether half of the operations write.
func (w Workload) WritesOften() bool { return w.percent <= 50 }

func (w Workload) draw() operation {
	if rand.IntN(100) < w.percent {
		return w.usual
	}
	return w.other
}
