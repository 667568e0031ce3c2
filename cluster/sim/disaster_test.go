package sim

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/node"
	"github.com/ringmaster/ringmaster/cluster/sim/internal/faults"
	"github.com/ringmaster/ringmaster/cluster/sim/internal/virtual"
	"github.com/ringmaster/ringmaster/internal/dev/testkit"
	"github.com/ringmaster/ringmaster/internal/turnview"
	"github.com/ringmaster/ringmaster/messages"
)

// A disaster loses committed entries, so the usual checks, which compare everything with one log, end there. The run
// continues with new work under random faults. Its checks use only what clients, endpoints, disks and the archive have.

const (
	newWorkRunsOnce   = "new work completes once after a history went back"
	recoveryKeepsData = "a recovery uses every remaining replica"
	splitsAreListed   = "a recovery lists the transactions that it splits"
	taskIDsAreUnique  = "no two tasks have the same ID"
	probeSplitListed  = "a recovery listed a split transaction"
	probeOrderLost    = "a disaster lost acknowledged work"
	probeEndedEarly   = "a disaster left no replica of a partition"
)

// disasterType is one way in which a history goes back.
type disasterType struct {
	name   string
	nodes  int
	strike func(*disaster)
}

var (
	// With four nodes, some groups keep their majority, and remember what the others lose.
	someGroupsRecovered = disasterType{"recover-some", 4, (*disaster).loseMajority}
	allDisksGoBack      = disasterType{"all-disks", 3, (*disaster).restoreAllDisks}
	skewedDisksGoBack   = disasterType{"skewed-disks", 3, (*disaster).restoreSkewedDisks}

	disasterTypes = []disasterType{
		someGroupsRecovered,
		{"recover-all", 3, (*disaster).loseMajority},
		allDisksGoBack,
		{"majority-unnoticed", 3, (*disaster).restoreMajorityAlone},
		{"majority-noticed", 3, (*disaster).restoreMajorityBesideWitness},
		skewedDisksGoBack,
		{"skewed-disks-of-five", 5, (*disaster).restoreSkewedDisks},
	}
)

// disaster is the state of one run.
type disaster struct {
	w      *World
	random *rand.Rand
	client *Client
	book   *orderBook
	chains *chainKeeper
	// machines are the indexes of the first machines, in random order.
	machines []int
	// Clients place orders while open is set. calling counts their open calls.
	open    bool
	calling int
	// skewed is set if the disks went back to different moments. Groups then lose entries without a recovery, and all nodes
	// of one may set their data aside, which sets partitionLost.
	skewed, partitionLost bool
	// split is what the recovery has listed.
	split turnview.SplitReport
	// tasks maps the IDs of tasks to their orders.
	tasks map[string]string
}

func (dt disasterType) stage(seed uint64) (Config, func(w *World)) {
	var d *disaster
	task := func(ctx context.Context, m orderText) (orderText, error) { return m, d.runTask(ctx, m.GetValue()) }
	cfg := Config{
		Seed: seed, Nodes: dt.nodes, Partitions: 6, SeparateLogs: seed%2 == 0, Behaviors: depots(task), Duration: 15 * time.Second,
	}
	if seed%3 == 0 {
		cfg.Limits.LogBytes, cfg.Limits.LogBytesMax, cfg.Limits.BusyFlushTicks = 2000, 2000, 20
	}
	return cfg, func(w *World) {
		if w.cfg.Nodes != dt.nodes {
			return // a failure can't shrink to fewer nodes
		}
		d = &disaster{
			w: w, random: virtual.Stream(seed, "disaster"), client: w.Client(), book: newOrderBook(&w.cfg), tasks: map[string]string{},
		}
		d.machines = d.random.Perm(dt.nodes)
		d.client.Typical()
		d.run(dt.strike)
	}
}

func (d *disaster) run(strike func(*disaster)) {
	w := d.w
	d.require(guaranteeAnswers, d.book.placeAll(d.client))
	followers := followDepots(w, d.client, d.book)
	d.chains = keepChains(w)
	defer d.chains.removeFiles()
	d.eventually(archiveContinues, d.chains.checkRunning)
	d.open = true
	for range w.cfg.Clients {
		w.Go(d.placeOrders) // their sessions outlive the disaster
	}
	d.pause()
	strike(d)
	if d.partitionLost {
		// The later checks need every partition. The operator would now restore the archive into a new cluster.
		w.journal.Probe(probeEndedEarly)
		d.require(oldHistoryKept, d.chains.checkAbandoned())
		return
	}
	w.settler.awaitPlacement()
	old := len(d.book.placed)
	if len(w.journal.Violations) > 0 {
		return
	}
	checkMirror := func() error { return followers.checkMirror(d.client) }
	if d.random.IntN(2) == 0 { // otherwise new changes race with the mirror's discovery
		d.eventually(mirrorFollows, checkMirror)
	}

	d.require(guaranteeAnswers, d.book.placeAll(d.client))
	d.workUnderFaults()
	d.eventually(newWorkRunsOnce, func() error { return d.book.checkOnce(d.client, d.book.placed[old:]) })
	w.Sleep(catchUpTime) // for duplicates, and for orders whose outcome is unknown
	d.eventually(newWorkRunsOnce, func() error { return d.book.checkOnce(d.client, d.book.placed[old:]) })
	d.checkLosses(d.book.placed[:old])
	d.eventually(mirrorFollows, checkMirror)
	d.eventually(newEventsArrive, func() error { return followers.checkEvents(d.book.placed[old:]) })

	w.settler.awaitPlacement()
	d.eventually(archiveContinues, d.chains.checkRunning)
	d.require(oldHistoryKept, d.chains.checkAbandoned())
	d.chains.checkNewHistory(d.client)
	w.final.checkService()
	w.fleet.FreezeClocks()
	w.final.awaitCatchUp()
	w.fleet.Ring.CompareDisks(w.journal)
}

