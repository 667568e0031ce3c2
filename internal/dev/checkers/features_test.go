package checkers

import (
	"context"
	"strconv"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/workflow"
)

// features is a correct program in which each feature meets the others.
func features() []*actors.Behavior {
	return []*actors.Behavior{hub(), spoke(), listener(), lounge(), errand()}
}

var (
	spokeStore = internal("spoke", "Store")
	spokePass  = internal("spoke", "Pass")
	spokeRead  = actors.NewQuery[number, number]("spoke", "Read")
	news       = actors.NewTopic[number]("news")
)

// choose turns a request into a number below n.
func choose(m number, n uint64) int { return int(uint64(m.GetValue()) % n) }

func keyOf(m number) string { return strconv.Itoa(choose(m, 4)) }

func store(tx turn, m number) { tx.State.Value = int64(1 + choose(m, 100)) }

func echo(_ context.Context, m number) (number, error) { return m, nil }

// hub starts transactions of 3 to 16 actors, forwards, asks and publishes, all within Around.
func hub() *actors.Behavior {
	return actors.Define("hub",
		actors.Around(func(c *actors.Call[number], next actors.Next) (proto.Message, error) {
			if c.Caller().EndUser && len(c.Actor().Key)%2 == 0 {
				return nil, actors.Reject("not_yours", "this is not your hub")
			}
			return next()
		}),
		on(public("hub", "Spread"), func(tx turn, m number) {
			store(tx, m)
			for i := range 2 + choose(m, actors.TransactionActorsMax-2) {
				spokeStore.Send(tx, strconv.Itoa(i), m, actors.Atomic())
			}
		}),
		actors.On(public("hub", "Forward"), func(tx turn, m number) (number, error) { return spokePass.Forward(tx, keyOf(m), m) }),
		on(public("hub", "Ask"), func(tx turn, m number) { store(tx, spokeRead.Ask(tx, keyOf(m), m).Get()) }),
		on(public("hub", "Publish"), func(tx turn, m number) { news.For(keyOf(m)).Publish(tx, m) }),
	)
}

// spoke has an index, a bucket, events, an expiry and an erasure.
func spoke() *actors.Behavior {
	recent := actors.NewBucket[number]("recent")
	return actors.Define("spoke", actors.Index("value"), actors.ExpireAfter(30*time.Minute),
		actors.On(spokeStore, func(tx turn, m number) (number, error) {
			if choose(m, 7) == 3 && tx.Actor().Key == "2" {
				return nil, actors.Reject("unlucky", "try another number")
			}
			store(tx, m)
			recent.Put(tx, keyOf(m), m)
			tx.Emit(m)
			return tx.State, nil
		}),
		actors.On(spokePass, func(tx turn, m number) (number, error) { return spokeStore.Forward(tx, "next to "+keyOf(m), m) }),
		on(public("spoke", "Erase"), func(tx turn, _ number) { tx.Erase() }),
		actors.Read(spokeRead, func(v actors.View[number], m number) (number, error) {
			entry, _ := recent.Get(v, keyOf(m))
			return entry, nil
		}),
	)
}

// listener subscribes, watches, sets timers and starts tasks.
func listener() *actors.Behavior {
	take := internal("listener", "Take")
	notice := actors.NewInternalCommand[*actors.Notice, number]("listener", "Notice")
	fetch := actors.NewTask[number, number]("listener", "Fetch")
	return actors.Define("listener", on(take, store), actors.Do(fetch, echo),
		actors.Schedule(take, "declared", wrapperspb.Int64(1), actors.Cron("0 * * * *", "UTC")),
		actors.On(notice, func(turn, *actors.Notice) (number, error) { return nil, nil }),
		on(public("listener", "Subscribe"), func(tx turn, m number) { news.For(keyOf(m)).Subscribe(tx, take) }),
		on(public("listener", "Unsubscribe"), func(tx turn, m number) { news.For(keyOf(m)).Unsubscribe(tx) }),
		on(public("listener", "Watch"), func(tx turn, m number) { tx.Watch(actors.ActorID{Kind: "spoke", Key: keyOf(m)}, notice) }),
		on(public("listener", "Remind"), func(tx turn, m number) {
			take.Schedule(tx, m, actors.In(time.Duration(choose(m, 600))*time.Second), actors.Named("once"))
			take.Schedule(tx, m, actors.Cron("*/5 * * * *", "Europe/Berlin"), actors.Named("often"))
		}),
		on(public("listener", "Start"), func(tx turn, m number) { fetch.Go(tx, m, take, actors.IfFailed(take, m)) }),
		on(public("listener", "Delete"), func(tx turn, _ number) { tx.Delete() }),
	)
}

// lounge has members and a broadcast.
func lounge() *actors.Behavior {
	join := actors.NewCommand[number, *actors.Rights]("lounge", "Join")
	leave := actors.NewInternalCommand[*actors.Departure, number]("lounge", "Leave")
	said := actors.NewBroadcast[number]("lounge", "Said")
	return actors.Define("lounge", actors.Presence(join, leave, time.Second), said,
		actors.On(join, func(turn, number) (*actors.Rights, error) { return &actors.Rights{}, nil }),
		actors.On(leave, func(turn, *actors.Departure) (number, error) { return nil, nil }),
		on(public("lounge", "Say"), func(tx turn, m number) { said.Send(tx, m) }),
	)
}

// errand is a workflow with a task, its compensation, and a call that may be rejected.
func errand() *actors.Behavior {
	buy := actors.NewTask[number, number]("errand", "Buy")
	giveBack := actors.NewTask[number, number]("errand", "GiveBack")
	return workflow.Define(workflow.New[number, number]("errand"), func(r *workflow.Run, m number) (number, error) {
		if _, err := workflow.Task(r, "buy", buy, m, workflow.UndoTask(giveBack, m)).Get(); err != nil {
			return nil, err
		}
		return workflow.Call(r, "store", spokeStore, "2", m).Get()
	}, actors.Do(buy, echo), actors.Do(giveBack, echo))
}
