package sim

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/emptypb"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/cluster/sim/internal/virtual"
	"github.com/ringmaster/ringmaster/cluster/sim/testdata/trialpb"
	"github.com/ringmaster/ringmaster/internal/dev/testkit"
	"github.com/ringmaster/ringmaster/messages"
)

var (
	mailerSend  = actors.NewCommand[*trialpb.PushRequest, *emptypb.Empty]("mailer", "Send")
	mailerErase = actors.NewCommand[*emptypb.Empty, *emptypb.Empty]("mailer", "Erase")
	inboxTake   = actors.NewCommand[*wrapperspb.StringValue, *emptypb.Empty]("inbox", "Take")
	inboxBreak  = actors.NewCommand[*wrapperspb.BoolValue, *emptypb.Empty]("inbox", "Break")
	inboxBroken = actors.NewBucket[*wrapperspb.BoolValue]("broken")
)

const (
	// A run makes about backlogSends sends in backlogRounds rounds, each under another master.
	backlogSends, backlogRounds = 1440, 4
	// largeBacklog is ten times what an outbox with low limits keeps in memory, has in flight, or reads at a time.
	largeBacklog = 240
	// backlogFaultTime limits the random faults. The rounds then finish without them, so every seed gets its backlog.
	backlogFaultTime = 10 * time.Second
	// erasedPrefix starts the keys of the mailers that are erased.
	erasedPrefix = "erased"
)

// mailing returns mailers, which send to inboxes, and inboxes, which count those sends or fail.
func mailing() []*actors.Behavior {
	send := func(tx countTx, m *trialpb.PushRequest) (*emptypb.Empty, error) {
		for i := range int(m.GetCount()) {
			tx.State.Value++
			text := fmt.Sprint(tx.State.GetValue())
			if strings.HasPrefix(tx.Actor().Key, erasedPrefix) {
				text += diarySecret
			}
			if tx.State.GetValue()%16 == 3 {
				text += strings.Repeat(".", 400) // an outbox leaves such a payload in its row
			}
			inboxTake.Send(tx, m.GetVia()[i%len(m.GetVia())], wrapperspb.String(text))
		}
		return nil, nil
	}
	erase := func(tx countTx, _ *emptypb.Empty) (*emptypb.Empty, error) {
		tx.Erase()
		return nil, nil
	}
	take := func(tx countTx, _ *wrapperspb.StringValue) (*emptypb.Empty, error) {
		if broken, _ := inboxBroken.Get(tx, "now"); broken.GetValue() {
			return nil, errors.New("the inbox is broken")
		}
		tx.State.Value++
		return nil, nil
	}
	setBroken := func(tx countTx, m *wrapperspb.BoolValue) (*emptypb.Empty, error) {
		inboxBroken.Put(tx, "now", m)
		return nil, nil
	}
	return []*actors.Behavior{
		actors.Define("mailer", actors.On(mailerSend, send), actors.On(mailerErase, erase)),
		actors.Define("inbox", actors.On(inboxTake, take), actors.On(inboxBreak, setBroken)),
	}
}

// backlogConfig has all kinds of faults, and low limits for the outbox. One seed in five leaves it ample memory.
func backlogConfig(seed uint64) Config {
	cfg := trial{behaviors: mailing}.config(seed)
	cfg.Nodes, cfg.Partitions = 3, 6
	cfg.Duration, cfg.Engine = backlogFaultTime, nil
	cfg.liveClients, cfg.brief = 0, true
	cfg.Unjudged = []string{"mailer", "inbox"} // the search is too slow for so many turns; the log's checks remain
	r := virtual.Stream(seed, "backlog limits")
	l := &cfg.Limits
	cfg.SeparateLogs = r.IntN(4) == 0
	l.SendBytes = 1 + r.IntN(18<<10)
	l.SendWindow = 2 + r.IntN(23)
	l.ScanRows = 4 + r.IntN(21)
	if r.IntN(5) == 0 {
		l.SendBytes = 0
		l.SendWindow *= r.IntN(2)
	}
	l.SendsWaiting = 4 * backlogSends // or the backlog would stop its own growth
	l.SendFailures = 1000             // or the operator would discard sends
	return cfg
}

// backlogRun builds a backlog of sends behind broken inboxes, and lets it drain.
type backlogRun struct {
	w      *World
	random *rand.Rand
	client *Client
	// Half of the mailers are in partition 1. The inboxes with even indexes are broken for a while.
	mailers, inboxes []string
	// archivist is nil if the run takes no backups.
	archivist *archivist
}

