package cmd_test

import (
	"os"
	"strings"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/cmd/internal/exit"
	"github.com/ringmaster/ringmaster/internal/dev/testkit"
)

func TestRestoreAtATime(t *testing.T) {
	testkit.Slow(t)
	s := openInvoiceShop(t)
	empty := openInvoiceShop(t)
	temporary := t.TempDir()
	t.Setenv("TMPDIR", temporary)
	s.set("erased", 100)
	s.archive()
	s.set("damaged", 101)
	good := s.export()
	at := time.Now().UTC().Format(time.RFC3339Nano)
	s.discount("damaged", "new")
	s.expect("actor erase invoice/erased --yes --no-wait", 0)
	s.await("the erasure in the archive", func() bool {
		return !strings.Contains(s.expect("export invoice --at latest --backup "+s.location, 0), `"key":"erased"`)
	})

	restore := "restore " + s.location
	s.expect(restore+" --at latest", exit.Failed, "^--at latest is ", "made from this cluster")
	empty.expect(restore+" --at 2999-01-01", exit.Usage, "in the future", "^  20.*")
	empty.expect(restore+" --at -1h", exit.NotFound, "before the oldest backup", "^  20.*")
	empty.expect(restore+" --dry-run", 0, "the archive has later changes.*add --at latest")
	empty.expect(restore+" --at "+at, 0, "^reached .* and 1 turn$", "^restored backup ", "erase them again.*\n  invoice/erased$")
	empty.sameAs(good)
	if left, err := os.ReadDir(temporary); err != nil || len(left) > 0 {
		t.Errorf("got the temporary files %v, %v", left, err)
	}
}
