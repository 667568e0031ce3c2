package sim

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/node"
	"github.com/ringmaster/ringmaster/actors/replica"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/cluster/backup"
	"github.com/ringmaster/ringmaster/cluster/sim/internal/machine"
	"github.com/ringmaster/ringmaster/cluster/sim/internal/virtual"
	"github.com/ringmaster/ringmaster/cluster/sim/testdata/trialpb"
	"github.com/ringmaster/ringmaster/internal/archive"
	"github.com/ringmaster/ringmaster/internal/dev/testkit"
	"github.com/ringmaster/ringmaster/internal/pointintime"
	"github.com/ringmaster/ringmaster/messages"
)

const (
	archiveEqualsBackup = "a base backup plus the archive equals the next backup"
	archiveHasNoGap     = "replicas keep the log until it is archived"
	probeRolledForward  = "a backup was rolled forward to the next one"
	probeArchiveGap     = "the archive had a gap"
	probeCutRetreated   = "a cut left out entries before its time"
)

// archivist runs the archive's writer on all nodes, takes backups, and compares the two.
type archivist struct {
	w      *World
	random *rand.Rand
	dir    string
	// storeDown fails all uploads. Once concluded is set, the store forgets them.
	storeDown, concluded bool
	// gapless is set if no fault of the run excuses a gap.
	gapless bool
	backups []*messages.BackupManifest
	// stagger is the time between the pauses of two partitions.
	stagger time.Duration
	// inspect checks each backup and each cut. keep gets each backup.
	inspect func(Backup) error
	keep    func(Backup)
	// mayContinue, if set, decides whether a node continues the chain with its logs.
	mayContinue func(*machine.Life, *archive.Writer, *messages.ArchiveProgress, []*messages.CommittedLog) bool
}

// memoryBackup is a backup that outlives its run.
type memoryBackup struct {
	manifest *messages.BackupManifest
	chunks   map[uint64][]*messages.BackupChunk
}

func (b memoryBackup) Manifest() *messages.BackupManifest { return b.manifest }

func (b memoryBackup) Chunks(partition uint64, visit func(*messages.BackupChunk) error) error {
	for _, chunk := range b.chunks[partition] {
		if err := visit(chunk); err != nil {
			return err
		}
	}
	return nil
}

// archived returns a run with the archive, outages of its store, and backups. The seed chooses the behaviors.
func archived(seed uint64) (Config, func(w *World)) {
	stages := []func(uint64) (Config, func(w *World)){subscribed, stageErasures, mirrored}
	for _, tr := range trials() {
		if slices.Contains([]string{"sends", "timers", "buckets", "indexes", "attempts"}, tr.name) {
			stages = append(stages, func(seed uint64) (Config, func(w *World)) { return tr.config(seed), tr.body })
		}
	}
	cfg, body := stages[seed%uint64(len(stages))](seed)
	if seed%3 != 1 {
		cfg = growing(cfg)
	}
	return withArchive(cfg, body)
}

// withArchive adds the archive, outages of its store, and backups to a run.
func withArchive(cfg Config, body func(w *World)) (Config, func(w *World)) {
	// The backups need a time that separates the entries before them from those after them.
	cfg.Duration, cfg.Faults.Every = 40*time.Second, map[string]time.Duration{"clock": 0, "strobe": 0}
	return cfg, func(w *World) {
		a := startArchive(w)
		w.Go(func(c *Client) {
			for w.Now() < w.cfg.Duration {
				a.takeBackup(c)
				if len(a.backups) == 0 {
					c.Sleep(time.Second)
					continue
				}
				c.Sleep(virtual.Between(a.random, time.Second, 6*time.Second))
				a.storeDown = a.random.IntN(3) == 0
			}
			a.storeDown = false
		})
		body(w)
	}
}

