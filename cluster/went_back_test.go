package cluster

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/examples/room"
	"github.com/ringmaster/ringmaster/examples/room/roompb"
	"github.com/ringmaster/ringmaster/internal/backups"
	"github.com/ringmaster/ringmaster/internal/dev/testkit"
	"github.com/ringmaster/ringmaster/internal/machine"
	"github.com/ringmaster/ringmaster/internal/pointintime"
)

// virtualMachine is a single node whose disk has a snapshot.
type virtualMachine struct {
	*Local
	t *testing.T
	// disk and snapshot have the data directory "n1".
	disk, snapshot string
}

func startVirtualMachine(t *testing.T, disk string) *virtualMachine {
	cfg := testConfig(t)
	cfg.Dir, cfg.Partitions = disk, 1
	cfg.Behaviors = append(cfg.Behaviors, room.Behavior())
	return &virtualMachine{startLocal(t, 1, cfg), t, disk, filepath.Join(t.TempDir(), "snapshot")}
}

func (m *virtualMachine) admin() backupAdmin { return backupAdmin{m.t, m.Node("n1")} }

func (m *virtualMachine) whileStopped(do func() error) {
	m.t.Helper()
	if err := errors.Join(m.Stop(m.t.Context(), "n1"), do(), m.Restart(m.t.Context(), "n1")); err != nil {
		m.t.Fatal(err)
	}
	ready(m.t, m.Local)
}

func (m *virtualMachine) takeSnapshot() {
	m.whileStopped(func() error { return os.CopyFS(m.snapshot, os.DirFS(m.disk)) })
}

// rollBack also deletes some folders.
func (m *virtualMachine) rollBack(folders ...string) {
	m.whileStopped(func() (err error) {
		for _, folder := range append(folders, m.disk) {
			err = errors.Join(err, os.RemoveAll(folder))
		}
		return errors.Join(err, os.CopyFS(m.disk, os.DirFS(m.snapshot)))
	})
}

// wantArchived checks which counters a location has at a time; zero is the recovery point.
func wantArchived(t *testing.T, location string, at time.Time, want map[string]bool) {
	t.Helper()
	a, err := pointintime.Open(t.Context(), location, "", nil)
	if err != nil {
		t.Fatal(err)
	}
	defer a.Close()
	if at.IsZero() {
		at = a.Latest()
	}
	state, err := a.Replay(t.Context(), pointintime.Config{At: at})
	if err != nil {
		t.Fatal(err)
	}
	defer state.Close()
	for key, want := range want {
		if got, err := state.Has(actors.ActorID{Kind: "counter", Key: key}); got != want || err != nil {
			t.Errorf("at %v, the archive has counter/%s: %v, %v; want %v", at, key, got, err, want)
		}
	}
}

func TestArchiveAfterADiskWentBack(t *testing.T) {
	testkit.Slow(t)
	t.Parallel()
	// Without tokens, the segments are the only evidence, as after a snapshot of a running machine.
	for _, tokens := range []bool{true, false} {
		runInVirtualTime(t, fmt.Sprint("tokens=", tokens), func(t *testing.T) {
			m := startVirtualMachine(t, t.TempDir())
			location := t.TempDir()
			m.admin().good(m.admin().set(location, everySecond+`,"keep":1`))
			countUp(t, m.Node("n1"), "common")
			m.takeSnapshot()
			countUp(t, m.Node("n1"), "abandoned")
			before := m.admin().caughtUp()
			if tokens {
				m.rollBack()
			} else {
				m.rollBack(filepath.Join(location, backups.TokensFolder))
			}
			for range 20 { // the new history passes the indexes of the old one
				countUp(t, m.Node("n1"), "new")
			}
			if v := m.admin().caughtUp(); v.WentBack.IsZero() || v.Archive.URL == before.Archive.URL {
				t.Errorf("the cluster continues %s: %+v", before.Archive.URL, v)
			}
			wantArchived(t, location, time.Time{}, map[string]bool{"common": true, "abandoned": false, "new": true})
			m.admin().good(m.admin().run())
			m.admin().stores(location, 1, before.LastGood.Name)
			wantArchived(t, location, before.Archive.RecoveryPoint, map[string]bool{"common": true, "abandoned": true, "new": false})
		})
	}
}

