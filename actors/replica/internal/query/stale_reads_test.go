package query

import (
	"testing"

	"github.com/ringmaster/ringmaster/actors/internal/call"
	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/messages"
)

// loadedLog is the log of a replica that has its rows.
type loadedLog struct{ noMaster }

func (loadedLog) RowsLoaded() bool { return true }

func (loadedLog) HasMaster() bool { return false }

func TestQueryTimesOutAfterTheMachineSlept(t *testing.T) {
	f := newFixture(t, shared.Limits{})
	f.stale.log = loadedLog{}
	f.stale.age.clock.slept = 1000 * staleTimeout
	var got *messages.Reply
	f.Query(&call.Request{Partition: 7, Call: &messages.Call{Query: true}, Done: func(r *messages.Reply) { got = r }}, nil)
	f.now += staleTimeout
	f.stale.ticked()
	if got.GetCode() != messages.Code_CODE_UNAVAILABLE {
		t.Errorf("got %v, want a timeout", got)
	}
}

// A replica that lags learns of a restore while a read waits. It would list no actors until their rows are written.
func TestWaitingListIsNotAnsweredDuringARestore(t *testing.T) {
	f := newFixture(t, shared.Limits{})
	var got *messages.Reply
	list := &messages.Question{Question: &messages.Question_List{List: &messages.ListActors{Kind: "counter"}}}
	req := &call.Request{Partition: 7, Call: &messages.Call{Question: list, MaxLagMs: 1000}, Done: func(r *messages.Reply) { got = r }}
	f.log, f.stale.age.fresh, f.stale.waiting = loadedLog{}, 1, []*staleRead{{req: req}}
	f.env.Cfg.Table = func() *messages.Table { return &messages.Table{Restoring: 1} }
	f.Work()
	if got.GetCode() != messages.Code_CODE_NOT_MASTER {
		t.Errorf("got %v, want a redirect to the master", got)
	}
}