// newBacklogRun draws few or many senders and receivers, in few or all partitions.
func newBacklogRun(w *World, seed uint64) *backlogRun {
	b := &backlogRun{w: w, random: virtual.Stream(seed, "backlog"), client: w.Client()}
	b.client.Typical()
	original := backlogConfig(seed) // a restore may change the number of partitions, but not the keys
	oneOf := func(choices ...int) int { return choices[b.random.IntN(len(choices))] }
	spread := oneOf(1, 2, 6)
	for i := range oneOf(2, 4, 12, 60) {
		prefix, partition := "mailer", 1
		if i%2 == 1 {
			partition += b.random.IntN(spread)
		}
		if i%3 == 1 {
			prefix = erasedPrefix
		}
		b.mailers = append(b.mailers, original.keyIn(fmt.Sprint(prefix, i, "-"), "mailer", uint64(partition)))
	}
	spread = oneOf(1, 2, 6)
	first := b.random.IntN(6)
	for i := range oneOf(2, 4, 20) {
		b.inboxes = append(b.inboxes, original.keyIn(fmt.Sprint("inbox", i, "-"), "inbox", uint64(1+(first+b.random.IntN(spread))%6)))
	}
	return b
}

// stageBacklogs interrupts a large backlog while it grows and while it drains. The seed adds splits and moves, or backups, which
// keep gets.
func stageBacklogs(seed uint64, keep func(Backup)) (Config, func(w *World)) {
	cfg := backlogConfig(seed)
	grows, backsUp := seed%3 == 1, seed%4 == 2
	if grows {
		cfg.SeparateLogs, cfg.Moves = false, seed%9 == 4
		cfg.OwnerLimits.SplitAfter, cfg.OwnerLimits.JoinStable = 300*time.Millisecond, 300*time.Millisecond
	}
	if backsUp { // see withArchive
		cfg.Faults.Every = map[string]time.Duration{"clock": 0, "strobe": 0}
	}
	return cfg, func(w *World) {
		b := newBacklogRun(w, seed)
		w.scheduler.After(backlogFaultTime, w.faults.Stop)
		if backsUp {
			b.archivist = startArchive(w)
			b.archivist.keep = keep
		}
		b.setBroken(true)
		for round := range backlogRounds - 1 {
			b.sendRound()
			b.eraseSome()
			b.failOver()
			if grows && round == 1 {
				b.addNode()
			}
		}
		b.backUp()
		b.setBroken(false)
		b.failOver() // the next master tries at once what has failed
		b.sendRound()
		b.eraseSome()
		b.failOver()
		b.eraseAll()
		w.AtEnd(b.check)
	}
}

// stageRestoredBacklog drains the backlog in a backup of stageBacklogs.
func stageRestoredBacklog(seed uint64, backup Backup) (Config, func(w *World)) {
	cfg := backlogConfig(seed)
	cfg.Seed, cfg.Backup = ^seed, backup // the same seed would repeat the request IDs of the backup
	return cfg, func(w *World) {
		b := newBacklogRun(w, seed)
		w.scheduler.After(backlogFaultTime, w.faults.Stop)
		b.setBroken(false)
		b.failOver()
	}
}

// each makes a call for each key, from several clients. It repeats a call until it succeeds, so one may take effect twice.
func (b *backlogRun) each(keys []string, call func(c *Client, key string) error) {
	busy := 0
	for part := range slices.Chunk(keys, max(1, len(keys)/4)) {
		busy++
		b.w.Go(func(c *Client) {
			c.Typical()
			for _, key := range part {
				for call(c, key) != nil {
					c.Sleep(100 * time.Millisecond)
				}
			}
			busy--
		})
	}
	for busy > 0 {
		b.w.Sleep(5 * time.Millisecond)
	}
}

func (b *backlogRun) setBroken(broken bool) {
	var keys []string
	for i := 0; i < len(b.inboxes); i += 2 {
		keys = append(keys, b.inboxes[i])
	}
	b.each(keys, func(c *Client, key string) error {
		_, err := inboxBreak.Call(c.Context(), c, key, wrapperspb.Bool(broken))
		return err
	})
}

