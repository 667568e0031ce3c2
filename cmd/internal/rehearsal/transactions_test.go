package rehearsal

import (
	"slices"
	"testing"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/wrapperspb"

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

// repliesWith returns a behavior whose only command has a type of reply.
func repliesWith[Rep proto.Message](kind, name string) *actors.Behavior {
	return actors.Define(kind, actors.On(actors.NewCommand[blob, Rep](kind, name), func(*actors.Tx[blob], blob) (rep Rep, _ error) {
		return rep, nil
	}))
}

func TestReplyOfAnOpenForward(t *testing.T) {
	type number = *wrapperspb.Int64Value
	desk := repliesWith[blob]("desk", "Book")
	show := repliesWith[blob]("show", "Reserve")
	f := newFixture(t, 1, desk, show)
	for key, forward := range map[string]bool{"forwards": true, "sends": false} {
		f.put(actors.ActorID{Kind: "desk", Key: key}, rows.Key(0, protocol.PreparedKey("desk", key)), f.encode(&messages.PreparedTurn{
			Sends: []*messages.Send{{Kind: "show", Key: "s", Method: "Reserve", FromKind: "desk", FromKey: key, Forward: forward}},
			Turn:  &messages.Turn{Kind: "desk", Key: key, Method: "Book"},
		}))
	}
	otherShow := repliesWith[number]("show", "Reserve")
	for name, test := range map[string]struct {
		desk, show *actors.Behavior
		want       []string
	}{
		"unchanged":                    {desk, show, nil},
		"the receiver's reply changes": {desk, otherShow, []string{"forwards"}},
		"both replies change":          {repliesWith[number]("desk", "Book"), otherShow, nil},
	} {
		var got []string
		report := f.rehearse(test.desk, test.show)
		for _, found := range report.Findings {
			for _, e := range found.Examples {
				if found.ID == "send/desk/Book" && found.Severity == Breaks {
					got = append(got, e.Key)
				}
			}
		}
		if !slices.Equal(got, test.want) {
			t.Errorf("%s: got %+v, want a break for %q", name, report.Findings, test.want)
		}
		// Clients get the changed reply either way.
		reported := slices.ContainsFunc(report.Findings, func(f Finding) bool { return f.Check == "field" })
		if changed := test.show != show; reported != changed {
			t.Errorf("%s: got %+v, want a finding about the reply's fields: %v", name, report.Findings, changed)
		}
	}
}
