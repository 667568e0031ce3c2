package cmd_test

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/cluster"
	"github.com/ringmaster/ringmaster/cmd"
	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/internal/dev/testkit"
)

const clerkPartitions = 4

var clerkDo = actors.NewCommand[*wrapperspb.StringValue, *wrapperspb.StringValue]("clerk", "Do")

// clerkKey returns the key of a clerk with a name such as "a1", whose last digit is its partition.
func clerkKey(name string) string {
	for n := 0; ; n++ {
		if key := fmt.Sprint(name, "-", n); ring.Partition("clerk", key, clerkPartitions) == uint64(name[len(name)-1]-'0') {
			return key
		}
	}
}

// clerks follow a script, and reply with their names. In a script, +NAME is an atomic send, !NAME is one that the receiver rejects,
// and >NAME forwards the rest of the script. Without forwards, >NAME is an atomic send too.
func clerks(forwards bool) *actors.Behavior {
	type text = *wrapperspb.StringValue
	return actors.Define("clerk", actors.KeepInputs(), actors.On(clerkDo, func(tx *actors.Tx[text], m text) (text, error) {
		name, _, _ := strings.Cut(tx.Actor().Key, "-")
		tx.State.Value += "x"
		for script := m.GetValue(); script != ""; {
			var step string
			step, script, _ = strings.Cut(script, " ")
			switch {
			case step == "no":
				return nil, actors.Reject("no", "%s refuses", name)
			case step[0] == '+':
				clerkDo.Send(tx, clerkKey(step[1:]), wrapperspb.String(""), actors.Atomic())
			case step[0] == '!':
				clerkDo.Send(tx, clerkKey(step[1:]), wrapperspb.String("no"), actors.Atomic())
			case forwards:
				return clerkDo.Forward(tx, clerkKey(step[1:]), wrapperspb.String(script))
			default:
				clerkDo.Send(tx, clerkKey(step[1:]), wrapperspb.String(script), actors.Atomic())
				script = ""
			}
		}
		return wrapperspb.String(name), nil
	}))
}

// clerkHistory describes the turns of a clerk, and adds the IDs of their transactions to a set.
func (s *invoiceShop) clerkHistory(name, flags string, ids map[string]bool) string {
	s.t.Helper()
	var view apitypes.HistoryView
	code, out, said := s.interrupted("", strings.Fields("actor history -o json clerk/"+clerkKey(name)+flags)...)
	if err := json.Unmarshal([]byte(out), &view); err != nil || code != 0 {
		s.t.Fatalf("the history of %s: exit code %d, %v:\n%s%s", name, code, err, out, said)
	}
	var words []string
	for _, turn := range view.Turns {
		ids[turn.Transaction.ID] = true
		words = append(words, turn.Result, string(turn.Reply), turn.Message)
		if to, _, _ := strings.Cut(strings.TrimPrefix(turn.Transaction.ForwardedTo, "clerk/"), "-"); to != "" {
			words = append(words, ">"+to)
		}
	}
	return strings.Join(strings.Fields(strings.Join(words, " ")), " ")
}