// sendRound lets each mailer send to a few inboxes in turn, of which the first is a broken one.
func (b *backlogRun) sendRound() {
	b.each(b.mailers, func(c *Client, key string) error {
		m := &trialpb.PushRequest{Count: uint32(backlogSends / backlogRounds / len(b.mailers))}
		first := 2 * c.rng.IntN(len(b.inboxes)/2)
		for i := range 1 + c.rng.IntN(4) {
			m.Via = append(m.Via, b.inboxes[(first+i)%len(b.inboxes)])
		}
		_, err := mailerSend.Call(c.Context(), c, key, m)
		return err
	})
}

func (b *backlogRun) eraseSome() { b.erase(func() bool { return b.random.IntN(3) == 0 }) }

func (b *backlogRun) eraseAll() { b.erase(func() bool { return true }) }

// erase erases mailers, whose sends must still arrive. The next round creates new actors with the same keys.
func (b *backlogRun) erase(chosen func() bool) {
	keys := slices.DeleteFunc(slices.Clone(b.mailers), func(key string) bool { return !strings.HasPrefix(key, erasedPrefix) || !chosen() })
	b.each(keys, func(c *Client, key string) error {
		_, err := mailerErase.Call(c.Context(), c, key, &emptypb.Empty{})
		return err
	})
}

// failOver restarts the master of partition 1, before or after it has written its rows, and waits for the next one.
func (b *backlogRun) failOver() {
	b.w.Sleep(virtual.Between(b.random, 0, time.Millisecond<<b.random.IntN(11)))
	node := b.awaitMaster()
	b.w.Crash(node)
	b.w.Start(node)
	b.awaitMaster()
}

func (b *backlogRun) awaitMaster() (node int) {
	for b.w.MasterOf(1) < 0 {
		b.w.Sleep(5 * time.Millisecond)
	}
	return b.w.MasterOf(1)
}

// addNode makes groups split and replicas move. It returns when a move has begun, so the next failover may interrupt that.
func (b *backlogRun) addNode() {
	w := b.w
	node := w.AddNode()
	moves := func(a *messages.Assignment) bool {
		return slices.ContainsFunc(a.GetReplicas(), func(r *messages.ReplicaAddress) bool { return r.GetNodeId() == w.NodeID(node) })
	}
	for until := w.Now() + backlogFaultTime; w.Now() < until; w.Sleep(20 * time.Millisecond) {
		if slices.ContainsFunc(w.Table().GetAssignments()[1:], moves) {
			w.journal.Probe(probeBacklogMoved)
			break
		}
	}
	if !ring.SharesLogs(w.Table()) {
		w.journal.Probe(probeBacklogSplit)
	}
}

// backUp takes a backup, if the run has an archive. At the end, the archivist replays the drain over it.
func (b *backlogRun) backUp() {
	for a := b.archivist; a != nil && len(a.backups) == 0; b.w.Sleep(100 * time.Millisecond) {
		a.takeBackup(b.client)
	}
}

// sendsIn counts the waiting sends of a backup.
func sendsIn(b Backup) (n int) {
	_ = eachRow(b, func(row *rows.Parsed) { // the restore reports errors
		if _, ok := row.Value.(*messages.Send); ok {
			n++
		}
	})
	return n
}

// Of the seeds, a third split and move groups, and a quarter take backups. Half of those also restore one.
func TestLargeBacklogs(t *testing.T) {
	testkit.Slow(t)
	probes, ran := map[string]int{}, 0
	for _, seed := range seeds(t, 16) {
		t.Run(fmt.Sprintf("seed=%d", seed), func(t *testing.T) {
			ran++ // a resumed run skips seeds
			var saved Backup
			cfg, body := stageBacklogs(seed, func(b Backup) {
				if sendsIn(b) >= largeBacklog {
					saved = b
				}
			})
			addUp(probes, Test(t, cfg, body).Probes)
			if saved == nil || t.Failed() {
				return
			}
			probes[probeBacklogSaved]++
			if seed%8 != 2 {
				return
			}
			if seed%16 == 10 {
				saved = repartitioned(t, saved, 4)
			}
			if r := Run(stageRestoredBacklog(seed, saved)); !r.OK() { // Test would apply -sim.seed
				t.Errorf("after the restore: %s", r)
			}
		})
	}
	for _, name := range backlogProbes {
		t.Logf("%8d %s", probes[name], name)
		if ran >= 16 && probes[name] == 0 {
			t.Errorf("no seed reached the state %q", name)
		}
	}
}
