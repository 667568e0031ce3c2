package pointintime

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/cluster/backup"
	"github.com/ringmaster/ringmaster/internal/dev/testkit"
	"github.com/ringmaster/ringmaster/messages"
)

// The receiver's clock is behind, so a cut by time alone would double the money.
func TestReceivedSendWasSent(t *testing.T) {
	c := newCluster(t, 2, 1)
	debit := c.set(1, 1, "debited")
	credit := c.set(2, 2, "credited")
	c.send(1, 2, debit, credit)
	c.turns(2, 1, c.set(2, 2, "opened"))
	c.turns(2, 2, credit)
	c.turns(1, 3, debit)
	c.segment(5, 2)
	c.segment(5.1, 1)
	a := c.open()
	c.expect(a, map[float64]string{0: "", 2.5: "2:opened ", 3: "1>2 1:debited 2:credited "})
	if got := c.replay(a, Config{At: at(2.5)}).Reached; !got.Equal(at(2).Add(-1)) {
		t.Errorf("got the reached time %v, want just before the entry that was left out", got)
	}
}

// The receiver's clock is ahead, so a cut by time alone would lose the money. The second send overtakes the first.
func TestDeliveredSendWasReceived(t *testing.T) {
	c := newCluster(t, 2, 1)
	debit := c.set(1, 1, "debited")
	first := c.set(2, 2, "both")
	second := c.set(2, 2, "second")
	c.send(1, 2, debit, first)
	c.send(1, 2, debit, second)
	c.turns(1, 1, debit)
	c.commit(1, 2, &messages.Entry{Delivered: []*messages.Delivered{{Partition: 2, From: 1, Sequence: 2}}})
	c.turns(2, 3, second)
	c.turns(2, 4, first)
	c.segment(5, 1, 2)
	c.expect(c.open(), map[float64]string{2.5: "1>2 1>2 1:debited ", 3.5: "1>2 1>2 1:debited 2:second ", 4: "1:debited 2:both "})
}

// One node uploads late. The other group's entries wait in the store, also those after its split.
func TestBacklogAndSplit(t *testing.T) {
	c := newCluster(t, 2, 2)
	debit := c.set(1, 1, "debited")
	credit := c.set(3, 4, "credited")
	c.send(1, 4, debit, credit)
	c.turns(1, 1, debit)
	c.turns(3, 2, credit)
	c.turns(3, 3, c.set(3, 3, "before"))
	c.commit(3, 4, &messages.Entry{Split: []uint64{4}})
	c.segment(4.5, 3)
	c.logs[3].count, c.logs[4] = 1, &groupLog{count: 1, archived: c.logs[3].archived}
	c.turns(4, 6, c.set(4, 4, "moved"))
	c.turns(3, 7, c.set(3, 3, "after"))
	c.segment(10, 4, 3)
	c.segment(11, 1)
	for _, memory := range []int{waitingBytes, 0} {
		a := c.open()
		a.waitingBytes = memory
		c.expect(a, map[float64]string{5: "1>4 1:debited 3:before 4:credited ", 10: "1>4 1:debited 3:after 4:moved "})
		only := c.replay(a, Config{At: at(10), Only: c.actor(4)})
		if got := c.describe(only); got != "4:moved " {
			t.Errorf("got %q for one actor", got)
		}
	}
}

// A second node archives the entries before a split again, when the group's own log is past them.
func TestRepeatedRangeBeforeSplit(t *testing.T) {
	c := newCluster(t, 1, 2)
	c.commit(1, 1, &messages.Entry{Split: []uint64{2}})
	again := *c.logs[1]
	c.segment(2, 1)
	c.logs[1].count, c.logs[2] = 1, &groupLog{count: 1, archived: c.logs[1].archived}
	c.turns(1, 3, c.set(1, 1, "parent"))
	c.turns(2, 3, c.set(2, 2, "child"))
	c.segment(4, 1)
	parent := *c.logs[1]
	c.logs[1] = &again
	c.segment(5, 1)
	c.logs[1] = &parent
	c.segment(6, 1, 2)
	c.expect(c.open(), map[float64]string{6: "1:parent 2:child "})
}

// After a wrong clock was corrected, the times of a log stay in the future.
func TestLogAheadOfClocks(t *testing.T) {
	c := newCluster(t, 1, 1)
	c.turns(1, 3601, c.set(1, 1, "first"))
	c.segment(5, 1)
	c.turns(1, 3606, c.set(1, 1, "second"))
	c.segment(10, 1)
	a := c.open()
	c.expect(a, map[float64]string{7: "1:first ", 10: "1:second "})
	if got := c.replay(a, Config{At: at(7)}).Reached; !got.Equal(at(5)) {
		t.Errorf("got the reached time %v, want that of the first segment", got)
	}
}

