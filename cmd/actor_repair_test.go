package cmd_test

import (
	"testing"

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
	bad, undo := s.export(), "actor undo invoice --method Discount --yes --since "+since
	restore := "actor restore invoice --yes --at " + since

	s.expect(undo+" --until 2999-01-01", cmd.ExitUsage, "--until 2999-01-01 is in the future")
	undo += " --until now"
	for _, command := range []string{undo, restore} {
		s.expect(command+" --except invoice/Ann", cmd.ExitNotFound, `--except "invoice/Ann" names no actor`)
		s.expect(command+" --except invoices/ann", cmd.ExitNotFound, `--except "invoices/ann" names no actor`)
		s.expect(command+" --only invoice/ann --only invoice/*", cmd.ExitNotFound, `--only "invoice/\*" names no actor`)
		s.expect(command+" --except invoice/ann --except invoice/deleted --except invoice/idle", 0, "^excluded invoice/deleted")
	}
	s.sameAs(bad)
}