func TestHistoryAndUndoKnowForwards(t *testing.T) {
	testkit.Slow(t)
	t.Parallel()
	s := openShop(t, 1, cluster.Config{
		Partitions: clerkPartitions, SeparateLogs: true, Release: "v1", Behaviors: []*actors.Behavior{clerks(true)},
	})
	since := s.archive()
	type histories = map[string]string
	tests := []struct {
		name, first, script string
		want                histories
	}{
		{"three segments", "a1", "+b2 +c2 >d3 >e3", histories{
			"a1": `ok "e3" >d3`, "b2": `ok "b2"`, "c2": `ok "c2"`, "d3": `ok "e3" >e3`, "e3": `ok "e3"`,
		}},
		// The log has neither the reply that h2 has replaced with the forwarded one, nor that of i2.
		{"a long last segment", "f1", "+g1 +h2 >i2 >j2", histories{
			"f1": `ok "j2" >i2`, "g1": `ok "g1"`, "h2": "ok", "i2": "ok >j2", "j2": `ok "j2"`,
		}},
		{"local", "k1", "+l1 >m1", histories{"k1": `ok "m1" >m1`, "l1": `ok "l1"`, "m1": `ok "m1"`}},
		{"the receiver sends", "n1", "+o2 >p3 +q2", histories{"n1": `ok "p3" >p3`, "o2": `ok "o2"`, "p3": `ok "p3"`, "q2": `ok "q2"`}},
		{"the forward overtakes", "r1", "+s2 >t1", histories{"r1": `ok "t1" >t1`, "s2": `ok "s2"`, "t1": `ok "t1"`}},
		{"an attempt out of order", "u1", "!v2 !w3 +x2", histories{"u1": "rejected v2 refuses", "v2": "rejected v2 refuses", "w3": ""}},
	}
	for _, test := range tests {
		_, err := clerkDo.Call(t.Context(), s.local.Nodes()[0].Client(), clerkKey(test.first), wrapperspb.String(test.script))
		if err != nil && actors.RejectionOf(err) == nil {
			t.Fatalf("%s: %v", test.name, err)
		}
	}
	archived := " --since " + since
	s.await("the archive", func() bool { return s.clerkHistory("u1", archived, map[string]bool{}) != "" })
	for _, test := range tests {
		ids := map[string]bool{}
		for name, want := range test.want {
			for _, flags := range []string{"", archived} {
				if got := s.clerkHistory(name, flags, ids); got != want {
					t.Errorf("%s: history of %s%s: got %q, want %q", test.name, name, flags, got, want)
				}
			}
		}
		if len(ids) != 1 || ids[""] {
			t.Errorf("%s: got the IDs %v, want one", test.name, ids)
		}
	}
	for _, flags := range []string{"", " --diff", archived} {
		s.expect("actor history clerk/"+clerkKey("a1")+flags, 0, `clerk/d3-\d+; forwarded to clerk/d3-\d+`)
	}

	undo := "actor undo clerk --until latest --release v1 --dry-run"
	s.expect(undo, 0, "transactions: would undo 5;")
	s.expectOf(clerks(true), undo+" --if-different", cmd.ExitNotFound, "ran 20 turns .*would store the same data")
	s.expectOf(clerks(false), undo+" --if-different", cmd.ExitNotFound, "7 turns would differ only in replies.*stored no wrong data")
}

func TestArchivedHistoryHidesErasedReplies(t *testing.T) {
	testkit.Slow(t)
	t.Parallel()
	s := openShop(t, 1, cluster.Config{Partitions: clerkPartitions, SeparateLogs: true, Behaviors: []*actors.Behavior{clerks(true)}})
	archived := " --since " + s.archive()
	do := func(name, script string) {
		if _, err := clerkDo.Call(t.Context(), s.local.Nodes()[0].Client(), clerkKey(name), wrapperspb.String(script)); err != nil {
			t.Fatal(err)
		}
	}
	do("a1", "+b2 >c3 >d1")
	do("e1", ">d1")
	do("f1", "+d1 >b2")
	s.expect("actor erase --yes clerk/"+clerkKey("d1"), 0)
	do("g1", ">d1")
	s.await("the archive", func() bool { return s.clerkHistory("g1", archived, map[string]bool{}) != "" })
	for name, want := range map[string]string{
		"a1": "ok the forwarded reply was erased >c3", "c3": "ok the forwarded reply was erased >d1",
		"e1": "ok the forwarded reply was erased >d1", "b2": `ok "b2" ok "b2"`, "f1": `ok "b2" >b2`, "g1": `ok "d1" >d1`,
	} {
		if got := s.clerkHistory(name, archived, map[string]bool{}); got != want {
			t.Errorf("history of %s: got %q, want %q", name, got, want)
		}
	}
}
