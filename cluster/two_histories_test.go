package cluster

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/ringmaster/ringmaster/actors/replica"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/cluster/storage"
	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/internal/dev/testkit"
	"github.com/ringmaster/ringmaster/internal/history"
)

// machines are three nodes whose disks have snapshots.
type machines struct {
	*eraser
	snapshots string
}

func startMachines(t *testing.T) *machines {
	m := &machines{startEraser(t, 3, func(cfg *Config) { cfg.Behaviors = testConfig(t).Behaviors }), t.TempDir()}
	m.wantCount("n1", "common", 1)
	(&vault{t: t}).until("every replica has the write", func() string { return lagging(m.Local, t) })
	return m
}

func (m *machines) start(names ...string) {
	m.t.Helper()
	for _, name := range names {
		m.must(m.Restart(m.t.Context(), name))
	}
}

// wantCount adds to a counter.
func (m *machines) wantCount(node, key string, want int64) {
	m.t.Helper()
	if got := countUp(m.t, m.Node(node), key); got != want {
		m.t.Errorf("%s counts %d, want %d", key, got, want)
	}
}

// setTwoBack leaves all nodes stopped. Only the disk of n3 has the counter "earlier".
func (m *machines) setTwoBack() {
	m.must(m.Kill("n1", "n2"))
	for _, name := range []string{"n1", "n2"} {
		m.must(os.CopyFS(filepath.Join(m.snapshots, name), os.DirFS(filepath.Join(m.cfg.Dir, name))))
	}
	m.start("n1", "n2")
	ready(m.t, m.Local)
	m.wantCount("n3", "earlier", 1)
	(&vault{t: m.t}).until("n3 has the write", func() string { return lagging(m.Local, m.t) })
	m.must(m.Stop(m.t.Context(), "n3"))
	m.must(m.Kill("n1", "n2"))
	for _, name := range []string{"n1", "n2"} {
		m.must(os.RemoveAll(filepath.Join(m.cfg.Dir, name)))
		m.must(os.Rename(filepath.Join(m.snapshots, name), filepath.Join(m.cfg.Dir, name)))
	}
}

func (m *machines) awaitFatal(name string) (err error) {
	m.t.Helper()
	select {
	case err = <-m.Node(name).Fatal():
	case <-within(m.t, patience).Done():
		m.t.Fatalf("%s keeps running", name)
	}
	m.must(m.Kill(name))
	return err
}

func (m *machines) awaitVerdict(node, what string, fits func(*apitypes.Verdict) bool) {
	m.t.Helper()
	waitFor(m.t, what, func() bool {
		s, err := m.Node(node).status.Status(m.t.Context())
		return err == nil && fits(s.Cluster)
	})
}

func (m *machines) awaitAdvice(node, text string) {
	m.t.Helper()
	m.awaitVerdict(node, "the advice "+text, func(v *apitypes.Verdict) bool {
		return v.Word != apitypes.Healthy && len(v.Fixes) == 1 && strings.Contains(v.Fixes[0], text)
	})
}

func (m *machines) awaitHealthy(node string) {
	m.t.Helper()
	m.awaitVerdict(node, "a healthy cluster", func(v *apitypes.Verdict) bool { return v.Word == apitypes.Healthy })
}

func (m *machines) recoverFrom(node string) {
	o := NewOperator(Operator{Addrs: []string{m.Node(node).Addr()}, Say: m.t.Logf})
	defer o.Close()
	waitFor(m.t, "a recovery", func() bool {
		plan, err := o.PlanRecovery(m.t.Context())
		if err == nil {
			_, err = o.Recover(m.t.Context(), plan.Confirm)
		}
		return err == nil
	})
}

// stopWithTwoHistories lets n1 and n2 count "later", and restart before they meet n3.
func (m *machines) stopWithTwoHistories() {
	m.setTwoBack()
	m.start("n1", "n2")
	m.wantCount("n1", "later", 1)
	m.must(m.Kill("n2"))
	m.start("n2", "n3")
	for _, name := range []string{"n1", "n2"} {
		err := m.awaitFatal(name)
		if _, is := errors.AsType[*history.ConflictError](err); !is {
			m.t.Fatalf("%s ended with %v, want two histories", name, err)
		}
	}
	m.awaitAdvice("n3", "choose a history")
}

func (m *machines) giveUp(names ...string) {
	for _, name := range names {
		m.must(os.Rename(filepath.Join(m.cfg.Dir, name, storeDir), filepath.Join(m.cfg.Dir, name, "retired-store")))
	}
}

