package pointintime

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/cluster/backup"
	"github.com/ringmaster/ringmaster/internal/archive"
	"github.com/ringmaster/ringmaster/internal/backups"
	"github.com/ringmaster/ringmaster/messages"
)

// at returns a time by its seconds since the first backup.
func at(seconds float64) time.Time {
	return time.Date(2026, 1, 1, 13, 0, 0, 0, time.UTC).Add(time.Duration(seconds * float64(time.Second)))
}

// cluster writes encrypted backups and segments with entries that a test makes up.
type cluster struct {
	tb                       testing.TB
	dir, identity, recipient string
	table                    *messages.Table
	progress                 *messages.ArchiveProgress
	logs                     map[uint64]*groupLog
	sent                     map[route]uint64
	// recovered makes backups say that all logs have lost entries.
	recovered bool
}

// groupLog has the entries of a group that are not archived yet.
type groupLog struct {
	count    uint32
	archived uint64
	values   [][]byte
}

// newCluster has groups of equal size, and an empty backup at time 0.
func newCluster(tb testing.TB, groups, size uint32) *cluster {
	c := &cluster{
		tb: tb, dir: tb.TempDir(), logs: map[uint64]*groupLog{}, sent: map[route]uint64{},
		table: &messages.Table{ClusterId: "c1", PartitionCount: groups * size, Archive: 7},
	}
	var err error
	c.identity, c.recipient, err = backups.NewKey()
	c.check(err)
	c.progress = archive.NewProgress(c.table)
	var all []uint64
	for first := uint64(1); first <= uint64(groups*size); first += uint64(size) {
		c.logs[first] = &groupLog{count: size, archived: 1}
		all = append(all, first)
	}
	c.segment(-1, all...)
	c.emptyBackup(0)
	return c
}

func (c *cluster) check(err error) {
	c.tb.Helper()
	if err != nil {
		c.tb.Fatal(err)
	}
}

// emptyBackup writes a backup without rows after the archived entries.
func (c *cluster) emptyBackup(seconds float64) {
	name := fmt.Sprint("backup-", seconds)
	w, err := backup.CreateAt(c.tb.Context(), filepath.Join(c.dir, name), c.recipient)
	c.check(err)
	m := &messages.BackupManifest{Id: name, ClusterId: c.table.GetClusterId(), Time: at(seconds).UnixNano(), Table: c.table}
	for p := range uint64(c.table.GetPartitionCount()) + 1 {
		out, err := w.Partition(p)
		c.check(err)
		sum := rows.Checksum(nil)
		applied := &messages.AppliedRow{Index: archive.Archived(c.progress, c.table.GetArchive(), p)}
		if c.recovered {
			applied.RecoveredIndex = applied.GetIndex()
		}
		c.check(out.Add(&messages.BackupChunk{
			Partition: p, Checksum: sum, Last: true, TotalChecksum: rows.RunningChecksum(0, sum), Applied: applied,
		}))
		file, err := out.Close()
		c.check(err)
		m.Files = append(m.Files, file)
	}
	c.check(w.Finish(m))
}

// actor returns an account in a partition.
func (c *cluster) actor(partition uint64) actors.ActorID {
	for n := 0; ; n++ {
		if key := fmt.Sprint("a", n); ring.Partition("account", key, c.table.GetPartitionCount()) == partition {
			return actors.ActorID{Kind: "account", Key: key}
		}
	}
}

// set returns a turn that sets the state of the account in a partition of a group.
func (c *cluster) set(group, partition uint64, state string) *messages.Turn {
	id := c.actor(partition)
	return &messages.Turn{
		Kind: id.Kind, Key: id.Key, Offset: uint32(partition - group), Version: 1, BehaviorVersion: 1,
		State: &messages.StateChange{Change: &messages.StateChange_Whole{Whole: []byte(state)}},
	}
}

// send adds a send to a turn in the partition from, and makes it the cause of a turn in the partition to.
func (c *cluster) send(from, to uint64, sending, receiving *messages.Turn) (number uint64) {
	c.sent[route{from, to}]++
	number = c.sent[route{from, to}]
	sending.Sends = append(sending.Sends, &messages.Send{
		Partition: to, Sequence: number, Kind: receiving.GetKind(), Key: receiving.GetKey(), Method: "Credit", Payload: []byte{8, 100},
	})
	receiving.Request = &messages.RequestID{Client: rows.SendSession(from), Sequence: number, LowWater: 1}
	receiving.Cause = &messages.Cause{Cause: &messages.Cause_Delivery{Delivery: &messages.Delivery{
		Source: from, Sequence: number, FromKind: sending.GetKind(), FromKey: sending.GetKey(),
	}}}
	return number
}

