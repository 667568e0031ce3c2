package sim

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/actors/ringowner"
	"github.com/ringmaster/ringmaster/cluster/internal/verify/committed"
	"github.com/ringmaster/ringmaster/cluster/sim/internal/virtual"
	"github.com/ringmaster/ringmaster/cluster/sim/testdata/trialpb"
	"github.com/ringmaster/ringmaster/examples/bank"
	"github.com/ringmaster/ringmaster/internal/decisions"
	"github.com/ringmaster/ringmaster/internal/dev/testkit"
	"github.com/ringmaster/ringmaster/internal/repartition"
	"github.com/ringmaster/ringmaster/messages"
)

// dealPeriod is the time between two bursts of deals. Stalls expire after the same time, so during a burst.
const dealPeriod = time.Second

// marketConfig is a short run of deals, with all kinds of faults.
func marketConfig(seed uint64) Config {
	cfg := trial{behaviors: func() []*actors.Behavior { return market(2) }}.config(seed)
	cfg.Duration = 6 * time.Second
	cfg.Partitions = []int{2, 3, 6}[seed%3]
	cfg.Nodes = 3
	cfg.Engine = nil
	cfg.liveClients = 0
	cfg.SeparateLogs, cfg.brief = seed%5 < 2, true
	if cfg.Limits.QueuedRequests > 0 {
		cfg.Limits.QueuedRequests = max(cfg.Limits.QueuedRequests, len(purseKeys)+1) // or no read of all purses fits
	}
	return cfg
}

// startDeals starts the clients of the market.
func startDeals(w *World) {
	w.Finally("the purses can be read", moneyAddsUp)
	for range 4 {
		w.Go(inBursts(dealPeriod, makeDeal))
	}
	for range 2 {
		w.Go(inBursts(dealPeriod, readPurses))
	}
}

// untilBurst returns the time until a moment in one of the next bursts.
func untilBurst(w *World, r *rand.Rand, bursts int) time.Duration {
	return time.Duration(1+r.IntN(bursts))*dealPeriod - w.Now()%dealPeriod + virtual.Between(r, 0, 50*time.Millisecond)
}

// interruptDeals restarts and pauses nodes during bursts, because random faults rarely hit a transaction.
func (w *World) interruptDeals(c *Client) {
	for c.Sleep(untilBurst(w, c.rng, 3)); !w.faults.Over(); c.Sleep(untilBurst(w, c.rng, 3)) {
		node := c.rng.IntN(w.Nodes())
		switch h := w.fleet.Hosts[node]; {
		case !h.Running() || h.Paused:
		case c.rng.IntN(3) == 0:
			w.Pause(node)
			c.Sleep(virtual.Between(c.rng, 50*time.Millisecond, 2*time.Second))
			w.Resume(node)
		default:
			w.Crash(node)
			w.Start(node)
		}
	}
}

// stageTransactions is the market under all faults. The seed adds splits and moves, two releases, or readers of
// events and changes.
func stageTransactions(seed uint64) (Config, func(w *World)) {
	cfg := marketConfig(seed)
	if seed%4 == 1 {
		cfg.SeparateLogs = false
		cfg.Partitions = 6
		cfg.Moves = true
		cfg.Expect = 2
		soon := 300 * time.Millisecond
		cfg.OwnerLimits = ringowner.Limits{SplitBytes: 500, SplitAfter: soon, JoinStable: soon, LoadInterval: time.Second}
	}
	if seed%8 == 3 {
		cfg.liveClients = 1
	}
	return cfg, func(w *World) {
		startDeals(w)
		w.Go(w.interruptDeals)
		if seed%16 == 7 {
			w.Subscribe("readers", "purse")
			w.Mirror("copies", "purse")
		}
		if seed%4 == 2 || seed%8 == 5 {
			mixReleases(w)
		}
		w.Sleep(max(0, w.cfg.Duration-w.Now()))
	}
}

// stageShortEntries closes each entry as early as possible, in groups of several partitions.
func stageShortEntries(seed uint64) (Config, func(w *World)) {
	cfg, body := stageTransactions(seed)
	cfg.SeparateLogs, cfg.Partitions, cfg.Limits.EntryBytes = false, 6, 1
	return cfg, body
}