func TestCloneLeavesTheLocationAlone(t *testing.T) {
	testkit.Slow(t)
	t.Parallel()
	m := startVirtualMachine(t, t.TempDir())
	location := t.TempDir()
	m.admin().set(location, everySecond+`,"keep":1`)
	first := m.admin().caughtUp()
	m.takeSnapshot()
	m.admin().caughtUp()

	clone := startVirtualMachine(t, m.snapshot)
	countUp(t, clone.Node("n1"), "clone")
	clone.admin().serve(http.MethodPost, backups.RunPath, "")
	clone.admin().until("the clone gives way", func(v *backups.View) bool { return v.Role == backups.Displaced })
	clone.admin().refuses(http.MethodPost, backups.RunPath, "", http.StatusUnprocessableEntity, "another copy")
	if _, alerts := backupStatus(t, clone.Local); !slices.Equal(alerts, []string{"backup_displaced"}) {
		t.Errorf("the clone has the alerts %q", alerts)
	}
	clone.admin().set(t.TempDir(), everySecond+`,"keep":1`)
	clone.admin().caughtUp()

	countUp(t, m.Node("n1"), "original")
	if v := m.admin().caughtUp(); v.LastGood.Name != first.LastGood.Name || v.Archive.URL != first.Archive.URL {
		t.Errorf("the original has started again: %+v", v)
	}
	m.admin().stores(location, 1)
	wantArchived(t, location, time.Time{}, map[string]bool{"original": true, "clone": false})
}

// The clone even has the original's addresses, so only its files show that it is one.
func TestCloneOfAStoppedOriginalKeepsItsBackups(t *testing.T) {
	testkit.Slow(t)
	t.Parallel()
	m := startVirtualMachine(t, t.TempDir())
	location := t.TempDir()
	if _, err := machine.Created(m.disk); err != nil {
		t.Skip("the file system does not record when a directory was created:", err)
	}
	m.admin().good(m.admin().set(location, everySecond+`,"keep":1`))
	m.whileStopped(func() error { return nil })
	m.admin().good(m.admin().run())
	m.admin().stores(location, 1) // a restart holds nothing
	original := m.admin().caughtUp()

	m.whileStopped(func() error {
		return errors.Join(os.Rename(m.disk, m.snapshot), os.CopyFS(m.disk, os.DirFS(m.snapshot)))
	})
	for range 2 {
		m.admin().good(m.admin().run())
	}
	m.admin().stores(location, 2)
	if _, err := os.Stat(filepath.Join(location, original.LastGood.Name)); err != nil {
		t.Errorf("the clone has deleted the backup of its original: %v", err)
	}
}

func TestWatchLearnsThatADiskWentBack(t *testing.T) {
	testkit.Slow(t)
	inVirtualTime(t, testWatchLearnsThatADiskWentBack)
}

func testWatchLearnsThatADiskWentBack(t *testing.T) {
	ctx, cancel := context.WithTimeout(t.Context(), 3*patience)
	defer cancel()
	must := func(_ any, err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	m := startVirtualMachine(t, t.TempDir())
	c, err := Dial(ctx, m.Addrs())
	must(c, err)
	defer c.Close()
	post := func(count int) {
		for range count {
			must(room.Say.Call(ctx, c, "lobby", &roompb.PostRequest{Author: "ann", Text: "hello"}))
		}
	}
	next := func(from actors.Position) actors.Event {
		for e, err := range actors.Watch(ctx, c, "room", "lobby", from) {
			must(e, err)
			return e
		}
		panic("the watch ended without an error")
	}
	must(room.Join.Call(ctx, c, "lobby", &roompb.JoinRequest{Member: "ann"}))
	post(1)
	common := next(actors.FromStart).Position
	m.takeSnapshot()
	post(20)
	abandoned := common
	for range 10 {
		abandoned = next(abandoned).Position
	}
	m.rollBack()
	post(40)
	for _, when := range []string{"after the rollback", "after a further restart"} {
		kept := next(common)
		if lost := next(abandoned); kept.Gap || !lost.Gap {
			t.Errorf("%s, a common position gets %+v, and an abandoned one %+v; want a gap only for the second", when, kept, lost)
		}
		m.whileStopped(func() error { return nil })
	}
}
