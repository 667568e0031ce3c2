package master

import (
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/actors/internal/call"
	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// A master that is behind its ticks must not visit all turns and long polls again for each of them.
func TestMissedTicksDoNotRepeatSlowSweeps(t *testing.T) {
	f := newFixture(t, shared.Limits{})
	missTicks := func(slowness time.Duration) {
		f.env.Cfg.Steady = func() int64 {
			f.now += int64(slowness)
			return f.now
		}
		f.env.Tick += 4 - (f.env.Tick+f.env.Group.First())%4 // live queries are swept in every fourth tick
		f.Tick()
	}
	at := &protocol.LiveCursor{}
	poll := &call.Request{Call: getOf("x"), Done: func(*messages.Reply) {}}
	at.Prepare(poll.Call, 0)
	at.Advance(f.call(poll.Call).Reply)
	at.Prepare(poll.Call, protocol.LiveWaitMax)
	f.Request(poll)
	f.passes()
	f.sweeper.Run(f.env, func() { f.now += int64(time.Second) })
	missTicks(time.Millisecond)

	// The next sweeps drop these two.
	poll.Finish(&messages.Reply{})
	f.crowds.visits = append(f.crowds.visits, &visit{})
	for _, want := range []int{1, 0} {
		missTicks(0)
		if f.env.LongPolls.Load() != want || len(f.crowds.visits) != want {
			t.Errorf("%d long polls and %d visits are left, want %d", f.env.LongPolls.Load(), len(f.crowds.visits), want)
		}
		f.now += int64(time.Second)
	}
}