// stageArchiveOutage cuts off a master. It then stops the store while a node joins, logs split, and a backup is taken.
func stageArchiveOutage(seed uint64) (Config, func(w *World)) {
	cfg := Config{Seed: seed, Behaviors: []*actors.Behavior{ledger()}, Partitions: 6}
	cfg.Limits = replica.Limits{LogBytes: 400, LogBytesMax: 400, SnapshotLogBytes: 400, BusyFlushTicks: 20}
	return cfg, func(w *World) {
		a := startArchive(w)
		a.gapless = true
		busy := true
		for range 4 {
			w.Go(func(c *Client) {
				for ; busy; c.Think() {
					from := c.Pick("ledger", 6).Key
					to := c.Pick("ledger", 6).Key
					_, _ = ledgerPush.Call(c.Context(), c, from, &trialpb.PushRequest{To: to, Count: 2})
				}
			})
		}
		c := w.Client()
		for ; len(a.backups) == 0; w.Sleep(time.Second) {
			a.takeBackup(c)
		}
		master := w.MasterOf(1)
		for other := range 3 {
			w.Cut(master, other)
		}
		w.Sleep(4 * time.Second)
		w.Heal()
		a.storeDown = true
		w.Sleep(3 * time.Second)
		w.AddNode()
		awaitSplit(w, false)
		w.Sleep(time.Second)
		a.takeBackup(c)
		a.storeDown, busy = false, false
	}
}

func startArchive(w *World) *archivist {
	a := &archivist{w: w, random: virtual.Stream(w.cfg.Seed, "archive"), inspect: func(Backup) error { return nil }, keep: func(Backup) {}}
	for _, h := range w.fleet.Hosts {
		h.Offset = int64(virtual.Between(a.random, 0, 200*time.Millisecond))
	}
	w.Go(func(c *Client) {
		for c.Ring("SetArchive", &messages.ArchiveRequest{On: true}) != nil || w.fleet.Ring.Table().GetArchive() == 0 {
			c.Sleep(time.Second)
		}
		w.nodes.Archive = archive.NewProgress(w.fleet.Ring.Table())
		a.tick()
	})
	w.AtEnd(a.conclude)
	return a
}

func (a *archivist) must(err error) {
	if err != nil {
		panic(err)
	}
}

// location returns the directory of the backups and the archive.
func (a *archivist) location() string {
	if a.dir == "" {
		dir, err := os.MkdirTemp("", "ringmaster-archive-")
		a.must(err)
		a.dir = dir
	}
	return a.dir
}

// tick starts a round on each node. Rounds overlap, and their nodes may crash at any step.
func (a *archivist) tick() {
	a.w.scheduler.After(time.Second, a.tick)
	for _, h := range a.w.fleet.Hosts {
		if !h.Running() {
			continue
		}
		life := h.Life
		progress := proto.CloneOf(a.w.nodes.Archive)
		var logs []*messages.CommittedLog
		h.After(life, 0, func() {
			for _, group := range archive.Groups(a.w.fleet.Ring.Table()) {
				h.Program.(*node.Node).CommittedLog(group, func(l *messages.CommittedLog) {
					if l != nil {
						logs = append(logs, l)
					}
				})
			}
			h.WakeUp()
		})
		h.After(life, virtual.Between(a.random, 20*time.Millisecond, 400*time.Millisecond), func() { a.write(h, life, progress, logs) })
	}
}

func (a *archivist) write(h *machine.Host, life *machine.Life, progress *messages.ArchiveProgress, logs []*messages.CommittedLog) {
	writer := &archive.Writer{
		Node: h.Name, Store: life.Store, Every: time.Second, SegmentBytes: 4 << 10 << a.random.IntN(8), Faults: life.Points,
	}
	if a.mayContinue != nil && !a.mayContinue(life, writer, progress, logs) {
		return
	}
	now := time.Unix(0, h.Clock())
	shared := a.w.nodes.Archive
	if proto.Equal(progress, shared) { // as the compare-and-swap of a real node
		writer.Review(shared, logs, now)
		progress = proto.CloneOf(shared)
	}
	upload, err := writer.Build(progress, logs, now)
	if err != nil || upload == nil || a.storeDown {
		return // a disk may fail a read
	}
	if !a.concluded {
		name := filepath.Join(a.location(), archive.FolderName, upload.Key)
		a.must(errors.Join(os.MkdirAll(filepath.Dir(name), 0o700), os.WriteFile(name, upload.Content, 0o600)))
	}
	if a.random.IntN(10) > 0 { // otherwise the reply of the store is lost
		h.After(life, virtual.Between(a.random, time.Millisecond, 500*time.Millisecond), func() { archive.Record(shared, upload.Header) })
	}
}