func (d *disaster) placeOrders(c *Client) {
	c.Patience(2 * time.Second)
	for ; c.Running(); c.Sleep(virtual.Between(c.rng, 10*time.Millisecond, 400*time.Millisecond)) {
		if d.open {
			d.calling++
			d.book.placeAny(c)
			d.calling--
		}
	}
}

// stopOrders waits for the open calls. A retry across the disaster would rightly run again.
func (d *disaster) stopOrders() {
	for d.open = false; d.calling > 0; {
		d.w.Sleep(100 * time.Millisecond)
	}
}

// runTask is a service that takes the IDs of tasks as idempotency keys.
func (d *disaster) runTask(ctx context.Context, order string) error {
	id := actors.RunningTask(ctx).ID
	if earlier, known := d.tasks[id]; known && earlier != order {
		d.w.journal.Violate(taskIDsAreUnique, "the tasks of %q and %q have the ID %s", earlier, order, id)
	}
	d.tasks[id] = order
	return Sleep(ctx, 200*time.Millisecond)
}

// pause lets the clients work, for less time than it takes to declare a node dead.
func (d *disaster) pause() { d.w.Sleep(virtual.Between(d.random, 3*time.Second, 6*time.Second)) }

func (d *disaster) workUnderFaults() {
	w := d.w
	w.faults = faults.New(faults.Config{
		Seed: w.cfg.Seed, Swarm: true, Only: w.cfg.Faults.Only, Behaviors: w.cfg.Behaviors, TurnTimes: w.nodes.TurnTimes,
		Every: map[string]time.Duration{"clock": 0, "strobe": 0}, // see archived
	}, w.fleet)
	w.faults.Begin()
	d.open = true
	w.Sleep(w.cfg.Duration)
	w.faults.Stop()
	d.stopOrders()
}

// loseMajority destroys two machines while a third one is down, and recovers as soon as that one starts.
func (d *disaster) loseMajority() {
	w, lagging := d.w, d.machines[0]
	w.Crash(lagging)
	d.pause()
	d.require(oldHistoryKept, d.chains.noteRecoveryPoint())
	w.Destroy(d.machines[1])
	w.Destroy(d.machines[2])
	d.abandonHistory()
	w.Start(lagging)
	d.recoverGroups()
	w.AddNode()
	w.AddNode()
}

func (d *disaster) restoreAllDisks() {
	d.w.nodes.Archive = d.restoreDisks(d.machines, 0)
	d.abandonHistory()
	for _, i := range d.machines {
		d.w.Start(i)
	}
}

// restoreSkewedDisks returns to snapshots of running machines, which a cloud takes at slightly different moments.
// Nodes may or may not notice that, so a recovery may be necessary.
func (d *disaster) restoreSkewedDisks() {
	d.w.nodes.Archive = d.restoreDisks(d.machines, 300*time.Millisecond)
	d.abandonHistory()
	for _, i := range d.machines {
		d.w.fleet.Hosts[i].Skewed = true
		d.w.Start(i)
		d.w.Sleep(virtual.Between(d.random, 0, time.Second))
	}
	d.w.Sleep(10 * time.Second)
	d.skewed = true
	d.recoverGroups()
}

// restoreMajorityAlone loses the only node that knows better.
func (d *disaster) restoreMajorityAlone() {
	d.w.nodes.Archive = d.restoreDisks(d.machines[1:], 0)
	d.w.Destroy(d.machines[0])
	d.abandonHistory()
	d.w.Start(d.machines[1])
	d.w.Start(d.machines[2])
	d.w.AddNode()
}

// restoreMajorityBesideWitness makes two nodes set their data aside, so the cluster needs a recovery from the third.
func (d *disaster) restoreMajorityBesideWitness() {
	d.restoreDisks(d.machines[1:], 0)
	d.abandonHistory()
	d.w.Start(d.machines[1])
	d.w.Start(d.machines[2])
	d.recoverGroups()
}

// restoreDisks takes snapshots of some disks, each up to skew after the last, and returns to them a while later. It
// returns the archive's progress in the snapshots, which real nodes keep in the system partition.
func (d *disaster) restoreDisks(machines []int, skew time.Duration) *messages.ArchiveProgress {
	progress := proto.CloneOf(d.w.nodes.Archive)
	snapshots := map[int]*DiskCopy{}
	for _, i := range machines {
		snapshots[i] = d.w.CopyDisk(i)
		if skew > 0 {
			d.w.Sleep(virtual.Between(d.random, 0, skew))
		}
	}
	d.pause()
	d.require(oldHistoryKept, d.chains.noteRecoveryPoint())
	for _, i := range machines {
		d.w.RestoreDisk(i, snapshots[i])
	}
	return progress
}

