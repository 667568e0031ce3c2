package cmd_test

import (
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/cmd"
	"github.com/ringmaster/ringmaster/examples/orders/orderspb"
	"github.com/ringmaster/ringmaster/internal/dev/testkit"
)

const customerMarker = "Marker-Of-A-Customer"

// searchingOutput searches the temporary files whenever a command prints. The command waits, so its files are still open.
type searchingOutput struct {
	watch *testkit.TempWatch
	mu    sync.Mutex
	text  strings.Builder
	// searched is the largest size of all files at one time.
	searched int
}

func (o *searchingOutput) Write(p []byte) (int, error) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.searched = max(o.searched, o.watch.Refuse(customerMarker))
	return o.text.Write(p)
}

func TestTemporaryFilesHaveNoPlainText(t *testing.T) {
	testkit.Slow(t)
	s := openInvoiceShop(t)
	customer := strings.Repeat(customerMarker, 100)
	set := func(key string) {
		if _, err := setInvoice.Call(t.Context(), s.local.Nodes()[0].Client(), key, &orderspb.Purchase{Customer: customer}); err != nil {
			t.Fatal(err)
		}
	}
	set("backed-up")
	since := s.archive()
	set("archived")
	s.discount("backed-up", "archived")
	until := time.Now().UTC().Format(time.RFC3339Nano)

	watch := testkit.WatchTemp(t)
	for _, command := range []string{
		"actor undo invoice --method Discount --dry-run --since " + since + " --until " + until, // it waits for the archive
		"actor undo invoice --method Set --overwrite --dry-run --since " + since + " --until " + until,
		"actor restore invoice --dry-run --from " + s.location,
		"actor restore invoice --dry-run --at " + since,
		"export invoice",
		"export invoice --backup " + s.location + " --at " + until,
	} {
		out := &searchingOutput{watch: watch}
		args := append(strings.Fields(command), "--addr", s.addrs)
		code := cmd.Run(t.Context(), args, cmd.Streams{In: strings.NewReader(""), Out: out, Err: out}, invoices())
		if code != 0 || out.searched < len(customer) {
			t.Errorf("%s: exit code %d after a search of %d bytes; want 0, and a state:\n%s", command, code, out.searched, &out.text)
		}
	}
}
