package sim

import (
	"context"
	"fmt"
	"time"

	"google.golang.org/protobuf/types/known/emptypb"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/sim/internal/virtual"
)

type stamp = *wrapperspb.Int64Value

// A board has the highest stamp that was posted in its state, and pinned ones only in a bucket. Relay
// pins later, through another board, and sometimes has a task wait for that.
var (
	boardPost   = actors.NewCommand[stamp, stamp]("board", "Post")
	boardPin    = actors.NewCommand[stamp, stamp]("board", "Pin")
	boardRelay  = actors.NewCommand[stamp, stamp]("board", "Relay")
	boardEcho   = actors.NewInternalCommand[stamp, stamp]("board", "Echo")
	boardNewest = actors.NewQuery[*emptypb.Empty, stamp]("board", "Newest")
	boardMinute = actors.NewQuery[*emptypb.Empty, stamp]("board", "Minute")
	boardAwait  = actors.NewTask[stamp, stamp]("board", "Await")
	pins        = actors.NewBucket[stamp]("pins")
)

func board() *actors.Behavior {
	return actors.Define("board",
		actors.On(boardPost, func(tx *actors.Tx[stamp], s stamp) (stamp, error) {
			tx.State.Value = max(tx.State.GetValue(), s.GetValue())
			return nil, nil
		}),
		actors.On(boardPin, func(tx *actors.Tx[stamp], s stamp) (stamp, error) {
			if old, _ := pins.Get(tx, "newest"); s.GetValue() > old.GetValue() {
				pins.Put(tx, "newest", s)
			}
			return nil, nil
		}),
		actors.On(boardRelay, func(tx *actors.Tx[stamp], s stamp) (stamp, error) {
			boardEcho.Send(tx, "echo of "+tx.Actor().Key, s, actors.ReplyTo(boardPin))
			if s.GetValue()%4 == 0 {
				boardAwait.Go(tx, s, boardPost)
			}
			return nil, nil
		}),
		actors.Do(boardAwait, func(ctx context.Context, s stamp) (stamp, error) {
			task := actors.RunningTask(ctx)
			return boardNewest.WaitUntil(ctx, task.Client, task.Actor.Key,
				nil, func(got stamp) bool { return got.GetValue() >= s.GetValue() })
		}),
		actors.On(boardEcho, func(_ *actors.Tx[stamp], s stamp) (stamp, error) { return s, nil }),
		actors.Read(boardNewest, func(v actors.View[stamp], _ *emptypb.Empty) (stamp, error) {
			pinned, _ := pins.Get(v, "newest")
			if newest := max(v.State.GetValue(), pinned.GetValue()); newest > 0 {
				return wrapperspb.Int64(newest), nil
			}
			return nil, actors.Reject("empty", "nothing was posted")
		}),
		actors.Read(boardMinute, func(v actors.View[stamp], _ *emptypb.Empty) (stamp, error) {
			return wrapperspb.Int64(v.Now().Unix() / 60), nil
		}),
	)
}

const probeWaitEnded = "a waiter saw the result of its command"

func liveTrial() trial {
	return trial{
		name: "live", behaviors: func() []*actors.Behavior { return []*actors.Behavior{board()} },
		clients: []func(c *Client){posting, waiting, posting},
		finally: finals{"changes reach live queries at once": changesArrive},
		states: []string{
			probePushed, probeUnchanged, probeWaitEnded, "a master redirected live queries", "an actor changed while its live query ran",
		},
	}
}

// stampOf returns a stamp that is higher than those of earlier moments.
func stampOf(c *Client) stamp { return wrapperspb.Int64(c.env.scheduler.Now() + 1) }

// posting changes few boards in bursts, so that turns and evaluations meet in one entry.
func posting(c *Client) {
	for c.Running() {
		key := c.Pick("board", 2).Key
		for range 1 + c.rng.IntN(8) {
			// The history has the outcomes.
			switch c.rng.IntN(8) {
			case 0, 1, 2:
				_, _ = boardPost.Call(c.Context(), c, key, stampOf(c))
			case 3, 4, 5:
				_, _ = boardPin.Call(c.Context(), c, key, stampOf(c))
			case 6:
				_, _ = boardNewest.Call(c.Context(), c, key, nil)
			default:
				_, _ = []actors.Query[*emptypb.Empty, stamp]{boardNewest, boardMinute}[c.rng.IntN(2)].Call(c.Context(), c, key, nil)
			}
		}
		c.Sleep(virtual.Between(c.rng, 0, 600*time.Millisecond))
	}
}

