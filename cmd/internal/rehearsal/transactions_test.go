package rehearsal

import (
	"testing"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// All work is in prepared turns: one of a stored actor, and one that creates its actor.
func TestWorkOfPreparedTurns(t *testing.T) {
	program := leaseProgram(nil)
	f := newFixture(t, 1, program...)
	f.putState(actors.ActorID{Kind: "lease", Key: "stored"}, 2, nil)
	renewal := &messages.Timer{Method: "Renew", Due: f.manifest.GetTime()}
	for _, key := range []string{"new", "stored"} {
		f.put(actors.ActorID{Kind: "lease", Key: key}, rows.Key(0, protocol.PreparedKey("lease", key)), f.encode(&messages.PreparedTurn{
			Sends: []*messages.Send{{Kind: "depot", Key: key, Method: "Stock", FromKind: "lease", FromKey: key}},
			Turn: &messages.Turn{
				Kind: "lease", Key: key,
				Sends:  []*messages.Send{{Kind: "depot", Key: key, Method: "Reserve", ReplyTo: "Reserved"}},
				Works:  []*messages.Work{{Name: "Bill", Done: "Billed"}},
				Timers: []*messages.TimerChange{{Name: "canceled"}, {Name: "renew", Timer: renewal}},
			},
		}))
	}
	unchanged := f.rehearse(program...)
	if want := (Counts{Actors: 2, Activated: 2, Timers: 2, Tasks: 2, Sends: 4}); unchanged.Breaks > 0 || unchanged.Checked != want {
		t.Errorf("got the findings %v and the counts %+v, want none and %+v", unchanged.Findings, unchanged.Checked, want)
	}
	for removed, want := range map[string]string{
		"depot.Stock": "send/depot/Stock", "lease.Reserved": "send/lease/Reserved", "lease.Renew": "timer/lease/Renew",
		"lease.Billed": "task/lease/Billed",
	} {
		report := f.rehearse(leaseProgram(map[string]actors.Option{removed: nil})...)
		if first := report.Findings[0]; report.Breaks != 1 || first.ID != want || first.Actors != 2 {
			t.Errorf("without %s: got %v, want that %s breaks for 2 actors", removed, report.Findings, want)
		}
	}
}
