package cluster

import (
	"bytes"
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/examples/register"
	"github.com/ringmaster/ringmaster/examples/register/registerpb"
	logarchive "github.com/ringmaster/ringmaster/internal/archive"
	"github.com/ringmaster/ringmaster/internal/backups"
	"github.com/ringmaster/ringmaster/internal/dev/s3test"
	"github.com/ringmaster/ringmaster/internal/dev/testkit"
	"github.com/ringmaster/ringmaster/messages"
)

const everySecond = yearly + `,"log_every_ms":1000`

// shortLogs makes replicas delete their entries at once, unless the archive needs them.
func shortLogs(cfg *Config) {
	limits := &cfg.ReplicaLimits
	limits.LogBytes = 1 << 10
	limits.LogBytesMax = 1 << 10
	limits.KeptLogBytes = 0
	limits.FlushTicks = 2
	limits.BusyFlushTicks = 2
}

// caughtUp waits until the recovery point has passed the present.
func (a backupAdmin) caughtUp() *backups.View {
	a.t.Helper()
	now := time.Now()
	return a.until("the archive has caught up", func(v *backups.View) bool {
		return v.LastGood != nil && v.Archive.RecoveryPoint.After(now) && v.Archive.RecoveryPoint.After(v.LastGood.Time)
	})
}

// wantUnbroken makes a backup, checks that the archive has every entry between an earlier backup and that one, and
// returns their effects.
func (a backupAdmin) wantUnbroken(base *backups.Backup) (effects []byte) {
	a.t.Helper()
	ctx := a.t.Context()
	must := func(err error) {
		a.t.Helper()
		if err != nil {
			a.t.Fatal(err)
		}
	}
	open := func(url string) (*messages.BackupManifest, map[uint64]uint64) {
		files, err := backups.Open(ctx, url, []string{s3test.Identity})
		must(err)
		defer files.Close()
		indexes := map[uint64]uint64{}
		for _, f := range files.Manifest.GetFiles()[1:] {
			indexes[f.GetPartition()] = f.GetIndex()
		}
		return files.Manifest, indexes
	}
	_, want := open(a.good(a.run()).LastGood.URL)
	a.caughtUp()
	// An earlier gap is listed until the backup before it has expired.
	a.until("the archive has no gaps", func(v *backups.View) bool { return len(v.Archive.Gaps) == 0 })
	m, have := open(base.URL)
	folder, err := logarchive.Open(base.Location)
	must(err)
	defer folder.Close()
	r := &logarchive.Reader{Store: folder, Chain: logarchive.ChainOf(m.GetTable()), Identities: []string{s3test.Identity}}
	since, err := r.Start(ctx, have, base.Time)
	must(err)
	for o, err := range r.Segments(ctx, since) {
		must(err)
		s, err := r.Load(ctx, o)
		if logarchive.Skippable(err) && !errors.Is(err, logarchive.ErrDamaged) {
			continue // pruned meanwhile
		}
		must(err)
		for i, g := range s.Header.GetRanges() {
			for p := g.GetGroup(); p < g.GetGroup()+uint64(g.GetCount()); p++ {
				if g.GetAfter() <= have[p] {
					have[p] = max(have[p], g.GetLast())
				}
			}
			for _, e := range s.Entries[i] {
				effects = append(effects, e.Data...)
			}
		}
	}
	for p, index := range want {
		if have[p] < index {
			a.t.Errorf("partition %d is archived up to entry %d, want %d", p, have[p], index)
		}
	}
	return effects
}

// calls waits until the load has got more answers.
func (v *vault) calls(n int64) {
	v.t.Helper()
	want := v.done.Load() + n
	waitFor(v.t, "calls to be answered", func() bool { return v.done.Load() >= want })
}

// outage is a location in a store that fails on request.
type outage struct {
	location string
	fault    atomic.Pointer[s3test.Fault]
}

func (o *outage) set(f s3test.Fault) { o.fault.Store(&f) }

// These tests mostly wait, so they run together. The environment can name only one store.
func TestArchiveWithOutages(t *testing.T) {
	testkit.Slow(t)
	store := s3test.Start(t)
	outages := map[string]*outage{}
	for name, test := range map[string]func(*testing.T, *outage){
		"survives": archiveSurvivesAnOutage, "gap": archiveClosesAGap, "erasures": erasuresWaitForTheArchive,
	} {
		o := &outage{location: store.Location(name)}
		o.set(nil)
		outages[name] = o
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			test(t, o)
		})
	}
	store.SetFault(func(w http.ResponseWriter, r *http.Request) bool {
		for name, o := range outages {
			if fault := *o.fault.Load(); fault != nil && strings.Contains(r.URL.String(), name) {
				return fault(w, r)
			}
		}
		return false
	})
}

