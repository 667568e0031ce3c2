package backup

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/internal/feature"
	"github.com/ringmaster/ringmaster/internal/history"
	"github.com/ringmaster/ringmaster/messages"
)

// Report counts the contents of a backup and lists the problems found in it.
type Report struct {
	Partitions int `json:"partitions"`
	// Rows counts all rows, and each other figure the rows of one type. A stream is a partition's
	// record of the sends that it received from another partition.
	Rows     uint64 `json:"rows"`
	Actors   uint64 `json:"actors"`
	Sessions uint64 `json:"sessions"`
	Streams  uint64 `json:"streams"`
	Entries  uint64 `json:"bucket_entries"`
	Timers   uint64 `json:"timers"`
	Works    uint64 `json:"works"`
	Events   uint64 `json:"events"`
	// Sends counts the sends in outboxes, Arrived the sends among them that were already delivered
	// but not yet confirmed to their sender.
	Sends   uint64 `json:"sends"`
	Arrived uint64 `json:"sends_arrived"`
	// Prepared counts the prepared turns of transactions, which a restore finishes.
	Prepared uint64 `json:"prepared_turns,omitempty"`
	// Lost are the partitions that a partial backup lacks.
	Lost []uint64 `json:"lost_partitions,omitempty"`
	// Skipped are the damaged actors and ranges of rows that a partial backup lacks.
	Skipped []string `json:"skipped,omitempty"`
	// OneSided lists at most problemsMax sends that only their sender or their receiver remembers, because the cluster's
	// history went back. The backup shows the cluster correctly, so they are no problems of it.
	OneSided []string `json:"one_sided_sends,omitempty"`
	// Problems lists at most problemsMax problems; a consistent backup has none.
	Problems []string `json:"problems"`
}

// problemsMax limits the problems in a report.
const problemsMax = 100

func (r *Report) problem(format string, args ...any) {
	if len(r.Problems) < problemsMax {
		r.Problems = append(r.Problems, fmt.Sprintf(format, args...))
	}
}

// route identifies the sends from one partition to another.
type route struct{ from, to uint64 }

// verification collects data about all partitions.
type verification struct {
	report *Report
	count  uint32
	// For each route, newest holds the number of the newest send, waiting the sends in the outbox, in order,
	// and streams the receiver's record.
	newest  map[route]uint64
	waiting map[route][]uint64
	streams map[route]*messages.SessionRow
	// emptied are the partitions that once lost their data, and with it sends.
	emptied map[uint64]bool
	// recovered are the partitions that once lost the end of their log, with what it had sent and received.
	recovered map[uint64]bool
	// eraStart has, from level 5 on, the lowest send number of each partition's current master.
	eraStart map[uint64]uint64
}

// Verify checks every row of a backup: it must be readable and in the right partition. All
// partitions must be from the same point in time. The sends between them reveal that: every
// received send was sent, and every send is either in the outbox or received. Verify returns an
// error if the backup cannot be read; the report has the problems of its content.
func Verify(s Source) (*Report, error) {
	v := &verification{
		report: &Report{Problems: []string{}, Lost: s.Manifest().GetLost(), Skipped: s.Manifest().GetSkipped()},
		count:  s.Manifest().GetTable().GetPartitionCount(), emptied: map[uint64]bool{}, recovered: map[uint64]bool{},
		newest: map[route]uint64{}, waiting: map[route][]uint64{}, streams: map[route]*messages.SessionRow{},
		eraStart: map[uint64]uint64{},
	}
	for p := range uint64(v.count) + 1 {
		if err := v.partition(s, p); err != nil {
			return v.report, err
		}
		v.report.Partitions++
	}
	v.sends()
	return v.report, nil
}

// partition checks the rows of one partition.
func (v *verification) partition(s Source, p uint64) error {
	timers, due := map[string]int64{}, map[string]int64{}
	lastTask := uint64(0)
	var applied *messages.AppliedRow
	var indexes rows.IndexCheck
	err := s.Chunks(p, func(c *messages.BackupChunk) error {
		for _, row := range c.GetRows() {
			parsed, err := rows.Parse(row)
			if err != nil {
				v.report.problem("partition %d: %v", p, err)
				continue
			}
			v.row(p, parsed)
			indexes.Add(row.GetKey(), parsed)
			name := parsed.Kind + "\x00" + parsed.Key + "\x00" + parsed.Name
			switch parsed.Sort {
			case "timer":
				timers[name] = parsed.Due
			case "due":
				due[name] = parsed.Due
			case "work":
				lastTask = max(lastTask, parsed.Number)
			}
		}
		applied = c.GetApplied()
		return nil
	})
	if err != nil {
		return err
	}
	if err := indexes.Err(); err != nil {
		v.report.problem("partition %d: %v", p, err)
	}
	if !maps.Equal(timers, due) {
		v.report.problem("partition %d: the %d timers do not match the %d entries of the timer queue", p, len(timers), len(due))
	}
	if lastTask > applied.GetLastWork() {
		v.report.problem("partition %d: has task %d, but the newest one is %d", p, lastTask, applied.GetLastWork())
	}
	v.emptied[p] = rows.WasEmptied(applied)
	v.recovered[p] = applied.GetRecoveredIndex() > 0
	if feature.Histories.Finalized(s.Manifest().GetTable()) {
		v.eraStart[p] = history.FirstNumber(applied.GetTerm(), applied.GetEras())
	}
	for _, d := range applied.GetLastSends() {
		v.newest[route{p, d.GetPartition()}] = d.GetSequence()
	}
	return nil
}

