package actordata

import (
	"bytes"
	"errors"
	"fmt"
	"maps"
	"testing"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/internal/protocol"
)

// lobbyWith returns a snapshot whose entries in the bucket "posts" are given as keys and values.
func lobbyWith(posts uint64, keysAndValues ...string) *Snapshot {
	entries := map[string]string{}
	for i := 0; i < len(keysAndValues); i += 2 {
		entries["posts\x00"+keysAndValues[i]] = keysAndValues[i+1]
	}
	s := &Snapshot{Actor: lobby(posts, nil), Exists: true, saved: sorted(entries)}
	s.Version = 1
	return s
}

func noLobby() *Snapshot { return &Snapshot{Actor: Actor{Kind: "room", Key: "lobby"}} }

func entriesOf(s *Snapshot) map[string]string {
	entries := map[string]string{}
	for e := range s.entries {
		entries[positionOf(e)] = string(e.GetValue())
	}
	return entries
}

func (o *oneActor) set(s *Snapshot) {
	o.entries = entriesOf(s)
	o.stored = actors.Stored{State: s.State, Version: s.Version}
}

func (o *oneActor) has(s *Snapshot) bool {
	return (o.stored.Version > 0) == s.Exists && bytes.Equal(o.stored.State, s.State) && maps.Equal(o.entries, entriesOf(s))
}

func TestPatchOverwritesOnlyExpectedData(t *testing.T) {
	good := lobbyWith(1, "a", "good", "b", "good", "same", "")
	bad := lobbyWith(2, "a", "bad", "c", "", "same", "")
	newer := lobbyWith(2)
	newer.Version = 2
	for name, c := range map[string]struct {
		from, to *Snapshot
		// racing is the actor after a change that the archive lacks, and want the actor after the patch.
		racing, want *Snapshot
		outcome      Outcome
	}{
		"replaces":                    {from: bad, to: good, want: good, outcome: Replaced},
		"creates":                     {from: noLobby(), to: good, want: good, outcome: Created},
		"creates an empty state":      {from: noLobby(), to: lobbyWith(0), want: lobbyWith(0), outcome: Created},
		"deletes":                     {from: bad, to: noLobby(), want: noLobby(), outcome: Deleted},
		"replaces a newer version":    {from: newer, to: good, want: good, outcome: Replaced},
		"another state":               {from: bad, to: good, racing: lobbyWith(3, "a", "bad", "c", "", "same", ""), outcome: Conflict},
		"another value":               {from: bad, to: good, racing: lobbyWith(2, "a", "new", "c", "", "same", ""), outcome: Conflict},
		"an entry where none was":     {from: bad, to: good, racing: lobbyWith(2, "a", "bad", "b", "", "c", ""), outcome: Conflict},
		"a removed entry":             {from: bad, to: good, racing: lobbyWith(2, "c", "", "same", ""), outcome: Conflict},
		"a deletion":                  {from: bad, to: good, racing: noLobby(), outcome: Conflict},
		"a new actor":                 {from: noLobby(), to: good, racing: lobbyWith(0), outcome: Conflict},
		"an entry of a deleted actor": {from: lobbyWith(2), to: noLobby(), racing: lobbyWith(2, "new", ""), outcome: Conflict},
		"an unrelated entry stays": {
			from: lobbyWith(2), to: lobbyWith(1), racing: lobbyWith(2, "new", ""), want: lobbyWith(1, "new", ""), outcome: Replaced,
		},
	} {
		// The racing change comes before each of the calls of a patch: two comparisons and the write.
		for raceAt := 1; raceAt <= 3; raceAt++ {
			o := newActor()
			raced := false
			o.set(c.from)
			o.before = func(call int) error {
				if c.racing != nil && call == raceAt {
					o.set(c.racing)
					raced = true
				}
				return nil
			}
			got, err := Patch(t.Context(), o, c.from, c.to, Options{Repair: "r1"})
			if c.racing != nil && !raced {
				continue // an actor that does not exist needs only one comparison
			}
			want := c.want
			if want == nil {
				want = c.racing
			}
			if err != nil || got.Outcome != c.outcome || !o.has(want) {
				t.Errorf("%s, race at call %d: got %+v, %v and the actor %v %q", name, raceAt, got, err, o.stored, o.entries)
			}
			if again, err := Patch(t.Context(), o, c.from, c.to, Options{}); c.racing == nil && (err != nil || again != Result{}) {
				t.Errorf("%s: the repetition got %+v, %v", name, again, err)
			}
		}
	}
}

func TestLargePatchContinuesAfterAnInterruption(t *testing.T) {
	var many []string
	for i := range protocol.PatchEntriesMax + 10 {
		many = append(many, fmt.Sprint(i), "x")
	}
	large := lobbyWith(2, many...)
	errStop := errors.New("interrupted")
	for _, c := range []struct {
		from, to *Snapshot
		outcome  Outcome
	}{{large, lobbyWith(1), Replaced}, {large, noLobby(), Deleted}, {lobbyWith(1), large, Replaced}} {
		o := newActor()
		o.set(c.from)
		dry, err := Patch(t.Context(), o, c.from, c.to, Options{DryRun: true})
		if err != nil || dry.Outcome != c.outcome || dry.Written+dry.Removed != len(many)/2 || !o.has(c.from) {
			t.Fatalf("the dry run got %+v, %v", dry, err)
		}
		lastCall := 2*o.calls + 2 // the calls of a dry run again, and two steps
		o.before = func(call int) error {
			if call == lastCall {
				return errStop
			}
			return nil
		}
		if _, err := Patch(t.Context(), o, c.from, c.to, Options{}); !errors.Is(err, errStop) || o.has(c.from) || o.has(c.to) {
			t.Fatalf("got %v, want an interruption between two steps", err)
		}
		got, err := Patch(t.Context(), o, c.from, c.to, Options{})
		if err != nil || got.Outcome != c.outcome || got.Written+got.Removed != 10 || !o.has(c.to) {
			t.Errorf("the repetition got %+v, %v", got, err)
		}
	}
}

// A later transaction may have given an entry its old value. Undoing only the other actors' parts would create money.
func TestJointPatchNeedsEachEntryUnchanged(t *testing.T) {
	before := lobbyWith(1, "coins", "100")
	after := lobbyWith(1, "coins", "130")
	for stored, want := range map[*Snapshot]bool{after: true, before: false} {
		o := newActor()
		o.set(stored)
		if got, err := (&JointPatch{Client: o}).Add(t.Context(), after, before, "1.1"); err != nil || got != want {
			t.Errorf("with %v: got %v, %v; want %v", entriesOf(stored), got, err, want)
		}
	}
}

func TestUnreadable(t *testing.T) {
	newer := lobbyWith(2)
	newer.Version = 2
	for stored, want := range map[*Snapshot]bool{newer: true, lobbyWith(2): false, noLobby(): false} {
		o := newActor()
		o.set(stored)
		if got := Unreadable(t.Context(), o, stored.Actor); got != want || !o.has(stored) {
			t.Errorf("with version %d: got %v, want %v and no change", stored.Version, got, want)
		}
	}
}
