package repartition

import (
	"bytes"
	"cmp"
	"fmt"
	"maps"
	"slices"
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/cluster/backup"
	"github.com/ringmaster/ringmaster/messages"
)

// memory is a backup in memory, with one row in each chunk.
type memory struct {
	count   uint32
	rows    map[uint64][]*messages.Row
	applied map[uint64]*messages.AppliedRow
	// date is that of the manifest.
	date int64
	// reads counts the calls of Chunks.
	reads int
}

func newMemory(count uint32) *memory {
	m := &memory{count: count, rows: map[uint64][]*messages.Row{}, applied: map[uint64]*messages.AppliedRow{}}
	for p := range uint64(count) + 1 {
		m.applied[p] = &messages.AppliedRow{}
	}
	return m
}

func (m *memory) Manifest() *messages.BackupManifest {
	return &messages.BackupManifest{ClusterId: "old", Time: m.date, Table: &messages.Table{PartitionCount: m.count}}
}

func (m *memory) Chunks(p uint64, visit func(*messages.BackupChunk) error) error {
	m.reads++
	slices.SortStableFunc(m.rows[p], func(a, b *messages.Row) int { return bytes.Compare(a.GetKey(), b.GetKey()) })
	for _, row := range m.rows[p] {
		if err := visit(&messages.BackupChunk{Rows: []*messages.Row{row}}); err != nil {
			return err
		}
	}
	return visit(&messages.BackupChunk{Last: true, Applied: m.applied[p]})
}

func (m *memory) of(id actors.ActorID) uint64 { return ring.Partition(id.Kind, id.Key, m.count) }

// put adds a row. key is in the space 0.
func (m *memory) put(p uint64, key []byte, value proto.Message) {
	m.rows[p] = append(m.rows[p], &messages.Row{Key: rows.RelativeKey(key), Value: encoded(value)})
}

func encoded(m proto.Message) []byte {
	data, _ := encode(m)
	return data
}

// each visits the rows of a type in all partitions, in the order of their keys.
func (m *memory) each(sort string, visit func(p uint64, row *messages.Row, parsed *rows.Parsed)) {
	for _, p := range slices.Sorted(maps.Keys(m.rows)) {
		for _, row := range m.rows[p] {
			if parsed, _ := rows.Parse(row); parsed.Sort == sort {
				visit(p, row, parsed)
			}
		}
	}
}

func verify(t *testing.T, s backup.Source) {
	t.Helper()
	if report, err := backup.Verify(s); err != nil || len(report.Problems) > 0 {
		t.Fatalf("the backup does not verify: %v, %v", err, report.Problems)
	}
}

// convert converts a backup twice, and checks that both results are equal and verify.
func (m *memory) convert(t *testing.T, count uint32) (*memory, *Report) {
	t.Helper()
	survey := NewSurvey(m)
	verify(t, survey)
	var out *memory
	var report *Report
	var sums [2][]uint64
	for i := range sums {
		plan, err := survey.Plan(count)
		if err != nil {
			t.Fatal(err)
		}
		out = newMemory(count)
		m.reads = 0
		next, done := map[uint64]uint64{}, 0
		for part := range uint64(plan.Parts()) {
			err = cmp.Or(err, plan.Convert(part+1, func(c *messages.BackupChunk) error {
				p := c.GetPartition()
				if c.GetNumber() != next[p] {
					return fmt.Errorf("partition %d gets chunk %d, want %d", p, c.GetNumber(), next[p])
				}
				next[p]++
				if c.GetLast() {
					out.applied[p] = c.GetApplied()
					done++
				}
				out.rows[p] = append(out.rows[p], c.GetRows()...)
				sums[i] = append(sums[i], c.GetChecksum())
				return nil
			}))
		}
		report = plan.Report()
		if err != nil || done != int(count) {
			t.Fatalf("%d of %d partitions are complete: %v", done, count, err)
		}
	}
	if !slices.Equal(sums[0], sums[1]) {
		t.Error("a second conversion gives other chunks")
	}
	verify(t, out)
	return out, report
}

// eachCount runs a test for splits, merges and mixtures of both.
func eachCount(t *testing.T, test func(t *testing.T, from, to uint32)) {
	for _, c := range [][2]uint32{{1, 5}, {4, 16}, {6, 4}, {7, 9}, {8, 1}} {
		t.Run(fmt.Sprintf("%d to %d", c[0], c[1]), func(t *testing.T) { test(t, c[0], c[1]) })
	}
}

func actor(i int) actors.ActorID { return actors.ActorID{Kind: "user", Key: fmt.Sprint("u", i)} }