// row counts a row and records its sends.
func (v *verification) row(p uint64, row *rows.Parsed) {
	r := v.report
	r.Rows++
	owner := row.Kind != "" && row.Sort != "send"
	if owner && ring.Partition(row.Kind, row.Key, v.count) != p && row.Kind != actors.SystemKind {
		r.problem("partition %d: the %s of %s/%s belongs to partition %d",
			p, row.Sort, row.Kind, row.Key, ring.Partition(row.Kind, row.Key, v.count))
	}
	switch value := row.Value.(type) {
	case *messages.ActorRow:
		r.Actors++
	case *messages.SessionRow:
		if !row.Stream {
			r.Sessions++
			return
		}
		r.Streams++
		v.streams[route{row.Source, p}] = value
	case *messages.TimerChange:
		r.Timers++
	case *messages.Work:
		r.Works++
	case *messages.EventRow:
		r.Events++
	case *messages.PreparedTurn:
		r.Prepared++
	case *messages.Send:
		r.Sends++
		if to := ring.Partition(value.GetKind(), value.GetKey(), v.count); to != row.Partition {
			r.problem("partition %d: send %d to partition %d is for %s/%s of partition %d",
				p, row.Number, row.Partition, value.GetKind(), value.GetKey(), to)
		}
		v.waiting[route{p, row.Partition}] = append(v.waiting[route{p, row.Partition}], row.Number)
	case nil:
		if row.Sort == "bucket" {
			r.Entries++
		}
	}
}

// sends compares the sent with the received sends of each route.
func (v *verification) sends() {
	routes := map[route]bool{}
	for r := range v.newest {
		routes[r] = true
	}
	for r := range v.waiting {
		routes[r] = true
	}
	for r := range v.streams {
		routes[r] = true
	}
	sorted := slices.SortedStableFunc(maps.Keys(routes), func(a, b route) int {
		return cmp.Or(cmp.Compare(a.from, b.from), cmp.Compare(a.to, b.to))
	})
	for _, r := range sorted {
		v.route(r)
	}
}

// route compares both ends of one route. The receiver has every send below its low-water
// mark, and those that it has an answer for.
func (v *verification) route(r route) {
	newest, waiting, stream := v.newest[r], v.waiting[r], v.streams[r]
	received := map[uint64]bool{}
	top := uint64(0)
	for _, a := range stream.GetAnswers() {
		received[a.GetSequence()] = true
		top = max(top, a.GetSequence())
	}
	low := max(stream.GetLowWater(), 1)
	if got := max(top, low-1); got > newest {
		v.mismatch(r, r.from, got, fmt.Sprintf(
			"partition %d received send %d of partition %d, which had sent %d: their states are from different times",
			r.to, got, r.from, newest))
		return
	}
	// next is the first number from the mark on that was not found yet.
	next := low
	for _, n := range waiting { // sorted, as the rows are
		if n > newest {
			v.report.problem("partition %d has send %d to partition %d in its outbox, but the newest one is %d", r.from, n, r.to, newest)
			return
		}
		if n < low || received[n] {
			v.report.Arrived++
		}
		next = v.arrived(r, received, max(next, history.RunStart(n)), n)
		if n >= next {
			next = n + 1
		}
	}
	v.arrived(r, received, max(next, history.RunStart(newest)), newest+1)
}

// arrived checks that the sends from next up to, but not including, until were received. It
// returns the first number that it did not check.
func (v *verification) arrived(r route, received map[uint64]bool, next, until uint64) uint64 {
	if v.emptied[r.from] || v.emptied[r.to] {
		return until
	}
	for ; next < until; next++ {
		if !received[next] {
			v.mismatch(r, r.to, next, fmt.Sprintf(
				"send %d of partition %d to partition %d is lost: it is neither in the outbox nor received", next, r.from, r.to))
			return until // report each gap once, however wide it is
		}
	}
	return next
}

// mismatch reports a send that one end of its route lacks. That is a problem of the backup, unless this end may have gone
// back since: in a recovery, or with all disks. The second also ends the sender's era.
func (v *verification) mismatch(r route, lacking, number uint64, text string) {
	switch {
	case !v.recovered[lacking] && number >= v.eraStart[r.from]:
		v.report.problem("%s", text)
	case len(v.report.OneSided) < problemsMax:
		v.report.OneSided = append(v.report.OneSided, text)
	}
}
