package cmd_test

import (
	"strings"
	"testing"

	"github.com/ringmaster/ringmaster/internal/dev/testkit"
)

func TestScheduleWarnsOfAnotherClustersLocation(t *testing.T) {
	testkit.Slow(t)
	t.Parallel()
	first := openInvoiceShop(t)
	first.archive()
	set := "backup schedule set " + first.location + " --every 12h"
	if out := first.expect(set, 0); strings.Contains(out, "another cluster") {
		t.Errorf("the cluster warns of its own backups:\n%s", out)
	}
	openInvoiceShop(t).expect(set, 0, "^warning: .* has backups of another cluster")
}
