package cmd_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster"
	"github.com/ringmaster/ringmaster/cmd"
	"github.com/ringmaster/ringmaster/examples/orders/orderspb"
	"github.com/ringmaster/ringmaster/internal/dev/testkit"
	"github.com/ringmaster/ringmaster/internal/pointintime"
)

// archiveIn moves the archive, and waits for its base backup.
func (s *invoiceShop) archiveIn(location string) {
	moved := time.Now()
	s.expect("backup schedule set "+location+" --every 24h --log-every 1s", 0)
	s.await("a new base backup", func() bool {
		a, err := pointintime.Open(s.t.Context(), location, "", nil)
		if err != nil {
			return false
		}
		defer a.Close()
		return a.Earliest().After(moved) && a.Latest().After(a.Earliest())
	})
}

// endArchive moves the archive away once it has all turns of a method. It returns the flags that select the period, and those
// that name its base backup by another path than the schedule's.
func (s *invoiceShop) endArchive(kind, method, since string) (period, from string) {
	period = " --since " + since + " --until " + time.Now().UTC().Format(time.RFC3339Nano)
	s.expect("actor undo "+kind+" --dry-run --method "+method+period, 0) // it waits for the archive
	base := strings.Fields(s.expect("backup schedule show -o name", 0))[0]
	mount := filepath.Join(s.t.TempDir(), "mount")
	if err := os.Symlink(filepath.Dir(s.location), mount); err != nil {
		s.t.Fatal(err)
	}
	s.archiveIn(s.location + "-elsewhere")
	return period, " --from " + filepath.Join(mount, filepath.Base(s.location), filepath.Base(base))
}

func TestUndoBeforeAGapSplitsNoLaterTransaction(t *testing.T) {
	testkit.Slow(t)
	t.Parallel()
	b := openArchivedBank(t, 2)
	since := time.Now().UTC().Format(time.RFC3339Nano)
	b.expect(`call account/0 Transfer {"amount":1,"to":"1"}`, 0)
	period, from := b.endArchive("account", "Transfer", since)
	b.archiveIn(b.location)
	b.pay(0, 1, 50)
	undo := "actor undo account --method Transfer --overwrite --yes" + period + from
	b.expect(undo, cmd.ExitFailed, "^skipped account/0: .*perhaps in a transaction")
	b.wantSum(200)
	b.expect(undo+" --split-transactions", 0, "balance: 49 -> 100$", "^warning: .*cannot list the transactions")
}

func TestUndoBeforeAGapSkipsAnActorWithANewEntry(t *testing.T) {
	testkit.Slow(t)
	t.Parallel()
	note := actors.On(actors.NewCommand[*orderspb.Purchase, *orderspb.Purchase]("invoice", "Note"),
		func(tx *actors.Tx[*orderspb.Purchase], m *orderspb.Purchase) (*orderspb.Purchase, error) {
			invoiceNotes.Put(tx, "later", m)
			return nil, nil
		})
	s := openShop(t, 1, cluster.Config{Partitions: 2, Behaviors: []*actors.Behavior{invoices(note)}})
	s.set("noted", 100)
	s.set("same", 100)
	s.set("deleted", 13)
	since := s.archive()
	s.discount("noted", "same", "deleted", "new")
	period, from := s.endArchive("invoice", "Discount", since)
	s.expect("backup schedule set "+s.location+" --every 24h --log-every 0", 0)
	s.expect("call invoice/noted Note {}", 0)
	undo := "actor undo invoice --method Discount --yes" + period + from
	s.expect(undo, cmd.ExitFailed, "^skipped invoice/noted", ": replaced 1, created 1, deleted 1, skipped 1$")
	s.expect(undo, cmd.ExitFailed, ": unchanged 3, skipped 1$")
}

func TestUndoBeforeAGapBringsBackNoErasedActor(t *testing.T) {
	testkit.Slow(t)
	t.Parallel()
	s := openInvoiceShop(t)
	for _, key := range []string{"within", "reused", "after", "same"} {
		s.set(key, 100)
	}
	s.set("deleted", 13)
	since := s.archive()
	s.discount("within", "reused", "after", "same", "deleted")
	period, from := s.endArchive("invoice", "Discount", since)
	for _, key := range []string{"within", "reused", "deleted"} {
		s.expect("actor erase --yes --no-wait invoice/"+key, 0)
	}
	s.set("reused", 5)
	s.archiveIn(s.location)
	s.expect("actor erase --yes --no-wait invoice/after", 0)
	before := s.export()
	for _, flags := range []string{"", " --overwrite", " --overwrite --split-transactions"} {
		out := s.expect("actor undo invoice --method Discount --yes"+period+from+flags, cmd.ExitFailed)
		s.sameAs(before, "same")
		if !strings.Contains(out, "left out invoice/after") || strings.Contains(out, "names the erased ones") {
			t.Errorf("with the flags %q:\n%s", flags, out)
		}
	}
	s.expect("actor inspect invoice/same", 0, `"cents": "100"`)
	s.expect("actor restore invoice/deleted --yes --at "+since+from, 0, "^created invoice/deleted", "^warning: this can bring back")
}

func TestUndoOfTransactionsBeforeAGapBringsBackNoErasedActor(t *testing.T) {
	testkit.Slow(t)
	t.Parallel()
	b := openArchivedBank(t, 6)
	since := time.Now().UTC().Format(time.RFC3339Nano)
	for i := range 3 {
		b.pay(2*i, 2*i+1, 30)
	}
	b.expect("actor delete account/0 --yes", 0)
	period, from := b.endArchive("account", "Pay", since)
	b.expect("actor erase account/0 --yes --no-wait", 0)
	b.archiveIn(b.location)
	b.expect("actor erase account/2 --yes --no-wait", 0)
	b.expect("actor undo account --method Pay --overwrite --yes"+period+from, cmd.ExitFailed,
		"transactions: undid 1, skipped 2$", "^left out account/2")
	b.expect("actor inspect account/0", cmd.ExitNotFound)
}

func TestRepairFromAnEarlierArchiveCanBeUndone(t *testing.T) {
	testkit.Slow(t)
	t.Parallel()
	for _, moved := range []bool{false, true} {
		s := openInvoiceShop(t)
		s.set("a", 100)
		since := s.archive()
		s.discount("a")
		period, from := s.endArchive("invoice", "Discount", since)
		if !moved {
			s.archiveIn(s.location)
		}
		bad := s.export()
		for _, repair := range []string{"actor undo invoice --method Discount" + period, "actor restore invoice --at " + since} {
			out := s.expect(repair+from+" --yes", 0, ": replaced 1$")
			s.expect(undoCommand.FindStringSubmatch(out)[1], 0)
			s.sameAs(bad)
		}
	}
}

func TestHistoryBeforeAGap(t *testing.T) {
	testkit.Slow(t)
	t.Parallel()
	s := openInvoiceShop(t)
	since := s.archive()
	s.discount("a")
	period, from := s.endArchive("invoice", "Discount", since)
	s.archiveIn(s.location)
	resumed := time.Now().UTC().Format(time.RFC3339Nano)
	const history = "actor history invoice/a --quiet"
	s.expect(history+period, cmd.ExitNotFound, "before the gap with --from")
	s.expect(history+" --since "+since, 0, "before the gap with --from", "the part of this period")
	s.expect(history+period+from, 0, "Discount")
	s.expect(history+" --since "+resumed+from, 0, "^warning: the archive ends at", "the part of this period")
}