// The clock is an hour ahead for one segment, so the times of later segments are ahead too.
func TestSegmentsAheadOfClocks(t *testing.T) {
	c := newCluster(t, 1, 1)
	c.segment(5, 1)
	c.turns(1, 3606, c.set(1, 1, "ahead"))
	c.segment(3610, 1)
	c.turns(1, 3611, c.set(1, 1, "good"))
	c.segment(15, 1)
	c.segment(20, 1)
	c.turns(1, 3621, c.set(1, 1, "bad"))
	c.segment(25, 1)
	a := c.open()
	c.expect(a, map[float64]string{4: "", 17: "1:good ", 22: "1:good ", 25: "1:bad "})
	for seconds, want := range map[float64]bool{4: false, 8: true, 17: false, 22: true, 25: false} {
		if around, got := c.replay(a, Config{At: at(seconds)}).Undated(at(seconds)); got != want {
			t.Errorf("at %v s: undated is %v (%v), want %v", seconds, got, around, want)
		}
	}
}

// A clock that is behind for a moment must not redate the changes before it.
func TestClockBehindForAMoment(t *testing.T) {
	c := newCluster(t, 1, 1)
	for n := range 4 {
		c.turns(1, float64(5*n+1), c.set(1, 1, fmt.Sprint(n)))
		c.segment(float64(5*n+5), 1)
	}
	c.segment(2, 1)
	c.segment(30, 1)
	c.expect(c.open(), map[float64]string{7: "1:1 ", 30: "1:3 "})
}

func TestBrokenArchive(t *testing.T) {
	for name, spoil := range map[string]func(file string) error{
		"is damaged":                            func(file string) error { return os.Truncate(file, 400) },
		"entries 3 to 3 of group 1 are missing": os.Remove,
	} {
		c := newCluster(t, 1, 1)
		var files []string
		for n := range 4 {
			if n == 3 {
				c.emptyBackup(15.5)
			}
			c.turns(1, float64(5*n+1), c.set(1, 1, fmt.Sprint(n)))
			files = append(files, c.segment(float64(5*n+5), 1))
		}
		c.check(spoil(files[1]))
		a := c.open()
		c.expect(a, map[float64]string{5: "1:0 ", 20: "1:3 "})
		_, err := a.Replay(t.Context(), Config{At: at(12)})
		for _, want := range []string{name, filepath.Base(files[2]), "Times up to 2026-01-01T13:00:05Z can be recovered"} {
			if err == nil || !strings.Contains(err.Error(), want) {
				t.Errorf("got %v, want an error with %q", err, want)
			}
		}
	}
}

func TestDuplicateReplacesDamagedSegment(t *testing.T) {
	c := newCluster(t, 1, 1)
	c.turns(1, 1, c.set(1, 1, "first"))
	again := *c.logs[1]
	c.check(os.Truncate(c.segment(5, 1), 10))
	c.logs[1] = &again
	c.turns(1, 6, c.set(1, 1, "second"))
	c.segment(10, 1)
	c.expect(c.open(), map[float64]string{2: "1:first ", 10: "1:second "})
}

func TestUnavailableTimes(t *testing.T) {
	c := newCluster(t, 1, 1)
	c.segment(10, 1)
	c.progress.Gaps = []*messages.ArchiveGap{{Number: 1, From: at(10).UnixNano(), To: at(20).UnixNano()}}
	c.segment(20, 1)
	c.emptyBackup(30.5)
	c.segment(40, 1)
	a := c.open()
	if !a.Earliest().Equal(at(30.5)) || !a.Latest().Equal(at(40)) {
		t.Errorf("got the newest period %v to %v", a.Earliest(), a.Latest())
	}
	const periods = ". These times can be recovered:\n  2026-01-01T13:00:00Z to 2026-01-01T13:00:10Z\n" +
		"  2026-01-01T13:00:31Z to 2026-01-01T13:00:40Z"
	for seconds, want := range map[float64]string{-1: "before the oldest backup", 25: "has a gap there", 41: "ends before it"} {
		_, err := a.Replay(t.Context(), Config{At: at(seconds)})
		if !errors.Is(err, ErrUnavailable) || !strings.HasSuffix(err.Error(), want+periods) {
			t.Errorf("at %v s: got %v, want %q and the periods", seconds, err, want)
		}
	}
}

func TestNamedBackupChoosesCluster(t *testing.T) {
	c := newCluster(t, 1, 1)
	c.segment(10, 1)
	c.table.ClusterId = "c2"
	c.emptyBackup(20)
	if _, err := Open(t.Context(), c.dir, "", nil); !errors.Is(err, ErrSeveralClusters) {
		t.Errorf("got %v, want ErrSeveralClusters", err)
	}
	a, err := Open(t.Context(), filepath.Join(c.dir, "backup-0"), "", nil)
	c.check(err)
	defer a.Close()
	if a.ClusterID() != "c1" || !a.Latest().Equal(at(10)) {
		t.Errorf("got the cluster %s up to %v", a.ClusterID(), a.Latest())
	}
}