// takeBackup pauses all masters, as 'ringmaster backup' does. A fault may make it fail.
func (a *archivist) takeBackup(c *Client) {
	fleet := a.w.fleet
	id := fmt.Sprint("backup-", a.w.Now().Nanoseconds())
	if !archive.Running(a.w.nodes.Archive) {
		return
	}
	table := fleet.Ring.Table()
	count := len(table.GetAssignments())
	masters := make([]*machine.Host, count)
	chunks := map[uint64][]*messages.BackupChunk{}
	group, released := uint64(0), 0
	for p, assignment := range table.GetAssignments() {
		if !assignment.GetShared() {
			group = uint64(p)
		}
		masters[p] = fleet.MasterOf(group)
		if masters[p] == nil {
			return
		}
	}
	each := func(do func(n *node.Node, p uint64)) {
		for p, h := range masters {
			if h.Running() && !h.Paused {
				do(h.Program.(*node.Node), uint64(p))
				h.WakeUp()
			}
			if a.stagger > 0 {
				c.Sleep(a.stagger)
			}
		}
	}
	each(func(n *node.Node, p uint64) {
		n.Hold(p, &replica.Hold{ID: id, Reply: func(_ *messages.HeldPartition, v *rows.View) {
			if all := readView(v); all != nil {
				chunks[p] = all
			}
		}})
	})
	c.Sleep(300 * time.Millisecond)
	paused := len(chunks)
	m := &messages.BackupManifest{Id: id, ClusterId: table.GetClusterId(), Table: table, Time: fleet.Clocks.Latest()}
	c.Sleep(300 * time.Millisecond) // until all clocks have passed the backup's time
	each(func(n *node.Node, p uint64) {
		n.Release(p, &replica.Release{ID: id, Reply: func(h *messages.HeldPartition) {
			if h.GetProblem() == "" {
				released++
			}
		}})
	})
	c.Sleep(300 * time.Millisecond)
	if paused == count && released == count {
		a.save(m, chunks)
	}
}

// readView returns nil if there is no view, or a disk fails.
func readView(v *rows.View) (chunks []*messages.BackupChunk) {
	if v == nil {
		return nil
	}
	defer v.Close()
	for {
		chunk, err := v.Next()
		if err != nil {
			return nil
		}
		chunks = append(chunks, chunk)
		if chunk.GetLast() {
			return chunks
		}
	}
}

func (a *archivist) save(m *messages.BackupManifest, chunks map[uint64][]*messages.BackupChunk) {
	w, err := backup.Create(filepath.Join(a.location(), m.GetId()))
	a.must(err)
	for p := range uint64(len(chunks)) {
		out, err := w.Partition(p)
		a.must(err)
		for _, chunk := range chunks[p] {
			a.must(out.Add(chunk))
		}
		file, err := out.Close()
		a.must(err)
		m.Files = append(m.Files, file)
	}
	a.must(w.Finish(m))
	a.backups = append(a.backups, m)
	if err := a.inspect(memoryBackup{m, chunks}); err != nil {
		a.w.journal.Violate("a backup is consistent across partitions", "%s: %v", m.GetId(), err)
	}
	a.keep(memoryBackup{m, chunks})
}

// conclude takes a last backup, and rolls each backup forward to the next one.
func (a *archivist) conclude(c *Client) {
	a.storeDown = false
	a.takeBackup(c)
	end := time.Unix(0, a.w.fleet.Clocks.Latest())
	for waited := 0; !archive.Complete(a.w.nodes.Archive).After(end); waited++ {
		if waited == 120 {
			a.w.journal.Violate("the archive catches up", "its progress is only %v", a.w.nodes.Archive)
			break
		}
		c.Sleep(time.Second)
	}
	a.concluded = true
	defer os.RemoveAll(a.location())
	gaps := archive.Gaps(a.w.nodes.Archive)
pairs:
	for i := 1; i < len(a.backups); i++ {
		from := time.Unix(0, a.backups[i-1].GetTime())
		to := time.Unix(0, a.backups[i].GetTime())
		for _, gap := range gaps {
			if gap.From.Before(to) && gap.To.After(from) {
				continue pairs
			}
		}
		if err := a.rollForward(from, to, a.backups[i].GetId()); err != nil {
			a.w.journal.Violate(archiveEqualsBackup, "from %s to %s: %v", a.backups[i-1].GetId(), a.backups[i].GetId(), err)
			return
		}
		a.w.journal.Probe(probeRolledForward)
	}
	if len(gaps) > 0 {
		a.w.journal.Probe(probeArchiveGap)
		if a.gapless {
			a.w.journal.Violate(archiveHasNoGap, "the archive has a gap after %v", gaps[0].From)
		}
	}
}

