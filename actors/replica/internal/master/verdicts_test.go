package master

import (
	"errors"
	"slices"
	"strconv"
	"testing"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/examples/counter/counterpb"
	"github.com/ringmaster/ringmaster/internal/protocol"
)

var noticed = actors.NewInternalCommand[*actors.Notice, *counterpb.Count]("counter", "Noticed")

// watchOrReset deletes the actor "fails". Any other actor watches it.
func watchOrReset(tx counterTx, _ int64) {
	child := actors.ActorID{Kind: "counter", Key: "fails"}
	if tx.Actor() == child {
		tx.Delete()
	} else {
		tx.Watch(child, noticed)
	}
}

func TestSupervisorResetsItsChild(t *testing.T) {
	query := func(f *fixture) { f.call(getOf("fails")) }
	for name, c := range map[string]struct {
		upgrade func() error
		fail    func(*fixture)
	}{
		"panicking upgrade": {func() error { panic("broken") }, func(f *fixture) { f.call(command("fails", "Add", 1, 0)) }},
		"failing upgrade":   {func() error { return errors.New("broken") }, query},
		"atomic send":       {func() error { return nil }, func(f *fixture) { f.call(moveOf("other", "fails", 0)) }},
	} {
		for _, options := range [][]actors.SendOption{nil, {actors.Atomic()}} {
			var got []string
			supervise := actors.On(noticed, func(tx counterTx, n *actors.Notice) (*counterpb.Count, error) {
				got = append(got, n.GetChange().String())
				if n.GetChange() == actors.Failing {
					runJob.Send(tx, "fails", nil, options...)
				}
				return nil, nil
			})
			f := newJobFixture(t, watchOrReset, supervise)
			f.call(command("fails", "Add", 13, 0))
			upgrade := actors.Upgrade(2, func(*counterpb.Counter) error { return c.upgrade() })
			f.deployJob(watchOrReset, supervise, actors.Version(2), upgrade)
			f.failOver()
			f.call(command("parent", "Job", 0, 0))
			f.deliverAll()
			for range protocol.FailingAfter {
				c.fail(f)
			}
			f.deliverFor(2 * verdictTicks)
			if want := []string{actors.Failing.String(), actors.Gone.String()}; !slices.Equal(got, want) {
				t.Errorf("%s, %d options: got %v, want %v", name, len(options), got, want)
			}
			f.wantValues(t, map[string]int64{"fails": 0})
		}
	}
}

func TestRefusedWatchIsCounted(t *testing.T) {
	f := newJobFixture(t, watchOrReset, actors.On(noticed, func(counterTx, *actors.Notice) (*counterpb.Count, error) { return nil, nil }))
	f.call(command("fails", "Add", 1, 0))
	for i := range actors.WatchersMax + 1 {
		f.call(command(strconv.Itoa(i), "Job", 0, 0))
		f.deliverAll()
	}
	if got := f.incidents(protocol.WatchRefused); got != 1 {
		t.Errorf("got %d refused watches, want 1", got)
	}
}