// mixReleases restarts nodes with either release during bursts, and in the end with the newer one.
func mixReleases(w *World) {
	w.deploy(market(1))
	for r := virtual.Stream(w.cfg.Seed, "releases"); w.Now() < w.cfg.Duration; {
		w.Sleep(untilBurst(w, r, 2))
		w.deploy(market(1 + r.Uint64N(2)))
		if node := r.IntN(w.Nodes()); w.Running(node) {
			w.Crash(node)
			w.Start(node)
		}
	}
	w.faults.Stop()
	w.deploy(market(2))
	for node := range w.Nodes() {
		w.Crash(node)
		w.Start(node)
	}
}

// stageArchivedDeals takes backups during bursts, and checks them and the cuts of the archive. keep gets the backups.
func stageArchivedDeals(seed uint64, keep func(Backup)) (Config, func(w *World)) {
	return stageArchivedMarket(seed, startDeals, keep)
}

func stageArchivedMarket(seed uint64, startClients func(*World), keep func(Backup)) (Config, func(w *World)) {
	cfg := marketConfig(seed)
	// The backups need a time that separates the entries before them from those after them.
	cfg.Duration, cfg.Faults.Every = 8*time.Second, map[string]time.Duration{"clock": 0, "strobe": 0}
	return cfg, func(w *World) {
		a := startArchive(w)
		a.stagger, a.inspect, a.keep = 10*time.Millisecond, checkTotal, keep
		startClients(w)
		for c := w.Client(); w.Now() < w.cfg.Duration || w.nodes.Archive == nil; a.takeBackup(c) {
			w.Sleep(untilBurst(w, a.random, 1))
		}
	}
}

