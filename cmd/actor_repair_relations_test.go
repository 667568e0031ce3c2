package cmd_test

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster"
	"github.com/ringmaster/ringmaster/internal/dev/testkit"
)

type cellText = *wrapperspb.StringValue

var (
	cellDo      = actors.NewCommand[cellText, cellText]("cell", "Do")
	cellGood    = actors.NewCommand[cellText, cellText]("cell", "Good")
	cellNoticed = actors.NewInternalCommand[*actors.Notice, cellText]("cell", "Noticed")
	cellNews    = actors.NewTopic[cellText]("news")
)

// obeyOrders runs orders such as "note a;watch b", and returns all notes.
func obeyOrders(tx *actors.Tx[cellText], orders cellText) (cellText, error) {
	for order := range strings.SplitSeq(orders.GetValue(), ";") {
		switch verb, arg, _ := strings.Cut(order, " "); verb {
		case "note":
			tx.State.Value += arg + ";"
		case "subscribe":
			cellNews.For(arg).Subscribe(tx, cellDo)
		case "unsubscribe":
			cellNews.For(arg).Unsubscribe(tx)
		case "publish":
			cellNews.For(arg).Publish(tx, wrapperspb.String("note "+arg))
		case "watch":
			tx.Watch(actors.ActorID{Kind: "cell", Key: arg}, cellNoticed)
		case "atomic":
			cellDo.Send(tx, arg, wrapperspb.String("note atomic"), actors.Atomic())
		case "timer":
			cellDo.Schedule(tx, nil, actors.In(time.Hour))
		case "delete":
			tx.Delete()
		}
	}
	return tx.State, nil
}

// cellCluster has actors that obey orders, and note their notices.
type cellCluster struct{ coinGame }

func openCells(t *testing.T) *cellCluster {
	noticed := func(tx *actors.Tx[cellText], n *actors.Notice) (cellText, error) {
		tx.State.Value += tx.From().Key + " " + n.GetCause() + ";"
		return nil, nil
	}
	behavior := actors.Define("cell", actors.On(cellDo, obeyOrders), actors.On(cellGood, obeyOrders), actors.On(cellNoticed, noticed))
	c := &cellCluster{}
	c.invoiceShop = openShop(t, 1, cluster.Config{Partitions: 2, SeparateLogs: true, Behaviors: []*actors.Behavior{behavior}})
	return c
}

func (c *cellCluster) do(key, orders string) string {
	c.t.Helper()
	notes, err := cellDo.Call(c.t.Context(), c.local.Nodes()[0].Client(), key, wrapperspb.String(orders))
	if err != nil {
		c.t.Fatal(err)
	}
	return notes.GetValue()
}

func (c *cellCluster) awaitNotes(key, want string) {
	c.t.Helper()
	c.await("the notes "+want+" of "+key, func() bool { return len(c.do(key, "")) >= len(want) })
	if got := c.do(key, ""); got != want {
		c.t.Fatalf("%s has the notes %q, want %q", key, got, want)
	}
}

// cellRepairs lack the time to which they go back.
var cellRepairs = map[string]string{
	"restore": "actor restore cell --yes --at ",
	"undo":    "actor undo cell --yes --method Do --until now --since ",
}

// eachCellRepair runs a test with each repair, for a turn that is alone and for one in a transaction.
func eachCellRepair(t *testing.T, test func(c *cellCluster, repair, atomic string)) {
	for name, repair := range cellRepairs {
		for _, atomic := range []string{"", ";atomic partner"} {
			t.Run(name+atomic, func(t *testing.T) {
				t.Parallel()
				c := openCells(t)
				c.do("partner", "note good")
				test(c, repair, atomic)
			})
		}
	}
}

func TestReplacedActorIsNeverDeleted(t *testing.T) {
	testkit.Slow(t)
	t.Parallel()
	eachCellRepair(t, func(c *cellCluster, repair, atomic string) {
		c.do("machine", "note good")
		c.do("boss", "note good")
		repair += c.archive()
		for range 2 {
			c.do("machine", "delete"+atomic)
			c.do("machine", "note bad;subscribe jobs;timer"+atomic)
		}
		c.do("boss", "watch machine")
		c.expect(repair+" --dry-run", 0, "^would replace cell/machine")
		if atomic != "" {
			c.runUntil(repair, "undid transaction", func(interrupt func()) { interrupt() })
		}
		if out := c.expect(repair, 0, "^replaced cell/machine"); strings.Contains(out, " Subscribe]") {
			c.t.Errorf("the repair claims to undo a subscription:\n%s", out)
		}
		c.expect("actor inspect cell/machine", 0, "TIMER")
		c.do("planner", "publish jobs")
		c.awaitNotes("machine", "good;jobs;")
		c.awaitNotes("partner", "good;")
		c.expect("actor erase cell/machine --yes --no-wait", 0)
		c.awaitNotes("boss", "good;machine erased;")
	})
}