func TestOperatorKeepsTheNewWrites(t *testing.T) {
	testkit.Slow(t)
	inVirtualTime(t, testOperatorKeepsTheNewWrites)
}

func testOperatorKeepsTheNewWrites(t *testing.T) {
	m := startMachines(t)
	m.stopWithTwoHistories()
	// A service manager's restart decides nothing.
	err := m.Restart(t.Context(), "n1")
	if err == nil {
		err = m.awaitFatal("n1")
	}
	if _, is := errors.AsType[*history.ConflictError](err); !is {
		t.Fatalf("the restart ended with %v, want two histories", err)
	}
	m.must(m.Kill("n3"))
	m.giveUp("n3")
	m.start("n1", "n2", "n3")
	m.awaitHealthy("n3")
	m.wantCount("n3", "later", 2)
	m.wantCount("n3", "earlier", 1)
}

func TestOperatorKeepsTheNewerDisk(t *testing.T) {
	testkit.Slow(t)
	inVirtualTime(t, testOperatorKeepsTheNewerDisk)
}

func testOperatorKeepsTheNewerDisk(t *testing.T) {
	m := startMachines(t)
	m.stopWithTwoHistories()
	m.giveUp("n1", "n2")
	m.start("n1", "n2")
	m.awaitAdvice("n3", "run 'ringmaster recover plan'")
	m.recoverFrom("n3")
	m.awaitHealthy("n3")
	m.wantCount("n3", "earlier", 2)
	m.wantCount("n3", "later", 1)
}

func TestWritesOfARemovedMajorityAreReported(t *testing.T) {
	testkit.Slow(t)
	inVirtualTime(t, testWritesOfARemovedMajorityAreReported)
}

func testWritesOfARemovedMajorityAreReported(t *testing.T) {
	m := startMachines(t)
	m.must(m.Kill("n2", "n3"))
	m.recoverFrom("n1")
	m.must(m.Stop(t.Context(), "n1"))
	m.start("n2", "n3")
	m.wantCount("n2", "later", 1)
	m.start("n1")
	for _, name := range []string{"n2", "n3"} {
		err := m.awaitFatal(name)
		if _, is := errors.AsType[*OldCopyError](err); !is {
			t.Fatalf("%s ended with %v, want its removal", name, err)
		}
	}
	m.start("n2", "n3")
	_, stores := retiredStores(filepath.Join(m.cfg.Dir, "n2"))
	if len(stores) != 1 || !hasKey(t, stores[0], "later") {
		t.Fatalf("set aside: %v, want one store with the write", stores)
	}
	m.awaitAdvice("n2", "ringmaster export KIND --partial --backup "+stores[0])
	m.must(os.RemoveAll(stores[0]))
	m.awaitHealthy("n2")
}

func TestDivergedReplicaIsCopied(t *testing.T) {
	inVirtualTime(t, testDivergedReplicaIsCopied)
}

func testDivergedReplicaIsCopied(t *testing.T) {
	m := startVirtualMachine(t, t.TempDir())
	countUp(t, m.Node("n1"), "abandoned")
	copied := make(chan struct{})
	m.Node("n1").keeper.keep(1, func() { close(copied) })
	await(t, "the copy", copied)
	if _, stores := retiredStores(filepath.Join(m.disk, "n1")); len(stores) != 1 || !hasKey(t, stores[0], "abandoned") {
		t.Errorf("set aside: %v, want one store with the write", stores)
	}
}

// hasKey reports whether a retired store has an actor with a key.
func hasKey(t *testing.T, dir, key string) bool {
	must := func(err error) {
		if err != nil {
			t.Fatal(err)
		}
	}
	store, err := storage.OpenReader(storage.Config{Dir: dir})
	must(err)
	defer store.Close()
	stored, err := rows.List(store)
	must(err)
	var keys []string
	for _, row := range stored {
		log, err := replica.ReadShelved(store, row)
		must(err)
		var entries []*replica.ShelvedEntry
		must(log.Entries(log.Applied.GetIndex()+1, log.Last, func(e *replica.ShelvedEntry) error {
			entries = append(entries, e)
			return nil
		}))
		_, err = log.GroupRows(entries, rows.Count(log.Applied), func(_ uint64, key, _ []byte) error {
			keys = append(keys, string(key))
			return nil
		})
		must(err)
	}
	return slices.ContainsFunc(keys, func(k string) bool { return strings.Contains(k, key) })
}