// rollForward compares a replay with a backup, and checks the cuts at some times before it.
func (a *archivist) rollForward(from, to time.Time, name string) error {
	ctx := context.Background()
	source, err := pointintime.Open(ctx, a.location(), "", nil)
	if err != nil {
		return err
	}
	defer source.Close()
	want, err := backup.Open(filepath.Join(a.location(), name))
	a.must(err)
	defer want.Close()
	check := func(at time.Time) error {
		got, err := source.Replay(ctx, pointintime.Config{Since: from, At: at})
		if err != nil {
			return err
		}
		defer got.Close()
		if got.Reached.Before(at) {
			a.w.journal.Probe(probeCutRetreated)
		}
		report, err := backup.Verify(got)
		if !a.w.committed.Abandoned {
			report.Problems = append(report.Problems, report.OneSided...)
		}
		if err != nil || len(report.Problems) > 0 {
			return fmt.Errorf("the cut at %v is inconsistent: %v, %w", at, report.Problems, err)
		}
		if err := a.inspect(got); err != nil {
			return fmt.Errorf("the cut at %v is inconsistent: %w", at, err)
		}
		for p := uint64(1); at.Equal(to) && p < uint64(len(want.Manifest().GetFiles())); p++ {
			if err := sameRows(got, want, p); err != nil {
				return fmt.Errorf("partition %d, complete up to %v before the backup: %w", p, at.Sub(got.Reached), err)
			}
		}
		return nil
	}
	between := func() time.Time { return from.Add(virtual.Between(a.random, 0, to.Sub(from))) }
	return errors.Join(check(to), check(between()), check(between()))
}

func sameRows(got, want backup.Source, partition uint64) error {
	var all [2]map[string][]byte
	var counters [2]*messages.AppliedRow
	for i, source := range []backup.Source{got, want} {
		all[i] = map[string][]byte{}
		err := source.Chunks(partition, func(c *messages.BackupChunk) error {
			for _, row := range c.GetRows() {
				all[i][string(row.GetKey())] = row.GetValue()
			}
			last := c.GetApplied()
			counters[i] = &messages.AppliedRow{
				Time: last.GetTime(), Turns: last.GetTurns(), LastWork: last.GetLastWork(), LastSends: last.GetLastSends(),
				Kinds: last.GetKinds(), Events: last.GetEvents(), EventsCutIndex: last.GetEventsCutIndex(), Erasures: last.GetErasures(),
			}
			return nil
		})
		if err != nil {
			return err
		}
	}
	for _, key := range slices.Concat(slices.Sorted(maps.Keys(all[0])), slices.Sorted(maps.Keys(all[1]))) {
		replayed, inReplay := all[0][key]
		if stored, inBackup := all[1][key]; inReplay != inBackup || !bytes.Equal(replayed, stored) {
			return fmt.Errorf("the row %q is %.200q (%t) in the replay and %.200q (%t) in the backup",
				key, replayed, inReplay, stored, inBackup)
		}
	}
	if !proto.Equal(counters[0], counters[1]) {
		return fmt.Errorf("the replay has the counters %v, and the backup %v", counters[0], counters[1])
	}
	return nil
}

func TestArchiveThroughOutage(t *testing.T) {
	testkit.Slow(t)
	cfg, body := stageArchiveOutage(1)
	if r := Test(t, testFlags.Apply(cfg), body); r.Probes[probeRolledForward] == 0 {
		t.Error("no backup was rolled forward")
	}
}

func TestArchive(t *testing.T) {
	testkit.Slow(t)
	probes := map[string]int{}
	list := seeds(t, 4)
	for _, seed := range list {
		t.Run(fmt.Sprintf("seed=%d", seed), func(t *testing.T) {
			cfg, body := archived(seed)
			addUp(probes, Test(t, cfg, body).Probes)
		})
	}
	t.Logf("%d comparisons, %d runs with a gap, %d cuts that retreated",
		probes[probeRolledForward], probes[probeArchiveGap], probes[probeCutRetreated])
	if len(probes) > 0 && probes[probeRolledForward] == 0 {
		t.Error("no backup was rolled forward")
	}
}