func TestDeletedActorGetsItsRelationsBack(t *testing.T) {
	testkit.Slow(t)
	t.Parallel()
	eachCellRepair(t, func(c *cellCluster, repair, atomic string) {
		c.do("worker", "note good")
		c.do("boss", "note good;subscribe old;subscribe jobs;watch worker")
		c.do("boss", "unsubscribe old")
		repair += c.archive()
		c.do("boss", "delete"+atomic)
		c.do("worker", "delete")
		const back = "^  it gets back its subscription to news/jobs.* its watch of cell/worker$"
		c.expect(repair+" --dry-run", 0, back)
		if atomic != "" {
			c.runUntil(repair, "undid transaction", func(interrupt func()) { interrupt() })
		}
		c.expect(repair, 0, "it gets back .*its watch of cell/worker$")
		c.do("planner", "publish old;publish jobs")
		c.awaitNotes("boss", "good;jobs;")
		c.await("the watch", func() bool { return strings.Contains(c.expect("export cell", 0), "1 watcher") })
		c.do("worker", "delete")
		c.awaitNotes("boss", "good;jobs;worker deleted;")
	})
}

func TestRepairsNameTheRelationsThatTheyLeave(t *testing.T) {
	testkit.Slow(t)
	t.Parallel()
	c := openCells(t)
	c.do("worker", "note good")
	c.do("boss", "note good;subscribe first")
	since := c.archive()
	c.do("boss", "note bad;unsubscribe first;subscribe second;watch worker;publish third")
	c.expect(cellRepairs["undo"]+since+" --dry-run --quiet", 0, "^warning: these turns made 3 changes to subscriptions and watches",
		"^  cell/boss unsubscribed from news/first$", "by these turns: the subscribers of news$")
	c.expect(cellRepairs["restore"]+since+" --quiet", 0, "^  it no longer has its subscription to news/first$",
		"^  it keeps its subscription to news/second.* its watch of cell/worker$", ": replaced 1, unchanged 1$",
		"^warning: the subscriptions or watches of 1 actor may not fit")

	file := filepath.Join(t.TempDir(), "cells.jsonl")
	c.expect("export cell "+file, 0, "not exported: 1 topic subscription, 1 watched actor")
	c.do("boss", "delete")
	c.expect("import "+file, 0, "1 created", "start without timers, subscriptions")
}

func (c *cellCluster) awaitWatcher(key string) {
	c.t.Helper()
	c.await("a watcher of "+key, func() bool { return strings.Contains(c.expect("actor inspect cell/"+key, 0), "WATCHED BY") })
}

func TestRepairsDeleteWatchedActorsLast(t *testing.T) {
	testkit.Slow(t)
	t.Parallel()
	eachCellRepair(t, func(c *cellCluster, repair, atomic string) {
		c.do("top", "note good")
		repair = strings.Replace(repair, "--at", "--delete-new --at", 1) + c.archive()
		c.do("middle", "note bad"+atomic)
		c.do("bottom", "note bad"+atomic)
		c.do("middle", "watch bottom")
		c.do("top", "note bad;watch middle")
		c.awaitWatcher("middle")
		c.awaitWatcher("bottom")
		want := []string{
			`(?s)replaced? cell/top.*deleted? cell/middle.*watchers get Gone.*deleted? cell/bottom`,
			"^warning: this deletes 2 watched actors",
		}
		c.expect(repair+" --dry-run", 0, want...)
		if atomic != "" {
			c.runUntil(repair, "undid transaction", func(interrupt func()) { interrupt() })
		}
		c.expect(repair, 0, want...)
		c.awaitNotes("top", "good;middle deleted;")
		if out := c.expect("export cell", 0); strings.Contains(out, `"middle"`) || strings.Contains(out, `"bottom"`) {
			c.t.Errorf("a new actor remains:\n%s", out)
		}
	})
}

