package cmd_test

import (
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
	behavior := actors.Define("cell", actors.On(cellDo, obeyOrders), actors.On(cellNoticed, noticed))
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
	c.do("boss", "note bad;unsubscribe first;subscribe second;watch worker")
	c.expect(cellRepairs["undo"]+since+" --dry-run --quiet", 0, "^warning: these turns made 3 changes to subscriptions and watches")
	c.expect(cellRepairs["restore"]+since+" --quiet", 0, "^  it no longer has its subscription to news/first$",
		"^  it keeps its subscription to news/second.* its watch of cell/worker$", ": replaced 1, unchanged 1$",
		"^warning: the subscriptions or watches of 1 actor may not fit")

	file := filepath.Join(t.TempDir(), "cells.jsonl")
	c.expect("export cell "+file, 0, "not exported: 1 topic subscription, 1 watched actor")
	c.do("boss", "delete")
	c.expect("import "+file, 0, "1 created", "start without timers, subscriptions")
}
