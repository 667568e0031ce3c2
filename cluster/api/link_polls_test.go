package api_test

import (
	"testing"

	"github.com/ringmaster/ringmaster/cluster/api"
	"github.com/ringmaster/ringmaster/internal/sched"
	"github.com/ringmaster/ringmaster/messages"
)

func TestLinksShareTheBudgetOfWatches(t *testing.T) {
	const size = 256 << 10
	n := start(t, func(c *api.Config) { c.Limits.WatchBytes = size })
	limits := make(chan uint32, 1)
	answers := make(chan func(), 1)
	n.engine.setHold(func(c *messages.Call, done func(*messages.Reply)) bool {
		if c.GetQuestion() == nil {
			return false
		}
		limits <- c.GetQuestion().GetWatch().GetMaxBytes()
		answers <- func() { done(answerOf(&messages.EventList{})) }
		return true
	})
	read := func(l *testLink, want uint32) (answer func()) {
		t.Helper()
		l.send(&messages.Call{Id: 1, Partition: 1, Question: &messages.Question{
			Question: &messages.Question_Watch{Watch: &messages.WatchEvents{Kind: "counter", MaxBytes: size}},
		}})
		if got := <-limits; got != want {
			t.Errorf("the partition may send %d bytes, want %d", got, want)
		}
		return <-answers
	}
	first := n.link()
	second := n.link()
	answer := read(first, size)
	read(second, sched.SmallReadBytes)()
	answer()
	first.receive(1)
	// The node has finished writing the events once it has answered a later call.
	first.send(&messages.Call{Id: 2, Kind: "counter", Key: "a", Method: "Get"})
	first.receive(1)
	read(second, size)()
}
