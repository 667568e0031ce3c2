package cmd_test

import (
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/replica"
	"github.com/ringmaster/ringmaster/cluster"
	"github.com/ringmaster/ringmaster/cmd"
	"github.com/ringmaster/ringmaster/examples/orders/orderspb"
	"github.com/ringmaster/ringmaster/internal/dev/s3test"
	"github.com/ringmaster/ringmaster/internal/dev/testkit"
)

// The archive is in a store whose outage outlasts the log. No undo may overwrite a change that fell into the gap.
func TestUndoAroundAGap(t *testing.T) {
	testkit.Slow(t)
	store := s3test.Start(t)
	s := openShop(t, 1, cluster.Config{
		Partitions: 2, Behaviors: []*actors.Behavior{invoices()},
		ReplicaLimits: replica.Limits{ArchiveLogBytes: 16 << 10, LogBytes: 1 << 10, LogBytesMax: 1 << 10, FlushTicks: 2, BusyFlushTicks: 2},
	})
	s.location = store.Location("shop")
	for i, key := range []string{"before", "changed", "after"} {
		s.set(key, int64(100+i))
	}
	since := s.archive()
	base := strings.Fields(s.expect("backup schedule show -o name", 0))[0]
	s.discount("before", "changed")
	until := time.Now().UTC().Format(time.RFC3339Nano)
	undo := "actor undo invoice --method Discount --since " + since + " --until " + until
	s.expect(undo+" --dry-run", 0, "^would replace invoice/before", "^would replace invoice/changed") // it waits for the archive

	store.SetFault(s3test.Down)
	s.set("changed", 500)
	for i := range 100 {
		s.set(strings.Repeat("k", i+1), 7)
	}
	inGap := func() bool { return strings.Contains(s.expect("backup schedule show -o json", 0), `"gap": true`) }
	s.await("a gap", inGap)
	store.SetFault(nil)
	s.await("the end of the gap", func() bool { return !inGap() })
	afterGap := time.Now().UTC().Format(time.RFC3339Nano)
	s.discount("after")
	s.expect("actor undo invoice --method Discount --until now --yes --since "+afterGap, 0, ": replaced 1$")
	s.expect("actor inspect invoice/after", 0, `"cents": "102"`)

	bad := s.export()
	s.expect(undo+" --yes", cmd.ExitNotFound, "complete only from", "name a backup from before the gap with --from")
	s.expect("actor undo invoice --method Discount --until now --yes --since "+since+" --from "+base,
		cmd.ExitUnavailable, "the archive ends at")
	s.sameAs(bad)

	s.expect(undo+" --yes --from "+base, cmd.ExitFailed, "^skipped invoice/changed", ": replaced 1, skipped 1$")
	s.expect("actor inspect invoice/before", 0, `"cents": "100"`)
	s.sameAs(bad, "before")
}

// A release fails on a state that only the archive has, and only for a while.
func TestRehearsalAtATime(t *testing.T) {
	testkit.Slow(t)
	t.Parallel()
	s := openInvoiceShop(t)
	s.set("a", 100)
	before := s.archive()
	s.discount("a")
	during := time.Now().UTC().Format(time.RFC3339Nano)
	s.set("a", 200)
	s.expect("actor undo invoice --method Discount --dry-run --since "+before, 0) // it waits for the archive
	s.local.Kill()

	release := invoices(actors.Version(2), actors.Upgrade(2, func(p *orderspb.Purchase) error {
		if p.GetCents() == 1 {
			return errors.New("one cent is too little")
		}
		return nil
	}))
	for at, breaks := range map[string]bool{before: false, during: true, "latest": false} {
		want := 0
		if breaks {
			want = cmd.ExitCheck
		}
		var out strings.Builder
		args := []string{"rehearse", s.location, "--seeds", "0", "--at", at}
		code := cmd.Run(t.Context(), args, cmd.Streams{Out: &out, Err: &out}, release)
		if code != want || strings.Contains(out.String(), "upgrade/invoice/v1  1 actor") != breaks {
			t.Errorf("--at %s: exit code %d, want %d:\n%s", at, code, want, &out)
		}
	}
}