// An interrupted restore continues only with the same ID, although the archive has grown meanwhile.
func TestSameTimeSameID(t *testing.T) {
	c := newCluster(t, 2, 1)
	id := func(seconds float64) string {
		location := filepath.Join(t.TempDir(), "saved")
		c.check(c.replay(c.open(), Config{At: at(seconds)}).Save(t.Context(), location, c.recipient))
		r, err := backup.OpenFrom(t.Context(), location, c.identity)
		c.check(err)
		defer r.Close()
		if got := c.describe(r); got != "1:first " {
			t.Errorf("the saved backup has %q", got)
		}
		return r.Manifest().GetId()
	}
	c.turns(1, 1, c.set(1, 1, "first"))
	c.segment(5, 1, 2)
	first := id(4)
	c.turns(1, 6, c.set(1, 1, "second"))
	c.segment(10, 1, 2)
	again := id(4)
	if other := id(3); again != first || other == first {
		t.Errorf("got the IDs %s and %s for one time, and %s for another", first, again, other)
	}
	if got, ok := TimeOfID("backup " + first + " is being restored"); !ok || !got.Equal(at(4)) {
		t.Errorf("got the time %v from %s", got, first)
	}
}

func TestTurnsOfOneActor(t *testing.T) {
	c := newCluster(t, 1, 2)
	id := c.actor(2)
	patch := c.set(1, 2, "")
	erase := c.set(1, 2, "")
	patch.Version, patch.State.Change = 2, &messages.StateChange_Delta{Delta: &messages.StateDelta{Prefix: 4, Middle: []byte("ed")}}
	erase.Erasure, erase.State.Change = &messages.Erasure{}, &messages.StateChange_Deleted{Deleted: true}
	c.turns(1, 1, c.set(1, 1, "other"), c.set(1, 2, "open"))
	c.turns(1, 2, patch)
	c.turns(1, 3, erase)
	c.segment(5, 1)
	a := c.open()

	var got []string
	c.check(a.History(t.Context(), id, at(2), at(5), func(turn Turn, before, after *messages.ActorRow) error {
		got = append(got, fmt.Sprintf("%d@%d %s>%s", turn.Partition, turn.Index, before.GetState(), after.GetState()))
		return nil
	}))
	for _, after := range []float64{2, 3} {
		c.check(a.Erasures(t.Context(), at(after), func(turn Turn) error {
			got = append(got, fmt.Sprint(turn.GetKey() == id.Key, after))
			return nil
		}))
	}
	got = append(got, c.describe(c.replay(a, Config{At: at(5), Only: actors.ActorID{Kind: id.Kind}, Keep: func(turn Turn) (bool, error) {
		return turn.Time.Before(at(3)), nil
	}})))
	if want := "2@3 open>opened|2@4 opened>|true 2|1:other 2:opened "; strings.Join(got, "|") != want {
		t.Errorf("got %q, want %q", strings.Join(got, "|"), want)
	}
}

func TestCanceledReplay(t *testing.T) {
	c := newCluster(t, 1, 1)
	c.turns(1, 1, c.set(1, 1, "first"))
	c.segment(5, 1)
	c.segment(10, 1)
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	_, err := c.open().Replay(ctx, Config{At: at(10), Only: c.actor(1), Keep: func(Turn) (bool, error) {
		cancel()
		return true, nil
	}})
	if !errors.Is(err, context.Canceled) {
		t.Errorf("got %v, want the context's error", err)
	}
}

// fill writes enough rows for several tables.
func fill(s *scratch, value []byte) error {
	for n := range uint64(3 * flushBytes / len(value)) {
		if err := s.write(rows.Op{Kind: rows.Put, Key: rows.LogKey(1, n), Value: value}); err != nil {
			return err
		}
	}
	return nil
}

func TestScratchLeavesNothingReadable(t *testing.T) {
	watch := testkit.WatchTemp(t)
	s, err := newScratch()
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	value := bytes.Repeat([]byte("a secret value, "), 4001)
	if err := fill(s, value); err != nil {
		t.Fatal(err)
	}
	if got, _, err := s.Get(rows.LogKey(1, 5)); err != nil || !bytes.Equal(got, value) {
		t.Errorf("got %d bytes, %v; want the value", len(got), err)
	}
	if err := s.db.Flush(); err != nil {
		t.Fatal(err)
	}
	size := watch.Refuse("a secret")
	if names, err := os.ReadDir(watch.Dir); err != nil || len(names) > 0 || size == 0 {
		t.Errorf("got %d bytes of tables and the files %v, %v; want only files without names", size, names, err)
	}
}

func TestScratchWithoutDisk(t *testing.T) {
	t.Setenv("TMPDIR", filepath.Join(t.TempDir(), "missing"))
	s, err := newScratch()
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	if err := fill(s, make([]byte, 64<<10)); !errors.Is(err, os.ErrNotExist) || !strings.Contains(err.Error(), "TMPDIR") {
		t.Errorf("got %v, want the error of the directory", err)
	}
}

func TestLoadingTheBaseShowsProgress(t *testing.T) {
	c := newCluster(t, 1, 4)
	c.segment(5, 1)
	for only, want := range map[actors.ActorID][]int{{}: {25, 50, 75, 100}, c.actor(3): {100}} {
		var got []int
		c.replay(c.open(), Config{At: at(1), Only: only, Loaded: func(percent int) { got = append(got, percent) }})
		if !slices.Equal(got, want) {
			t.Errorf("only %v: got the percentages %v, want %v", only, got, want)
		}
	}
}