func TestUndoKeepsLaterRelations(t *testing.T) {
	testkit.Slow(t)
	t.Parallel()
	c := openCells(t)
	c.do("old", "note good")
	undo := cellRepairs["undo"] + c.archive()
	c.do("joint", "note bad;atomic partner")
	for key, orders := range map[string][]string{
		"old": {"subscribe jobs"}, "reader": {"subscribe jobs"}, "joint": {"subscribe jobs"}, "boss": {"watch old"},
		"left": {"subscribe jobs", "unsubscribe jobs"},
	} {
		c.do(key, "note bad")
		for _, order := range orders {
			if _, err := cellGood.Call(t.Context(), c.local.Nodes()[0].Client(), key, wrapperspb.String(order)); err != nil {
				t.Fatal(err)
			}
		}
	}
	c.expect(undo, 1, "^replaced cell/old", "^deleted cell/left", "^skipped cell/reader: changed again by Good",
		"^skipped cell/boss: changed again by Good", "^skipped transaction .*cell/joint changed again by Good")
	c.expect(undo+" --overwrite", 0, "^deleted cell/reader", "^deleted cell/boss", "^deleted cell/joint")
}

func TestResumedRepairStartsTheRemainingWatches(t *testing.T) {
	testkit.Slow(t)
	t.Parallel()
	for name, repair := range cellRepairs {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c := openCells(t)
			c.do("worker", "note good")
			c.do("boss", "note good;subscribe jobs;watch worker")
			keys := []string{"boss", "worker"}
			for i := range 130 { // more than a repair has in flight
				keys = append(keys, fmt.Sprint("filler", i))
				c.do(keys[len(keys)-1], "note good")
			}
			command := repair + c.archive()
			for _, key := range keys {
				c.do(key, "delete")
			}
			command = strings.Replace(command, "now", time.Now().UTC().Format(time.RFC3339Nano), 1)
			_, out := c.runUntil(command, "created cell/boss", func(interrupt func()) { interrupt() })
			created := fmt.Sprintf(": created %d\n", strings.Count(c.expect("export cell", 0), `"key"`))
			for _, want := range []string{created, "cell/boss still lacks its watch of cell/worker: the repair is incomplete"} {
				if !strings.Contains(out, want) {
					t.Errorf("want %q in:\n%s", want, out)
				}
			}
			c.do("boss", "subscribe other;unsubscribe jobs")
			c.expect(command, 0, "it gets back its watch of cell/worker$", "it no longer has its subscription to news/jobs$")
			c.awaitWatcher("worker")
		})
	}
}

func TestRestoresDoNotMergeRelations(t *testing.T) {
	testkit.Slow(t)
	t.Parallel()
	c := openCells(t)
	c.do("reader", "note one;subscribe first")
	c.do("boss", "note good;watch reader")
	c.awaitWatcher("reader")
	first := c.archive()
	c.do("reader", "note two;unsubscribe first;subscribe second")
	second := time.Now().UTC().Format(time.RFC3339Nano)
	const restore = "actor restore cell/reader --yes --at "
	if out := c.expect(restore+first+" --dry-run", 0); strings.Contains(out, "watcher") {
		t.Errorf("the watcher stays, but the restore reports it:\n%s", out)
	}
	c.do("reader", "delete")
	c.expect(restore+second, 0, "it gets back its subscription to news/second$", "gets no watchers or members")
	c.expect(restore+first, 0, "it no longer has its subscription to news/first$", "it keeps its subscription to news/second$")
}

func TestRestoreReportsARenamedCommand(t *testing.T) {
	testkit.Slow(t)
	t.Parallel()
	c := openCells(t)
	c.do("reader", "note good;subscribe jobs")
	file := filepath.Join(t.TempDir(), "cells.tar")
	c.expect("backup create "+file, 0)
	behavior := actors.Define("cell", actors.On(cellGood, obeyOrders))
	renamed := openShop(t, 1, cluster.Config{Partitions: 2, Behaviors: []*actors.Behavior{behavior}})
	const problem = "cannot restore its subscription to news/jobs: .*has no handler for cell.Do"
	renamed.expect("actor restore cell --dry-run --from "+file, 0, problem)
	renamed.expect("actor restore cell --yes --from "+file, 1, problem, "1 of the subscriptions and watches could not be restored")
}
