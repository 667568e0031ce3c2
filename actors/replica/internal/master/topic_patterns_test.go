package master

import (
	"math/rand/v2"
	"testing"

	"github.com/ringmaster/ringmaster/examples/counter/counterpb"
	"github.com/ringmaster/ringmaster/messages"
)

// This test runs the forms that docs/concepts/topics.md recommends, with sends and asks in any order.

// deliverAny delivers a random one of the sends and asks in the network. Its reply takes its time too.
func (f *fixture) deliverAny(r *rand.Rand, replies *[]func()) {
	if len(*replies) > 0 && r.IntN(2) == 0 {
		(*replies)[0]()
		*replies = (*replies)[1:]
	}
	if len(f.inNetwork) > 0 {
		i := r.IntN(len(f.inNetwork))
		f.inNetwork[0], f.inNetwork[i] = f.inNetwork[i], f.inNetwork[0]
		done := f.inNetwork[0].Done
		f.inNetwork[0].Done = func(reply *messages.Reply) { *replies = append(*replies, func() { done(reply) }) }
		f.deliverNext()
	}
	f.ticks(1)
}

// Positive requests are the versions of changes.
const (
	jobFollow = -1 - iota
	jobLoad
	jobChange
	jobClose
	jobClosed
)

func TestFollowerGetsAllBetweenItsSnapshotAndTheLastMessage(t *testing.T) {
	const changes = 5
	job := func(tx counterTx, n int64) {
		switch {
		case n == jobChange:
			tx.State.Value++
			news.Publish(tx, &counterpb.AddRequest{Delta: tx.State.Value})
		case n == jobClose:
			news.Publish(tx, &counterpb.AddRequest{Delta: tx.State.Value + 1})
			news.Publish(tx, &counterpb.AddRequest{Delta: jobClosed})
			tx.Delete()
		case n == jobFollow:
			news.Subscribe(tx, runJob)
			runJob.Send(tx, tx.Actor().Key, &counterpb.AddRequest{Delta: jobLoad})
		case n == jobClosed:
			news.Unsubscribe(tx)
			tx.State.Value = -tx.State.Value
		case n == jobLoad, n > tx.State.Value+1:
			tx.State.Value = max(tx.State.Value, get.Ask(tx, "source", nil).Get().GetValue())
		case n == tx.State.Value+1:
			tx.State.Value++
		}
	}
	for seed := range uint64(40) {
		f := newJobFixture(t, job)
		r := rand.New(rand.NewPCG(seed, 0))
		var replies []func()
		run := func(key string, n int64, steps int) {
			f.call(command(key, "Job", n, 0))
			for range steps {
				f.deliverAny(r, &replies)
			}
		}
		followsAt := r.IntN(changes)
		for i := range changes {
			if i == followsAt {
				run("copy", jobFollow, r.IntN(3))
			}
			run("source", jobChange, r.IntN(5))
		}
		for range 150 {
			f.deliverAny(r, &replies)
		}
		f.wantValues(t, map[string]int64{"copy": changes})
		run("source", jobClose, 100)
		f.wantValues(t, map[string]int64{"copy": -(changes + 1)})
	}
}
