package master

import (
	"slices"
	"strings"
	"testing"

	"github.com/ringmaster/ringmaster/actors/replica/internal/guard"
	"github.com/ringmaster/ringmaster/actors/replica/internal/timers"
	"github.com/ringmaster/ringmaster/messages"
)

// Each function makes its guard hold an earlier turn, and reports whether the cell's turn gets ahead of it. guardCell.transaction
// checks its own row. The other guards refuse turns, which leaves nothing to overtake.
var guardOvertakers = map[guard.Guard]func(guardCell) bool{
	guard.Pause: func(c guardCell) bool {
		c.firing.queue.SetPaused(true)
		return c.passesTimers(1)
	},
	guard.TimerSlots: func(c guardCell) bool { return c.passesTimers(timers.PerActor + 1) },
	guard.SendWindow: func(c guardCell) bool {
		c.env.Cfg.Limits.SendWindow = 1
		c.queueEarlierSends()
		c.inNetwork[0].Done(&messages.Reply{Code: messages.Code_CODE_UNAVAILABLE}) // the window also limits the sends in flight
		c.passes()
		return c.passesSends()
	},
	guard.BusyReceiver: func(c guardCell) bool {
		c.env.Cfg.Limits.SendsToOne = 1
		c.queueEarlierSends()
		return c.passesSends()
	},
	guard.SendOrder: func(c guardCell) bool {
		c.runner.returnSendsBehind(c.act, c.earlier(guard.Send))
		return c.starts()
	},
	guard.Busy: func(c guardCell) bool {
		c.act.running, c.turn.read = &turnRun{}, &read{}
		c.env.Tick++
		return c.removes(c.runner.freeQueries) || c.starts()
	},
	guard.AskOrder: func(c guardCell) bool {
		c.asks.wait(c.act, c.earlier(guard.Send), someAsk(), 0)
		c.asks.wait(c.act, c.earlier(guard.Timer), someAsk(), 0)
		return c.starts()
	},
	guard.ContendedAsks: func(c guardCell) bool {
		c.asks.holdCommands(c.act, c.asks.wait(c.act, c.earlier(guard.Command), someAsk(), 0))
		return c.starts()
	},
	guard.AskMemory: func(c guardCell) bool {
		c.env.Asks.Add(requestBytesMax(c.env))
		c.asks.wait(c.act, c.earlier(guard.Command), someAsk(), 0)
		return c.starts()
	},
	guard.Crowd: func(c guardCell) bool {
		held := c.earlier(guard.Send)
		c.act.crowd = &crowd{method: held.Method, until: c.env.Tick}
		return c.startsBehind(held)
	},
	guard.TaskLoading: func(c guardCell) bool {
		c.taskLoading()
		held := c.earlier(guard.Command)
		held.cancelsTasks, c.turn.cancelsTasks = true, false
		return c.startsBehind(held)
	},
	guard.StateLoading: func(c guardCell) bool {
		c.env.Cfg.Background = func(func()) {}
		return c.startsBehind(c.earlier(guard.Command))
	},
	guard.ReadLock: func(c guardCell) bool {
		c.act.readLocks = []readLock{{}}
		return c.startsBehind(c.earlier(guard.Command))
	},
}

func TestTurnsOvertakeAsTheGuardsSay(t *testing.T) {
	for g, overtakes := range guardOvertakers {
		for column, cell := range strings.ReplaceAll(guardCells[g].overtakes, " ", "") {
			if got := overtakes(newGuardCell(t, guard.Class(1)<<column)); got != (cell == '+') {
				t.Errorf("%v: column %d: the master lets it overtake: %t", g, column, got)
			}
		}
	}
}

// earlier returns another turn of the cell's actor.
func (c guardCell) earlier(class guard.Class) *turn {
	t := c.turnOf(class)
	t.req.Call.Kind = c.act.ID.Kind
	return t
}

// starts reports whether the actor's next batch has the turn.
func (c guardCell) starts() bool {
	c.runner.start(c.act)
	return c.act.running != nil && slices.Contains(c.act.running.requests, c.turn)
}

// startsBehind is starts with another turn at the head of the queue.
func (c guardCell) startsBehind(held *turn) bool {
	c.act.requeue([]*turn{held})
	return c.starts()
}

// passesTimers reports whether the turn gets ahead of the last of some due timers.
func (c guardCell) passesTimers(count int) bool {
	for range count {
		c.timerWaits("earlier")
	}
	if c.turn.Fired != nil && c.timerWaits(c.turn.Fired.GetName()) {
		return false
	}
	return c.starts()
}

// queueEarlierSends gives the outbox two sends from another actor.
func (c guardCell) queueEarlierSends() {
	for i := range uint64(2) {
		send := &messages.Send{Partition: 1, Sequence: i + 1, Kind: c.act.ID.Kind, Key: "a", Method: "Add"}
		c.outbox.Committed(&messages.Turn{Kind: "counter", Key: "b", Sends: []*messages.Send{send}}, 1)
	}
	c.outbox.Pump()
}

// passesSends reports whether the turn gets ahead of the second earlier send.
func (c guardCell) passesSends() bool {
	if c.turn.Delivery == nil {
		return c.starts()
	}
	c.queueSend(3)
	return len(c.inNetwork) == 2 && c.inNetwork[1].Call.GetCause().GetDelivery().GetSequence() == 3
}