// waiting runs a command and waits for its result.
func waiting(c *Client) {
	for c.Running() {
		key := c.Pick("board", 2).Key
		s := stampOf(c)
		if _, err := boardRelay.Call(c.Context(), c, key, s); err == nil {
			newest := int64(0)
			_, err = boardNewest.WaitUntil(c.Context(), c, key, nil, func(got stamp) bool {
				if got.GetValue() <= newest {
					c.env.journal.Violate("a live query never goes back in time", "board/%s: %d after %d", key, got.GetValue(), newest)
				}
				newest = got.GetValue()
				return newest >= s.GetValue()
			})
			if err == nil {
				c.env.journal.Probe(probeWaitEnded)
			}
		}
		c.Think()
	}
}

// changesArrive checks on the healed cluster that a commit wakes a waiting live query. The end of its
// wait would be too late.
func changesArrive(w *World) func(c *Client) error {
	return func(c *Client) error {
		c.Typical()
		for i, write := range []actors.Command[stamp, stamp]{boardPost, boardPin, boardPin, boardPost} {
			key := fmt.Sprint("final", i/2)
			s := stampOf(c)
			var written time.Duration
			w.Go(func(writer *Client) {
				writer.Typical()
				writer.ofTask = true // it works after the other clients have finished
				writer.Sleep(time.Second)
				_, _ = write.Call(writer.Context(), writer, key, s)
				written = w.Now()
			})
			_, err := boardNewest.WaitUntil(c.Context(), c, key, nil, func(got stamp) bool { return got.GetValue() >= s.GetValue() })
			if err != nil {
				return err
			}
			if written > 0 && w.Now()-written > 3*time.Second {
				return fmt.Errorf("%s of board/%s reached its live query after %v", write.Name(), key, w.Now()-written)
			}
		}
		return nil
	}
}

// stageLiveFromThePast lets a live query with a new value ask a master that was paused and is
// disconnected.
func stageLiveFromThePast(seed uint64) (Config, func(w *World)) {
	return Config{Seed: seed, Behaviors: []*actors.Behavior{board()}}, func(w *World) {
		w.Sleep(5 * time.Second)
		c := w.Client()
		key := w.KeyIn("board", 1)
		c.Patience(3 * time.Second)
		for range 3 {
			_, _ = boardPost.Call(c.Context(), c, key, stampOf(c))
			old := w.fleet.MasterOf(1).Index
			w.Isolate(old)
			w.Pause(old)
			w.Sleep(3 * time.Second)
			c.Only((old + 1) % w.Nodes())
			_, _ = boardPost.Call(c.Context(), c, key, stampOf(c))
			_, _ = boardNewest.WaitUntil(c.Context(), c, key, nil, func(stamp) bool {
				w.Resume(old)
				c.Only(old)
				return false
			})
			w.Resume(old)
			w.Heal()
			c.Only(-1)
			w.Sleep(3 * time.Second)
		}
	}
}

// stageLiveBursts has live queries on one busy board, whose node lets few of them wait.
func stageLiveBursts(seed uint64) (Config, func(w *World)) {
	cfg := Config{Seed: seed, Behaviors: []*actors.Behavior{board()}, liveClients: 6}
	cfg.Limits.LivePolls, cfg.Limits.RoundsInFlight = 4, 1
	return cfg, func(w *World) {
		w.Sleep(5 * time.Second)
		for range 16 {
			w.Go(func(c *Client) {
				for until := w.Now() + time.Second; w.Now() < until; {
					_, _ = boardPost.Call(c.Context(), c, "busy", stampOf(c))
					_, _ = boardNewest.Call(c.Context(), c, "busy", nil)
				}
			})
		}
		w.Sleep(5 * time.Second)
	}
}