// While the store is down, a group splits, replicas move to a new node, and a node restarts. The logs
// would be gone long before the store returns.
func archiveSurvivesAnOutage(t *testing.T, store *outage) {
	cfg := movesConfig(t)
	cfg.Behaviors = vaultConfig(t).Behaviors
	cfg.Dir = t.TempDir()
	cfg.Partitions, cfg.ReplaceAfter = 8, time.Hour
	shortLogs(&cfg)
	l := startLocal(t, 3, cfg)
	n1 := l.Node("n1")
	v, admin := &vault{t: t}, backupAdmin{t, n1}
	base := admin.good(admin.set(store.location, fmt.Sprintf(`%s,"recipients":[%q]`, everySecond, s3test.Recipient))).LastGood
	v.fill(n1.Client())
	v.load(n1.Client(), 2)
	defer v.end()

	store.set(s3test.Down)
	failing := admin.until("the failure shows", func(v *backups.View) bool { return v.Archive.Problem != "" })
	v.calls(300)
	table := n1.engine.Table()
	splitAt(t, n1, table.GetAssignments()[slices.IndexFunc(table.GetAssignments(), (*messages.Assignment).GetShared)].GetPartition())
	cfg.Name = "n4"
	cfg.Dir = filepath.Join(cfg.Dir, "n4")
	cfg.Join = []string{n1.GossipAddr()}
	n4 := startNode(t, cfg)
	waitFor(t, "the new node to be a master", func() bool {
		return slices.Contains(n1.engine.Route().GetMasters()[1:], n4.self.GetNodeId())
	})
	if err := l.Kill("n2"); err != nil {
		t.Fatal(err)
	}
	v.calls(300)
	if err := l.Restart(t.Context(), "n2"); err != nil {
		t.Fatal(err)
	}
	during := admin.until("the ring owner answers", func(v *backups.View) bool { return v.Archive.Problem != "" })
	if during.Archive.RecoveryPoint.After(failing.Archive.RecoveryPoint.Add(time.Second)) {
		t.Errorf("the recovery point went from %v to %v without a store", failing.Archive.RecoveryPoint, during.Archive.RecoveryPoint)
	}

	store.set(nil)
	admin.caughtUp()
	v.end()
	eventuallySettled(t, "four nodes", 3, append(l.Nodes(), n4)...)
	admin.wantUnbroken(base)
	if summary, _ := backupStatus(t, l); summary != nil && (summary.Archive.Problem != "" || summary.Archive.RecoveryPoint.IsZero()) {
		t.Errorf("the status is %+v", summary.Archive)
	}
}

func archiveClosesAGap(t *testing.T, store *outage) {
	cfg := vaultConfig(t)
	const logBytes = 16 << 10
	cfg.Behaviors = append(cfg.Behaviors, register.Behavior())
	cfg.Partitions, cfg.ReplicaLimits.ArchiveLogBytes = 2, logBytes
	shortLogs(&cfg)
	l := startLocal(t, 1, cfg)
	v := &vault{t: t}
	admin := backupAdmin{t, l.Nodes()[0]}
	v.fill(admin.n.Client())
	first := admin.good(admin.set(store.location, everySecond+`,"keep":2`)).LastGood

	hanging := make(chan struct{})
	end := sync.Once{}
	defer end.Do(func() { close(hanging) })
	store.set(func(http.ResponseWriter, *http.Request) bool {
		<-hanging
		return false
	})
	// A few large writes end before the gap is found. Writes during the next upload, which hangs too, would cause a second gap.
	for i := range 4 {
		value := strings.Repeat(fmt.Sprint(i), 2*logBytes)
		if _, err := register.Write.Call(t.Context(), admin.n.Client(), "r", &registerpb.WriteRequest{Value: value}); err != nil {
			t.Fatal(err)
		}
	}
	open := admin.until("the gap shows", func(v *backups.View) bool { return v.Archive.Gap })
	status, err := admin.n.status.Status(t.Context())
	if err != nil || !strings.Contains(fmt.Sprint(status.Alerts), "archive_gap") || !status.Backup.Archive.Gap {
		t.Errorf("the alerts are %v, %v", status.Alerts, err)
	}
	if a := open.Archive; a.RecoveryPoint.After(a.Gaps[0].From) && a.RecoveryPoint.After(first.Time) {
		t.Errorf("the recovery point is after the gap: %+v", a)
	}

	end.Do(func() { close(hanging) })
	closed := admin.caughtUp()
	if a := closed.Archive; a.Gap || len(a.Gaps) != 1 || !a.Gaps[0].To.Equal(closed.LastGood.Time) || len(closed.Backups) != 2 {
		t.Errorf("after the outage: %+v with %d backups", a, len(closed.Backups))
	}
	// The next backup expires the first one, and with it the gap and its segments.
	admin.wantUnbroken(closed.LastGood)
	admin.until("the old segments are pruned", func(v *backups.View) bool {
		folder, _ := logarchive.Open(v.Schedule.Location)
		defer folder.Close()
		chains, err := logarchive.List(t.Context(), folder)
		return err == nil && len(chains) == 1 && chains[0].From.After(first.Time) && len(chains[0].Gaps) == 0
	})
}

