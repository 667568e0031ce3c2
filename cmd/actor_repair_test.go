package cmd_test

import (
	"encoding/json"
	"strings"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/cmd"
	"github.com/ringmaster/ringmaster/internal/dev/testkit"
)

func TestRepairsRejectMistypedFlags(t *testing.T) {
	testkit.Slow(t)
	t.Parallel()
	s := openInvoiceShop(t)
	s.set("ann", 100)
	s.set("deleted", 13)
	s.set("idle", 100)
	since := s.archive()
	s.discount("ann", "deleted")
	bad := s.export()
	undo := "actor undo invoice --method Discount --yes --since " + since
	restore := "actor restore invoice --yes --at " + since

	s.expect(undo+" --until 2999-01-01 --dry-run", 0, "warning: --until 2999-01-01 is in the future")
	undo += " --until now"
	for _, command := range []string{undo, restore} {
		s.expect(command+" --except invoice/Ann", cmd.ExitNotFound, `--except "invoice/Ann" names no actor`)
		s.expect(command+" --except invoices/ann", cmd.ExitNotFound, `--except "invoices/ann" names no actor`)
		s.expect(command+" --only invoice/ann --only invoice/*", cmd.ExitNotFound, `--only "invoice/\*" names no actor`)
		s.expect(command+" --except invoice/ann --except invoice/deleted --except invoice/idle", 0, "^excluded invoice/deleted")
	}
	s.sameAs(bad)
}

func TestUndoListsEachSkippedTurn(t *testing.T) {
	testkit.Slow(t)
	t.Parallel()
	s := openInvoiceShop(t)
	for _, key := range []string{"ann", "bob", "cat", "dan"} {
		s.set(key, 100)
	}
	since := s.archive()
	s.discount("ann", "bob", "cat", "dan")
	s.set("ann", 200)
	s.discount("ann")
	s.expect("actor erase invoice/cat --yes --no-wait", 0)
	s.discount("cat")
	undo := "actor undo invoice --method Discount --since " + since + " --until " + time.Now().UTC().Format(time.RFC3339Nano)
	s.set("cat", 300)
	s.set("dan", 400)

	out := s.expect(undo+" --dry-run", 0,
		`^would skip invoice/ann: .*\nwould skip turn \[invoice/ann Discount\] of .*\n  invoice/ann keeps cents: 100 -> 1$`,
		`^  invoice/ann keeps bucket notes\["set"\]: removed \{cents:100\}$`,
		`^  invoice/ann keeps bucket notes\["discount"\]: added \{\}$`,
		`^  invoice/ann keeps cents: 200 -> 1$`, `^  invoice/ann keeps bucket notes\["set"\]: removed \{cents:200\}$`,
		`^  invoice/cat keeps its creation$`, `^  invoice/dan keeps cents: 100 -> 1$`)
	if strings.Count(out, "would skip turn") != 4 || strings.Contains(out, "invoice/cat keeps cents: 100") {
		t.Errorf("want four turns, without erased data:\n%s", out)
	}
	_, out, _ = s.interrupted("", strings.Fields(undo+" --yes -o json")...)
	lines := repairLines(t, out)
	if turn := lines[1].Turns[0]; turn.Actor != "invoice/ann" || turn.Changes[0] != (fieldChange{"cents", "100", "1"}) {
		t.Errorf("the first skipped turn is %+v", turn)
	}
	last := lines[len(lines)-1]
	if last.Actors["replaced"] != 1 || last.Actors["skipped"] != 3 || !strings.Contains(last.Undo, "--repair") {
		t.Errorf("the summary is %+v", last)
	}
}

type fieldChange struct{ Path, Before, After string }

// repairLine is a line of a repair's JSON output.
type repairLine struct {
	Type, Action, Undo string
	Actors             map[string]int
	Turns              []struct {
		Actor   string
		Changes []fieldChange
	}
}

func repairLines(t *testing.T, out string) (lines []repairLine) {
	for text := range strings.Lines(out) {
		var line repairLine
		if err := json.Unmarshal([]byte(text), &line); err != nil {
			t.Fatalf("%v: %s", err, text)
		}
		lines = append(lines, line)
	}
	return lines
}

func TestUndoWarnsOfSends(t *testing.T) {
	testkit.Slow(t)
	t.Parallel()
	b := openArchivedBank(t, 2)
	since := time.Now().UTC().Format(time.RFC3339Nano)
	b.expect(`call account/0 Transfer {"amount":30,"to":"1"}`, 0)
	b.expect("actor undo account --method Transfer --dry-run --quiet --since "+since, 0,
		"^warning: the receivers keep the effects of 1 send by these turns: account Credit$")
}