func (c *cluster) commit(group uint64, seconds float64, e *messages.Entry) {
	e.Term = 2
	e.Time = at(seconds).UnixNano()
	data, err := proto.Marshal(e)
	c.check(err)
	c.logs[group].values = append(c.logs[group].values, rows.EncodeLogEntry(e.GetTerm(), 0, data))
}

// turns commits an entry, and returns its position in the group's first partition.
func (c *cluster) turns(group uint64, seconds float64, turns ...*messages.Turn) *messages.LogPosition {
	c.commit(group, seconds, &messages.Entry{Turns: turns})
	return &messages.LogPosition{Partition: group, Index: c.logs[group].archived + uint64(len(c.logs[group].values))}
}

// segment archives the new entries of some groups, and returns the file.
func (c *cluster) segment(seconds float64, groups ...uint64) string {
	now := at(seconds).UnixNano()
	h := &messages.ArchiveHeader{
		ClusterId: c.table.GetClusterId(), Epoch: c.table.GetArchive(), Time: now, Progress: proto.CloneOf(c.progress),
	}
	for _, position := range c.progress.GetPositions() {
		h.Time = max(h.GetTime(), position.GetSegment()+1)
	}
	var values [][]byte
	for _, group := range groups {
		log := c.logs[group]
		last := log.archived + uint64(len(log.values))
		h.Ranges = append(h.Ranges, &messages.ArchiveRange{Group: group, Count: log.count, After: log.archived, Last: last, Complete: now})
		values = append(values, log.values...)
		log.archived, log.values = last, nil
	}
	upload, err := archive.Encode(h, values, []string{c.recipient})
	c.check(err)
	archive.Record(c.progress, h)
	name := filepath.Join(c.dir, archive.FolderName, upload.Key)
	c.check(os.MkdirAll(filepath.Dir(name), 0o700))
	c.check(os.WriteFile(name, upload.Content, 0o600))
	return name
}

func (c *cluster) open() *Archive {
	a, err := Open(c.tb.Context(), c.dir, "", []string{c.identity})
	c.check(err)
	c.tb.Cleanup(a.Close)
	return a
}

// replay returns a result that has passed backup.Verify.
func (c *cluster) replay(a *Archive, cfg Config) *State {
	c.tb.Helper()
	s, err := a.Replay(c.tb.Context(), cfg)
	c.check(err)
	c.tb.Cleanup(s.Close)
	if cfg.Only.Kind == "" {
		report, err := backup.Verify(s)
		if err != nil || len(report.Problems) > 0 {
			c.tb.Fatalf("the state at %v is inconsistent: %v, %v", cfg.At, report.Problems, err)
		}
	}
	return s
}

// describe lists the states, the undelivered sends and the prepared turns of all partitions.
func (c *cluster) describe(s backup.Source) (text string) {
	for p := range uint64(c.table.GetPartitionCount()) + 1 {
		c.check(s.Chunks(p, func(chunk *messages.BackupChunk) error {
			for _, row := range chunk.GetRows() {
				parsed, err := rows.Parse(row)
				c.check(err)
				switch v := parsed.Value.(type) {
				case *messages.ActorRow:
					text += fmt.Sprintf("%d:%s ", p, v.GetState())
				case *messages.Send:
					text += fmt.Sprintf("%d>%d ", p, v.GetPartition())
				case *messages.PreparedTurn:
					text += fmt.Sprintf("%d?%s ", p, v.GetTurn().GetState().GetWhole())
				}
			}
			return nil
		}))
	}
	return text
}

// expect checks the states at some times.
func (c *cluster) expect(a *Archive, want map[float64]string) {
	c.tb.Helper()
	for seconds, text := range want {
		if got := c.describe(c.replay(a, Config{At: at(seconds)})); got != text {
			c.tb.Errorf("at %v s: got %q, want %q", seconds, got, text)
		}
	}
}
