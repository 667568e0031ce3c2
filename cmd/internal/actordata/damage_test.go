package actordata

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// turnOf reads "Method:change,change". A change is a state, "+text" to append to it, "key=value" or "key=" for an
// entry, "deleted" or "erased". A method that starts with "r" is the ID of a repair.
func turnOf(key, text string, stateBytes *int) *messages.Turn {
	method, changes, _ := strings.Cut(text, ":")
	t := &messages.Turn{Key: key, Method: method, BehaviorVersion: 1}
	if strings.HasPrefix(method, "r") {
		t.Method = messages.MethodPut
		t.Reply, _ = proto.Marshal(&messages.PutResult{Repair: method})
	}
	for change := range strings.SplitSeq(changes, ",") {
		entry, value, isEntry := strings.Cut(change, "=")
		switch {
		case isEntry:
			t.Buckets = append(t.Buckets, &Entry{Bucket: "b", Key: []byte(entry), Value: []byte(value), Deleted: value == ""})
		case change == "erased":
			t.Erasure = &messages.Erasure{}
			fallthrough
		case change == "deleted":
			t.State = &messages.StateChange{Change: &messages.StateChange_Deleted{Deleted: true}}
		case change[0] == '+':
			delta := &messages.StateDelta{Prefix: uint64(*stateBytes), Middle: []byte(change[1:])}
			t.State, *stateBytes = &messages.StateChange{Change: &messages.StateChange_Delta{Delta: delta}}, *stateBytes+len(change)-1
		default:
			t.State, *stateBytes = &messages.StateChange{Change: &messages.StateChange_Whole{Whole: []byte(change)}}, len(change)
		}
	}
	return t
}

func snapshotText(s *Snapshot) string {
	if !s.Exists {
		return "none"
	}
	text := string(s.State)
	for e := range s.entries {
		text += fmt.Sprintf(",%s=%s", e.GetKey(), e.GetValue())
	}
	return text
}

func damageText(d *Damage) string {
	switch {
	case !d.Erased.IsZero():
		return strings.TrimSpace("erased " + d.RevivedBy)
	case d.RepairedBy != "":
		return "repaired by " + d.RepairedBy
	case d.Later.Turn != nil:
		return snapshotText(d.Before) + " but " + d.Later.GetMethod() + protocol.RepairOf(d.Later.Turn)
	}
	return snapshotText(d.After) + " -> " + snapshotText(d.Before)
}

func TestFindDamage(t *testing.T) {
	// The backup has each actor as "s,k=v", unless its turns start with "new".
	cases := []struct{ turns, want string }{
		{"Good:x", ""},
		{"", ""},
		{"Bad:x", "x,k=v -> s,k=v"},
		{"Good:+t,j=1 Bad:+u,k= Bad:+v,l=2", "stuv,j=1,l=2 -> st,j=1,k=v"},
		{"Bad:k=w", "s,k=w -> s,k=v"},
		{"new Bad:x,k=v", "x,k=v -> none"},
		{"Bad:deleted", "none -> s,k=v"},
		{"Good:deleted Good:t Bad:x", "x -> t"},
		{"Bad:x Good:k=w Other:y", "s,k=v but Good"},
		{"Bad:x Good:y Bad:z", "s,k=v but Good"},
		{"Bad:x (upgrade):X", "X,k=v -> s,k=v"},
		{"Bad:x,k=w r1:s r1:k=v Good:y", "repaired by r1"},
		{"Bad:x,k=w r1:s", "x,k=w -> s,k=v"},
		{"Bad:x r1:s r2:x", "x,k=v -> s,k=v"},
		{"Bad:x Good:y r1:s", "repaired by r1"},
		{"Bad:x Good:y r1:s r2:y", "s,k=v but Good"},
		{"Bad:x r1:s Good:t Bad:y", "y,k=v -> t,k=v"},
		{"Bad:x r1:t Bad:y", "s,k=v but (put)r1"},
		{"Bad:erased", "erased"},
		{"Bad:deleted erase:erased Good:t", "erased"},
		{"Bad:deleted erase:erased r1:s,k=v", "erased r1"},
		{"Bad:deleted erase:erased r1:s erase:erased", "erased"},
		{"Bad:x erase:erased Bad:y", "y -> none"},
	}
	base, err := NewKindCopy("room", "", t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	defer base.Close()
	sorter, err := NewTurnSorter("room")
	if err != nil {
		t.Fatal(err)
	}
	defer sorter.Close()
	sorter.runBytes = 500

	// Each key is a prefix of the next, and the turns of all actors are interleaved.
	keyOf := func(i int) string { return strings.Repeat("a", i+1) }
	var states, entries []*messages.Row
	for i, c := range cases {
		if id := (actors.ActorID{Kind: "room", Key: keyOf(i)}); !strings.HasPrefix(c.turns, "new") {
			states = append(states, rowOf(rows.ActorKey(0, id), &messages.ActorRow{State: []byte("s")}))
			entries = append(entries, &messages.Row{Key: rows.RelativeKey(rows.BucketKey(0, id, "b", []byte("k"))), Value: []byte("v")})
		}
	}
	if err := base.Add(&messages.BackupChunk{Rows: append(states, entries...), Last: true}); err != nil {
		t.Fatal(err)
	}
	sizes := make([]int, len(cases))
	for round := range 4 {
		for i, c := range cases {
			if turns := strings.Fields(strings.TrimPrefix(c.turns, "new")); round < len(turns) {
				sizes[i] = max(sizes[i], 1)
				if err := sorter.Add(Turn{Turn: turnOf(keyOf(i), turns[round], &sizes[i]), Time: time.Unix(1, 0)}); err != nil {
					t.Fatal(err)
				}
			}
		}
	}

	got := map[string]string{}
	for d, err := range FindDamage(base, sorter, func(t Turn) bool { return t.GetMethod() == "Bad" }) {
		if err != nil {
			t.Fatal(err)
		}
		got[d.Before.Key] = damageText(d)
	}
	for i, c := range cases {
		if got[keyOf(i)] != c.want {
			t.Errorf("%s: got %q, want %q", c.turns, got[keyOf(i)], c.want)
		}
	}
	if len(sorter.runs.partitions) < 3 {
		t.Errorf("the turns were sorted in %d runs; the test needs several", len(sorter.runs.partitions))
	}
}