func (d *disaster) abandonHistory() {
	d.stopOrders()
	d.w.Sleep(5 * time.Second) // until no call is on its way
	d.w.committed.Abandoned = true
	d.w.fleet.Ring.AbandonHistory()
	d.followTable(nil)
}

// followTable keeps passing the nodes' newest table to the audit, which no longer sees the log.
func (d *disaster) followTable(newest *messages.Table) {
	for _, h := range d.w.fleet.Hosts {
		if !h.Running() {
			continue
		}
		if table := h.Program.(*node.Node).Table(); table.GetEpoch() > newest.GetEpoch() {
			newest = table
			d.w.fleet.Ring.Follow(table)
		}
	}
	d.w.scheduler.After(10*time.Millisecond, func() { d.followTable(newest) })
}

func (d *disaster) recoverGroups() {
	plan, err := recoverCluster(d.w, d.skewed)
	if d.skewed && errors.Is(err, errSystemPartitionLost) {
		d.partitionLost = true
		return
	}
	if err != nil {
		d.w.Fail("recover: %v", err)
		return
	}
	for _, p := range plan.Partitions {
		d.partitionLost = d.partitionLost || p.Best() == nil
		if p.Best() == nil && !d.skewed {
			d.w.journal.Violate(recoveryKeepsData, "the plan has no replica of partition %d", p.Partition)
		}
	}
	if plan.Split != nil {
		d.split = *plan.Split
	}
}

// checkLosses compares the transactions that the recovery has listed with the marks of the earlier orders.
func (d *disaster) checkLosses(old []order) {
	if slices.ContainsFunc(old, func(o order) bool { return o.err == nil && d.book.marksOf(o)[0] == 0 }) {
		d.w.journal.Probe(probeOrderLost)
	}
	if d.skewed {
		return
	}
	lost, uncertain := map[string]int{}, map[string]int{}
	for _, t := range d.split.Transactions {
		d.w.journal.Probe(probeSplitListed)
		for _, actor := range t.Lost {
			lost[actor]++
		}
		for _, actor := range t.Uncertain {
			uncertain[actor]++
		}
	}
	actual := d.book.lostParts(old)
	for _, key := range d.book.depots {
		actor := "depot/" + key
		if actual[actor] < lost[actor] || (actual[actor] > lost[actor]+uncertain[actor] && len(d.split.Incomplete) == 0) {
			d.w.journal.Violate(splitsAreListed, "%s has lost its part of %d transactions; the plan lists %d as lost, and %d as uncertain",
				actor, actual[actor], lost[actor], uncertain[actor])
		}
	}
}

func (d *disaster) require(guarantee string, err error) {
	if err != nil {
		d.w.journal.Violate(guarantee, "%v", err)
	}
}

// eventually repeats a check until it passes, or until a healed cluster must have finished its work.
func (d *disaster) eventually(guarantee string, check func() error) {
	err := check()
	for until := d.w.Now() + pendingTime; err != nil && d.w.Now() < until; err = check() {
		d.w.Sleep(2 * time.Second)
	}
	d.require(guarantee, err)
}

// Half of the runs with skewed disks may end early, and earlyEndsSlack more for chance.
const earlyEndsSlack = 4

// runInFull runs a seed, and adds its probes to a sum. Another seed replaces one that ends early, so the later checks always run.
func (dt disasterType) runInFull(t *testing.T, seed uint64, probes map[string]int, earlyEndsMax int) {
	for ; ; seed += 1 << 32 {
		cfg, body := dt.stage(seed)
		result := Test(t, cfg, body)
		addUp(probes, result.Probes)
		if result.Probes[probeEndedEarly] == 0 || testFlags.Seed != 0 {
			return
		}
		if probes[probeEndedEarly] > earlyEndsMax {
			t.Fatalf("%d runs have lost a partition and ended early, want at most %d", probes[probeEndedEarly], earlyEndsMax)
		}
	}
}

func TestDisasters(t *testing.T) {
	testkit.Slow(t)
	for _, dt := range disasterTypes {
		t.Run(dt.name, func(t *testing.T) {
			probes, ran := map[string]int{}, 0
			for _, seed := range seeds(t, 4) {
				t.Run(fmt.Sprintf("seed=%d", seed), func(t *testing.T) {
					ran++ // a resumed run skips seeds
					dt.runInFull(t, seed, probes, earlyEndsSlack+ran)
				})
			}
			t.Logf("%d runs lost acknowledged work; %d split transactions were listed", probes[probeOrderLost], probes[probeSplitListed])
			t.Logf("%d further runs ended early", probes[probeEndedEarly])
			if dt.name == someGroupsRecovered.name && ran >= 4 && probes[probeSplitListed] == 0 {
				t.Error("no recovery split a transaction")
			}
		})
	}
}