// Erasures never stop, so the newest one is never archived. The older ones must be purged nevertheless.
func erasuresWaitForTheArchive(t *testing.T, store *outage) {
	e := startEraser(t, 1, func(cfg *Config) {
		shortLogs(cfg)
		cfg.Partitions, cfg.ReplicaLimits.ArchiveWaitTicks = 1, 200
	})
	admin := backupAdmin{t, e.Node("n1")}
	base := admin.good(admin.set(store.location, everySecond)).LastGood
	saveAndErase := func(key string, size int) {
		_, err := e.save(key, key, size)
		e.must(err)
		e.erase(key)
	}
	const large = 200 << 10 // for the value log
	saveAndErase(marker, large)
	others := 0
	waitFor(t, "the purge", func() bool {
		others++
		saveAndErase(fmt.Sprint("other", others), 2<<10)
		waitTick(t)
		progress := admin.n.engine.Purges()[admin.n.self.GetNodeId()].GetPartitions()
		return len(progress) > 0 && progress[0].GetPurged() != 0
	})
	if effects := admin.wantUnbroken(base); !bytes.Contains(effects, bytes.Repeat([]byte(marker), large/len(marker))) {
		t.Error("the archive lacks the large state")
	}

	store.set(s3test.Down)
	saveAndErase(marker+"2", 2<<10)
	e.awaitPending()
	e.must(e.Kill())
	if found := e.found(""); len(found) > 0 {
		t.Errorf("the marker is in %v", found)
	}
}

// A chain ends when indexes are reused, when its segments disappear, and when the operator says so.
func TestArchiveStartsNewChains(t *testing.T) {
	testkit.Slow(t)
	t.Parallel()
	dir := t.TempDir()
	cfg := testConfig(t)
	cfg.Partitions = 2
	l := startLocal(t, 3, cfg)
	admin := backupAdmin{t, l.Node("n1")}
	admin.good(admin.set(dir, everySecond))
	next := func(what string, old *backups.View) *backups.View {
		admin.until(what, func(v *backups.View) bool { return v.Archive.URL != "" && v.Archive.URL != old.Archive.URL })
		return admin.caughtUp()
	}
	first := admin.caughtUp()

	if err := l.Kill("n2", "n3"); err != nil {
		t.Fatal(err)
	}
	o := NewOperator(Operator{Addrs: []string{admin.n.Addr()}, Say: t.Logf})
	t.Cleanup(o.Close)
	waitFor(t, "the recovery", func() bool {
		p, err := o.PlanRecovery(t.Context())
		if err != nil || len(p.Partitions) != cfg.Partitions+1 {
			return false
		}
		_, err = o.Recover(t.Context(), p.Confirm)
		return err == nil
	})
	second := next("a chain follows the recovery", first)
	if _, err := os.Stat(first.Archive.URL); err != nil {
		t.Errorf("the chain of a backup that is kept: %v", err)
	}

	if err := os.Rename(second.Archive.URL, filepath.Join(t.TempDir(), "gone")); err != nil {
		t.Fatal(err)
	}
	admin.wantUnbroken(next("a chain follows the deletion", second).LastGood)

	admin.set(dir, yearly+`,"keep":1`)
	waitFor(t, "the chain to end", func() bool { return admin.n.engine.Table().GetArchive() == 0 })
	admin.good(admin.run())
	admin.until("the chains expire with their backups, except the one that the recovery abandoned", func(v *backups.View) bool {
		left, err := os.ReadDir(filepath.Join(dir, logarchive.FolderName))
		return v.Archive == nil && err == nil && len(left) == 1 && left[0].Name() == filepath.Base(first.Archive.URL)
	})
}

func TestArchiveNeedsLevel4(t *testing.T) {
	t.Parallel()
	cfg := testConfig(t)
	cfg.Name, cfg.Partitions = "n1", 1
	cfg.level = new(uint32(ring.Level3))
	admin := backupAdmin{t, startNode(t, cfg)}
	await(t, "the node to be ready", admin.n.Ready())
	for fields, want := range map[string]string{everySecond: "feature level 4", yearly + `,"log_every_ms":10`: "between 1s and 60s"} {
		w := admin.serve(http.MethodPost, backups.SchedulePath, fmt.Sprintf(`{"location":%q,%s}`, t.TempDir(), fields))
		if w.Code/100 != 4 || !strings.Contains(w.Body.String(), want) {
			t.Errorf("%s: got %d %s, want %q", fields, w.Code, w.Body, want)
		}
	}
}
