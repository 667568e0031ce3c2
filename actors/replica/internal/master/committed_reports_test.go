package master

import (
	"fmt"
	"log/slog"
	"strings"
	"testing"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/examples/counter/counterpb"
	"github.com/ringmaster/ringmaster/messages"
)

func TestDeposedMasterReportsNoLostDecision(t *testing.T) {
	for _, deposed := range []bool{true, false} {
		t.Run(fmt.Sprint("deposed: ", deposed), func(t *testing.T) {
			f := newLevel5Fixture(t)
			var log strings.Builder
			f.env.Logger = slog.New(slog.NewTextHandler(&log, nil))
			f.call(moveOf("a", "b", 1))
			f.log.holdEntries = true
			f.endNextWith(messages.Code_CODE_SESSION_EXPIRED) // as after a successor has finished the transaction
			if deposed {
				f.failOver()
			}
			f.log.holdEntries = false
			f.passes()
			wantExactly(t, "logged", strings.Contains(log.String(), "decision of a transaction was lost"), !deposed)
			wantExactly(t, "counted as failed", f.env.Transactions.Failed.Load() == 1, !deposed)
		})
	}
}

func TestWarningsOfATurnWaitForItsCommit(t *testing.T) {
	warn := actors.NewCommand[*counterpb.AddRequest, *counterpb.Count]("counter", "Warn")
	var log strings.Builder
	f := newFixture(t, shared.Limits{})
	f.host.Turns.Host.Logger = slog.New(slog.NewTextHandler(&log, nil))
	f.env.Cfg.Behaviors["counter"] = counter(actors.On(warn, func(tx counterTx, _ *counterpb.AddRequest) (*counterpb.Count, error) {
		actors.ForLibrary(tx).Warn("a run has ended")
		return nil, nil
	}))
	f.log.holdEntries = true
	f.call(command("lost", "Warn", 0, 1))
	f.failOver()
	f.log.holdEntries = false
	f.passes()
	wantExactly(t, "log of a turn that never committed", log.String(), "")
	f.call(command("kept", "Warn", 0, 2))
	wantExactly(t, "logged after the commit", strings.Contains(log.String(), `"a run has ended" actor=counter/kept`), true)
}