// eachRow visits the rows of a backup's actors.
func eachRow(b Backup, visit func(*rows.Parsed)) error {
	for p := range uint64(b.Manifest().GetTable().GetPartitionCount()) {
		err := b.Chunks(p+1, func(chunk *messages.BackupChunk) error {
			for _, row := range chunk.GetRows() {
				parsed, err := rows.Parse(row)
				if err != nil {
					return err
				}
				visit(parsed)
			}
			return nil
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// checkTotal checks that a backup has each transaction wholly or not at all.
func checkTotal(b Backup) error {
	var decided decisions.Set
	states := map[actors.ActorID][]byte{}
	err := eachRow(b, func(row *rows.Parsed) {
		decided.Add(row)
		if actor, ok := row.Value.(*messages.ActorRow); ok {
			states[actors.ActorID{Kind: row.Kind, Key: row.Key}] = actor.GetState()
		}
	})
	if err != nil {
		return err
	}
	for _, t := range decided.CommittedTurns() {
		if t.GetState() != nil {
			states[actors.ActorID{Kind: t.GetKind(), Key: t.GetKey()}] = t.GetState().GetWhole()
		}
	}
	var total int64
	for _, key := range purseKeys {
		state := &trialpb.Purse{}
		if err := proto.Unmarshal(states[actors.ActorID{Kind: "purse", Key: key}], state); err != nil {
			return err
		}
		total += state.GetBalance()
	}
	if total != 0 {
		return fmt.Errorf("the purses have a total of %d", total)
	}
	return nil
}

// mostLocked keeps the backup with the most prepared turns.
type mostLocked struct {
	Backup
	locks int
}

func (m *mostLocked) keep(b Backup) {
	locks := 0
	_ = eachRow(b, func(row *rows.Parsed) { // checkTotal reports errors
		if _, ok := row.Value.(*messages.PreparedTurn); ok {
			locks++
		}
	})
	if locks > m.locks {
		m.Backup, m.locks = b, locks
	}
}

// stageRestoredDeals continues the market from a backup.
func stageRestoredDeals(seed uint64, b Backup) (Config, func(w *World)) {
	cfg := marketConfig(seed)
	cfg.Seed, cfg.Backup, cfg.Duration = ^seed, b, 2*time.Second // the same seed would repeat the request IDs of the backup
	return cfg, func(w *World) {
		startDeals(w)
		w.Sleep(w.cfg.Duration)
	}
}

// stagePausedDeals is stageArchivedDeals without faults.
func stagePausedDeals(seed uint64) (Config, func(w *World)) {
	return withoutFaults(stageArchivedDeals(seed, func(Backup) {}))
}

func withoutFaults(cfg Config, body func(w *World)) (Config, func(w *World)) {
	cfg.Faults = Faults{}
	return cfg, body
}

// stageRestoredLocks restores a backup with prepared turns, if the seed has one.
func stageRestoredLocks(seed uint64) (Config, func(w *World)) {
	var saved mostLocked
	Run(withoutFaults(stageArchivedDeals(seed, saved.keep)))
	return stageRestoredDeals(seed, saved.Backup)
}

// The timer or the task of a restored prepared turn ran in the cluster of the backup.
func TestRestoredTransactionsOfTimersAndTasks(t *testing.T) {
	testkit.Slow(t)
	restored := map[string]bool{}
	for _, seed := range seeds(t, 24) {
		var backups []Backup
		keep := func(b Backup) {
			if causes := preparedCauses(b); len(causes) > 0 {
				maps.Copy(restored, causes)
				backups = append(backups, b)
			}
		}
		if r := Run(withoutFaults(stageArchivedMarket(seed, startDeferredDeals, keep))); !r.OK() {
			t.Fatal(r)
		}
		for _, b := range backups {
			if r := Run(stageRestoredDeals(seed, b)); !r.OK() {
				t.Errorf("after the restore of a backup of seed %d: %s", seed, r)
			}
		}
	}
	// A single seed may lack one of the causes.
	if testFlags.Seed == 0 && (!restored["timer"] || !restored["task"]) {
		t.Errorf("backups had prepared turns only of %v", restored)
	}
}

// startDeferredDeals starts clients that leave all transactions to timers and tasks.
func startDeferredDeals(w *World) {
	for _, effect := range []string{"timed", "filed", "filed"} {
		w.Go(inBursts(dealPeriod, func(c *Client) {
			m := randomDeal(c.rng, 1, []string{""})
			m.Effect = effect
			m.Later = dealFrom(c.rng, m.GetKey())
			_, _ = dealers[m.GetKind()].deal.Call(c.Context(), c, m.GetKey(), m)
		}))
	}
}

// preparedCauses returns a set with "timer" and "task", if a backup has prepared turns with those causes.
func preparedCauses(b Backup) map[string]bool {
	set := map[string]bool{}
	_ = eachRow(b, func(row *rows.Parsed) { // checkTotal reports errors
		prepared, _ := row.Value.(*messages.PreparedTurn)
		switch cause := prepared.GetTurn().GetCause(); {
		case cause.GetFired() != nil:
			set["timer"] = true
		case cause.GetWork() != nil:
			set["task"] = true
		}
	})
	return set
}

// repartitioned returns a backup as it is restored into another number of partitions.
func repartitioned(t *testing.T, b Backup, partitions uint32) Backup {
	survey := repartition.NewSurvey(b)
	if err := eachRow(survey, func(*rows.Parsed) {}); err != nil {
		t.Fatal(err)
	}
	converted := memoryBackup{proto.CloneOf(b.Manifest()), map[uint64][]*messages.BackupChunk{}}
	converted.manifest.Table = &messages.Table{PartitionCount: partitions}
	plan, err := survey.Plan(partitions)
	for part := 1; err == nil && part <= plan.Parts(); part++ {
		err = plan.Convert(uint64(part), func(c *messages.BackupChunk) error {
			converted.chunks[c.GetPartition()] = append(converted.chunks[c.GetPartition()], proto.CloneOf(c))
			return nil
		})
	}
	if err != nil {
		t.Fatal(err)
	}
	return converted
}

// One seed in eight takes backups, and restores the one with the most prepared turns. Half of those restore it into
// more partitions.
func TestTransactions(t *testing.T) {
	testkit.Slow(t)
	probes := map[string]int{}
	for _, seed := range seeds(t, 32) {
		t.Run(fmt.Sprintf("seed=%d", seed), func(t *testing.T) {
			var saved mostLocked
			cfg, body := stageTransactions(seed)
			if seed%8 == 0 {
				cfg, body = stageArchivedDeals(seed, saved.keep)
			}
			addUp(probes, Test(t, cfg, body).Probes)
			if saved.Backup != nil && !t.Failed() {
				if seed%16 == 0 {
					saved.Backup = repartitioned(t, saved.Backup, 4)
				}
				r := Run(stageRestoredDeals(seed, saved.Backup)) // Test would apply -sim.seed
				if !r.OK() {
					t.Errorf("after the restore: %s", r)
				}
				addUp(probes, r.Probes)
				probes["a backup was restored"]++
			}
		})
	}
	for _, name := range slices.Sorted(maps.Keys(probes)) {
		t.Logf("%8d %s", probes[name], name)
	}
	if len(probes) > 0 && probes[committed.ProbeCommitted] == 0 {
		t.Error("no transaction was committed")
	}
}

// stageContention has constant conflicts in a healthy cluster, where no caller may notice them.
func stageContention(seed uint64) (Config, func(w *World)) {
	return contention(seed, 300*time.Millisecond)
}

// stageLongContention lets a call meet many deadlocks. Each lasts only until the next tick checks the queues.
func stageLongContention(seed uint64) (Config, func(w *World)) {
	return contention(seed, 3*time.Second)
}

func contention(seed uint64, length time.Duration) (Config, func(w *World)) {
	return Config{Seed: seed, Behaviors: market(1), Partitions: 3, brief: true}, func(w *World) {
		w.Sleep(3 * time.Second)
		until := w.Now() + length
		repeat := func(step func(c *Client) error) {
			w.Go(func(c *Client) {
				c.Typical()
				for began := w.Now(); began < until; began = w.Now() {
					if err := step(c); (err != nil && actors.RejectionOf(err) == nil) || w.Now()-began > time.Second {
						w.Fail("a call in a healthy cluster took %v: %v", w.Now()-began, err)
					}
				}
			})
		}
		for range 8 {
			repeat(func(c *Client) error {
				m := randomDeal(c.rng, 2+c.rng.IntN(3), harmlessEffects)
				_, err := dealers[m.GetKind()].deal.Call(c.Context(), c, m.GetKey(), m)
				return err
			})
		}
		repeat(moneyAddsUp)
		repeat(moneyAddsUp)
		w.Sleep(length + 1700*time.Millisecond)
	}
}

// payment is a transaction of two purses.
func payment(c *Client, from, to string) {
	m := &trialpb.Deal{Amount: -1, Number: c.rng.Uint64(), Parts: []deal{{Kind: "purse", Key: to, Amount: 1}}}
	_, _ = dealers["purse"].deal.Call(c.Context(), c, from, m) // the history records the outcome
}

// stageSlowDeals has slow disks and handlers, so that queries overtake a turn while the decision before it is not committed.
func stageSlowDeals(seed uint64) (Config, func(w *World)) {
	return Config{Seed: seed, Behaviors: market(1), Partitions: 2, SeparateLogs: true, brief: true}, func(w *World) {
		w.Sleep(3 * time.Second)
		w.SlowHandlers("purse", 150*time.Millisecond)
		for node := range w.Nodes() {
			w.Slow(node, 1, 100)
		}
		for range 2 {
			w.Go(func(c *Client) {
				for !w.faults.Over() {
					payment(c, "a", "b")
				}
			})
			w.Go(func(c *Client) {
				for ; !w.faults.Over(); c.Think() {
					_, _ = dealers["purse"].look.Call(c.Context(), c, "a", nil)
				}
			})
		}
		w.Sleep(5 * time.Second)
	}
}

// stageStrandedDeal ends a mastership while a turn is prepared, and lets no successor serve until the caller has given up.
func stageStrandedDeal(seed uint64) (Config, func(w *World)) {
	return Config{Seed: seed, Behaviors: market(1), Partitions: 3, SeparateLogs: true, brief: true}, func(w *World) {
		w.Sleep(3 * time.Second)
		w.SlowHandlers("purse", 200*time.Millisecond)
		w.Go(func(c *Client) {
			c.Only(w.MasterOf(ring.Partition("purse", "a", 3)))
			c.Patience(4 * time.Second)
			c.asks = false
			payment(c, "a", "b")
		})
		w.Sleep(230 * time.Millisecond)
		for node := range w.Nodes() {
			w.Isolate(node)
		}
		w.Sleep(7 * time.Second)
	}
}

// stageCrowd has callers whose transactions all need the same five purses. done counts those of three seconds, after a warm-up.
func stageCrowd(seed uint64, callers int, done *int) (Config, func(w *World)) {
	return Config{Seed: seed, Behaviors: market(1), Partitions: 3, SeparateLogs: true, brief: true}, func(w *World) {
		w.Sleep(3 * time.Second)
		from := w.Now() + time.Second
		until := from + 3*time.Second
		for range callers {
			w.Go(func(c *Client) {
				for c.Typical(); w.Now() < until; {
					var parts []deal
					for _, i := range c.rng.Perm(len(purseKeys)) {
						parts = append(parts, &trialpb.Deal{Kind: "purse", Key: purseKeys[i], Number: c.rng.Uint64()})
					}
					m := parts[0]
					m.Parts = parts[1:]
					_, err := dealers["purse"].deal.Call(c.Context(), c, m.GetKey(), m)
					if err == nil && w.Now() > from && w.Now() < until {
						*done++
					}
				}
			})
		}
		w.Sleep(6 * time.Second)
	}
}

func TestMoreCallersDoNoLessWork(t *testing.T) {
	testkit.Slow(t)
	var alone, together int
	cfg, body := stageCrowd(1, 1, &alone)
	Test(t, cfg, body)
	cfg, body = stageCrowd(1, 40, &together)
	if r := Test(t, cfg, body); r.Probes["a transaction waited at a gate"] == 0 || alone == 0 || together < alone*8/10 {
		t.Errorf("one caller committed %d transactions, and 40 callers %d; want that a gate keeps 80 %%", alone, together)
	}
}

func TestQueriesWaitForDecisions(t *testing.T) {
	testkit.Slow(t)
	for seed := range uint64(20) {
		if cfg, body := stageSlowDeals(seed + 1); Test(t, cfg, body).Probes["a query of a busy actor met a transaction"] > 0 {
			return
		}
	}
	t.Error("no query overtook a turn of a locked actor")
}

func TestConflictsAreInvisible(t *testing.T) {
	for _, seed := range seeds(t, 4) {
		cfg, body := stageContention(seed)
		if r := Test(t, cfg, body); r.Probes["a transaction started again after a conflict"] == 0 || r.Probes[probeReadTogether] == 0 {
			t.Errorf("seed %d had no conflict, or no read of one moment", seed)
		}
	}
}

// Generated requests name actors twice, which is the only finding, and reach every effect.
func TestGeneratedTransactions(t *testing.T) {
	testkit.Slow(t)
	pay := actors.NewCommand[*trialpb.PushRequest, purse]("payer", "Pay")
	payer := actors.Define("payer", actors.On(pay, func(tx purseTx, m *trialpb.PushRequest) (purse, error) {
		if len(m.GetVia()) >= actors.TransactionActorsMax {
			return nil, actors.Reject("too_many", "a transaction can't have so many actors")
		}
		tx.State.Deals++
		for _, key := range m.GetVia() {
			if actors.ValidateKey(key) != nil {
				return nil, actors.Reject("bad_key", "%q is no key", key)
			}
			pay.Send(tx, key, &trialpb.PushRequest{}, actors.Atomic())
		}
		return tx.State, nil
	}))
	for _, seed := range seeds(t, 4) {
		behaviors := []*actors.Behavior{payer, bank.Behavior()}
		r := Run(Config{Seed: seed, Behaviors: behaviors, Duration: 10 * time.Second, Clients: 4, brief: true}, nil)
		// The payer lets a request name an actor twice. Nothing else may be wrong.
		if len(r.violated) != 1 || r.violated[0] != "turns have valid effects" || r.Coverage.Method("payer.Pay").Failed == 0 {
			t.Errorf("%v\n%v", r, r.Coverage)
		}
		if r.Probes[committed.ProbeCommitted] == 0 || r.Refused == 0 || len(r.Coverage.Missing())+len(r.Coverage.WarningDetails) > 0 {
			t.Errorf("seed %d: %d transactions, %d refusals, findings %q; want some, some and none",
				seed, r.Probes[committed.ProbeCommitted], r.Refused, r.Coverage.Findings())
		}
	}
}
