package rehearsal

import (
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/scenario"
	"github.com/ringmaster/ringmaster/cluster/sim"
)

// A release changes the keys of a bucket. Its own data is consistent, so only a check of the backup's
// actors can find that it no longer sees their entries.
func TestInvariantsCheckTheBackup(t *testing.T) {
	notes := actors.NewBucket[blob]("notes")
	read := actors.NewQuery[blob, blob]("diary", "Read")
	diary := func(key string) *actors.Behavior {
		return actors.Define("diary",
			actors.On(actors.NewCommand[blob, blob]("diary", "Write"), func(tx *actors.Tx[blob], _ blob) (blob, error) {
				tx.State.Value = []byte("written")
				notes.Put(tx, key, tx.State)
				return nil, nil
			}),
			actors.Read(read, func(v actors.View[blob], _ blob) (blob, error) {
				note, _ := notes.Get(v, key)
				return note, nil
			}))
	}
	diaries := scenario.Scenario{Name: "diaries", New: func(scenario.Env) scenario.Run {
		return scenario.Run{
			Workloads: []scenario.Workload{{Name: "idle", Step: func(scenario.Client) error { return nil }}},
			Invariants: []scenario.Invariant{scenario.EachActor("a diary has a note", "diary", func(c scenario.Client, key string) error {
				note, err := read.Call(c.Context(), c, key, nil)
				if err == nil && len(note.GetValue()) == 0 {
					return errors.New("the note is missing")
				}
				return err
			})},
		}
	}}
	f := newFixture(t, 2, diary("1"))
	f.actor(diary("1"), "old").call("Write", blobOf("a"))
	simulate := func(key string) *sim.Result {
		return sim.Run(sim.Config{
			Behaviors: []*actors.Behavior{diary(key)}, Scenario: &diaries, Backup: f, Partitions: 2, Duration: time.Second,
		}, nil)
	}
	const name = "a diary has a note, in the backup"
	if r := simulate("1"); !r.OK() || r.Coverage.Invariants[name] != 1 {
		t.Errorf("the same release: %v, with the checks %v", r.Violations, r.Coverage.Invariants)
	}
	if r := simulate("0001"); r.OK() || !strings.Contains(r.Violations[0], name) ||
		!strings.Contains(r.Violations[0], "diary/old: the note is missing") {
		t.Errorf("other keys: %v", r.Violations)
	}
}
