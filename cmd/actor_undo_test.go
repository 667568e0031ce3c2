package cmd_test

import (
	"cmp"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster"
	"github.com/ringmaster/ringmaster/cmd"
	"github.com/ringmaster/ringmaster/examples/orders/orderspb"
	"github.com/ringmaster/ringmaster/internal/backups"
	"github.com/ringmaster/ringmaster/internal/dev/testkit"
)

var (
	setInvoice      = actors.NewCommand[*orderspb.Purchase, *orderspb.Purchase]("invoice", "Set")
	discountInvoice = actors.NewCommand[*orderspb.Purchase, *orderspb.Purchase]("invoice", "Discount")
	invoiceNotes    = actors.NewBucket[*orderspb.Purchase]("notes")
)

// invoices is a bad release: Discount sets the amount to 1, and deletes the invoices of 13 cents.
func invoices(options ...actors.Option) *actors.Behavior {
	return actors.Define("invoice", append(options, actors.Index("cents"),
		actors.On(setInvoice, func(tx *actors.Tx[*orderspb.Purchase], m *orderspb.Purchase) (*orderspb.Purchase, error) {
			tx.State.Cents = m.GetCents()
			tx.State.Customer = m.GetCustomer()
			invoiceNotes.Put(tx, "set", &orderspb.Purchase{Cents: m.GetCents()})
			return nil, nil
		}),
		actors.On(discountInvoice, func(tx *actors.Tx[*orderspb.Purchase], m *orderspb.Purchase) (*orderspb.Purchase, error) {
			if tx.State.GetCents() == 13 {
				tx.Delete()
				return nil, nil
			}
			tx.State.Cents = 1
			invoiceNotes.Delete(tx, "set")
			invoiceNotes.Put(tx, "discount", m)
			tx.Emit(m)
			return nil, nil
		}))...)
}

// invoiceShop is a node with invoices whose log is archived.
type invoiceShop struct {
	operator
	local    *cluster.Local
	location string
}

func openInvoiceShop(t *testing.T) *invoiceShop {
	return openShop(t, 1, cluster.Config{Partitions: 4, Behaviors: []*actors.Behavior{invoices()}})
}

// openShop is openInvoiceShop for any behaviors.
func openShop(t *testing.T, nodes int, cfg cluster.Config) *invoiceShop {
	s := &invoiceShop{location: t.TempDir()}
	cfg.Listen = "127.0.0.1:0"
	cfg.Dir = cmp.Or(cfg.Dir, t.TempDir())
	cfg.Logger = slog.New(slog.DiscardHandler)
	var err error
	s.local, err = cluster.StartLocal(t.Context(), nodes, cfg)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { s.local.Kill() })
	if err := s.local.Ready(t.Context()); err != nil {
		t.Fatal(err)
	}
	s.operator = operator{t, s.local.Addrs()[0]}
	return s
}

// archive switches the archive on, and returns a time from which it is complete.
func (s *invoiceShop) archive() string {
	s.expect("backup schedule set "+s.location+" --every 24h --log-every 1s", 0)
	s.await("a recovery point", func() bool { return strings.Contains(s.expect("backup schedule show -o json", 0), "recovery_point") })
	return time.Now().UTC().Format(time.RFC3339Nano)
}

func (s *invoiceShop) await(what string, done func() bool) {
	s.t.Helper()
	commandPoll.Until(s.t, what, done)
}

// expect runs a command, checks its exit code and that it prints some patterns, and returns all its output.
func (s *invoiceShop) expect(command string, code int, patterns ...string) string {
	s.t.Helper()
	got, out, said := s.interrupted("", strings.Fields(command)...)
	for _, pattern := range append(patterns, "") {
		if got != code || !regexp.MustCompile("(?m)"+pattern).MatchString(out+said) {
			s.t.Fatalf("%s: exit code %d, want %d and %q:\n%s%s", command, got, code, pattern, out, said)
		}
	}
	return out + said
}

func (s *invoiceShop) set(key string, cents int64) {
	// The state is large enough to be logged as differences.
	request := &orderspb.Purchase{Cents: cents, Customer: strings.Repeat("x", 2000)}
	if _, err := setInvoice.Call(s.t.Context(), s.local.Nodes()[0].Client(), key, request); err != nil {
		s.t.Fatal(err)
	}
}

func (s *invoiceShop) discount(keys ...string) {
	for _, key := range keys {
		if _, err := discountInvoice.Call(s.t.Context(), s.local.Nodes()[0].Client(), key, &orderspb.Purchase{}); err != nil {
			s.t.Fatal(err)
		}
	}
}

// sameAs fails unless the lines of an export, without those of some actors, are those of an earlier one.
func (s *invoiceShop) sameAs(export string, except ...string) {
	s.t.Helper()
	without := regexp.MustCompile(`(?m)^\{"kind":"invoice","key":"(` + strings.Join(except, "|") + `)".*\n`)
	if got := s.export(); without.ReplaceAllString(got, "") != without.ReplaceAllString(export, "") {
		short := strings.NewReplacer(strings.Repeat("x", 2000), "x")
		s.t.Fatalf("got:\n%s\nwant, except for %v:\n%s", short.Replace(got), except, short.Replace(export))
	}
}

func (s *invoiceShop) export() string { return s.expect("export invoice --quiet", 0) }

var undoCommand = regexp.MustCompile(`to undo this repair: ringmaster (actor undo \S+ --repair (\S+) .*)`)

// undoRepairs runs the commands that undo a repair and the earlier runs that its output names.
func (s *invoiceShop) undoRepairs(output string, want int) {
	s.t.Helper()
	commands := regexp.MustCompile(`ringmaster (actor undo \S+ --repair .*)`).FindAllStringSubmatch(output, -1)
	if len(commands) != want {
		s.t.Fatalf("got %d commands, want %d:\n%s", len(commands), want, output)
	}
	for _, command := range commands {
		s.expect(command[1], 0)
	}
}

func TestRepairInTwoRunsCanBeUndone(t *testing.T) {
	testkit.Slow(t)
	t.Parallel()
	s := openInvoiceShop(t)
	s.set("a", 100)
	s.set("b", 200)
	s.archive()
	since := time.Now().UTC().Format(time.RFC3339Nano)
	s.discount("a", "b")
	bad := s.export()
	undo := "actor undo invoice --yes --method Discount --since " + since + " --until " + time.Now().UTC().Format(time.RFC3339Nano)
	s.expect(undo+" --only invoice/a", 0, "replaced 1")
	s.undoRepairs(s.expect(undo, 0, "replaced 1, unchanged 1"), 2)
	s.sameAs(bad)
}

func TestUndoOfABadRelease(t *testing.T) {
	testkit.Slow(t)
	t.Parallel()
	s := openInvoiceShop(t)
	s.expect("actor undo invoice --method Discount --since 1m", cmd.ExitNotFound, "does not archive its log")
	for i, key := range []string{"again", "damaged", "healthy", "earlier", "erased"} {
		s.set(key, int64(100+i))
	}
	s.set("deleted", 13)
	s.archive()
	s.discount("earlier")
	good := s.export()
	since := time.Now().UTC().Format(time.RFC3339Nano)
	s.discount("again", "damaged", "damaged", "deleted", "erased", "new")
	s.set("again", 500)
	s.expect("actor erase invoice/erased --yes --no-wait", 0)
	bad := s.export()
	undo := "actor undo invoice --method Discount --since " + since

	s.expect(undo+" --yes", cmd.ExitUsage, "--until is missing")
	listed := s.expect(undo, cmd.ExitUsage, "^would skip invoice/again: changed again by Set at ",
		`^would replace invoice/damaged: state, bucket entries \(1 written, 1 removed\)\n  cents: 1 -> 101$`,
		"^would create invoice/deleted", "^would leave out invoice/erased: it was erased at", "^would delete invoice/new",
		"5 events", "this changes 3 actors; to confirm: ")
	confirmed := regexp.MustCompile(`to confirm: ringmaster (.*)`).FindStringSubmatch(listed)[1]
	s.expect("actor undo invoice --method discount --until latest --since "+since, cmd.ExitNotFound, `\[Discount, Set, erase\]`)
	s.expect("actor undo invoice --method Discount --until latest --since 1h", cmd.ExitNotFound, "complete only from")
	s.sameAs(bad)

	repair := undoCommand.FindStringSubmatch(s.expect(undo+" --until latest --yes", cmd.ExitFailed,
		": replaced 1, created 1, deleted 1, skipped 1, left out 1$", "to undo this repair"))
	s.sameAs(good, "again", "erased")
	s.expect("actors invoice --where cents=101", 0, "damaged")
	s.expect("actor history invoice/damaged --diff --limit 1", 0, "repair "+repair[2]+" by ", `notes\["set"\]: set \{cents:101\}`)
	s.await("the audit log", func() bool {
		response, err := http.Get("http://" + s.addrs + "/v1/audit?since=1h")
		if err != nil {
			t.Fatal(err)
		}
		defer response.Body.Close()
		log, _ := io.ReadAll(response.Body)
		return strings.Contains(string(log), "(repair "+repair[2]+")")
	})

	s.expect(repair[1], 0, ": replaced 1, created 1, deleted 1$")
	s.sameAs(bad)
	s.expect("actor history invoice/damaged --diff --since "+since, 0,
		`Discount by .*, version 2\n  cents: 101 -> 1\n  bucket notes\["discount"\]: set \{\}\n  bucket notes\["set"\]: removed$`)
	if out := s.expect("actor history invoice/erased --states --since 1h", 0, "was erased at"); strings.Contains(out, "cents") {
		t.Errorf("the history has erased data:\n%s", out)
	}

	// A repetition spares what happened after the period and after the repair, even with --overwrite.
	s.discount("healthy")
	s.expect(confirmed, cmd.ExitFailed, ": replaced 1, created 1, deleted 1, skipped 1, left out 1$")
	s.set("damaged", 600)
	s.expect(confirmed+" --overwrite", 0, "^replaced invoice/again: overwriting its changes by Set",
		": replaced 1, unchanged 3, left out 1$")
	s.sameAs(good, "damaged", "erased", "healthy")
	s.expect("actor inspect invoice/healthy", 0, `"cents": "1"`)
	s.expect("actor inspect invoice/damaged", 0, `"cents": "600"`)
	s.expect("actor inspect invoice/erased", cmd.ExitNotFound)
}

func TestRestoreOfActorsAtATime(t *testing.T) {
	testkit.Slow(t)
	t.Parallel()
	s := openInvoiceShop(t)
	s.set("erased", 100)
	s.archive()
	s.set("damaged", 101)
	good := s.export()
	at := time.Now().UTC().Format(time.RFC3339Nano)
	s.discount("damaged", "new")
	s.expect("actor erase invoice/erased --yes --no-wait", 0)
	bad := s.export()
	s.expect("actor undo invoice --method Discount --dry-run --since "+at, 0) // it waits for the archive

	out := s.expect("actor restore invoice --delete-new --yes --at "+at, 0,
		"^left out invoice/erased", ": replaced 1, deleted 1, left out 1$", "in the archive: --at ", "to undo this repair")
	s.sameAs(good, "erased")
	s.expect(undoCommand.FindStringSubmatch(out)[1], 0)
	s.sameAs(bad)
	s.expect("actor restore invoice/erased --include-erased --yes --at "+at, 0, "^created invoice/erased: .*brings back erased data")
	s.expect("actor restore invoice --quiet --dry-run --from "+s.location, 0)
	s.expect("actor erase invoice/erased --yes --no-wait", 0)
	s.expect("actor restore invoice --quiet --dry-run --from "+s.location, 0, "^warning: this can bring back actors that were erased")

	other := openInvoiceShop(t)
	backup := strings.Fields(s.expect("backup schedule show -o name", 0))[0]
	for from, want := range map[string]string{s.location: "no complete backup of the cluster", backup: "belongs to another cluster"} {
		if code, _, said := other.interrupted("", strings.Fields(fmt.Sprint("actor undo invoice --method Discount --since ", at,
			" --from ", from))...); code == 0 || !strings.Contains(said, want) {
			t.Errorf("--from %s: exit code %d, want %q:\n%s", from, code, want, said)
		}
	}
}

func TestUndoSpansAChangeOfKeys(t *testing.T) {
	testkit.Slow(t)
	t.Parallel()
	s := openInvoiceShop(t)
	newKey := func() (flag string) {
		identity, recipient, err := backups.NewKey()
		file := filepath.Join(t.TempDir(), "key")
		if err := cmp.Or(err, os.WriteFile(file, []byte(identity), 0o600)); err != nil {
			t.Fatal(err)
		}
		s.expect("backup schedule set "+s.location+" --every 24h --log-every 1s --recipient "+recipient, 0)
		return " --identity-file " + file
	}
	s.set("a", 100)
	oldKey := newKey()
	good := s.export()
	since := s.archive()
	s.discount("a")
	key := newKey()
	s.await("a base backup for the new key alone", func() bool {
		s.discount("b")
		code, _, _ := s.interrupted("", strings.Fields("actor undo invoice --method Discount --dry-run --since 1ms"+key)...)
		return code == 0 || code == cmd.ExitNotFound
	})
	undo := "actor undo invoice --method Discount --until now --yes --since " + since
	s.expect(undo+oldKey, cmd.ExitForbidden, "--identity-file")
	s.expect(undo+oldKey+key, 0)
	s.sameAs(good)
}

func TestUndoShowsUpgradedStates(t *testing.T) {
	testkit.Slow(t)
	t.Parallel()
	dir := t.TempDir()
	s := openShop(t, 1, cluster.Config{Dir: dir, Partitions: 2, Behaviors: []*actors.Behavior{invoices()}})
	s.set("a", 7)
	since := s.archive()
	s.discount("a")
	s.local.Kill()
	inMills := actors.Upgrade(2, func(p *orderspb.Purchase) error {
		p.Cents *= 10
		return nil
	})
	s = openShop(t, 1, cluster.Config{Dir: dir, Partitions: 2, Behaviors: []*actors.Behavior{invoices(actors.Version(2), inMills)}})
	s.expect("actor undo invoice --method Discount --dry-run --since "+since, 0, "cents: 10 -> 70$")
	s.expect("actor restore invoice/a --dry-run --at "+since, 0, "cents: 10 -> 70$")
	s.discount("a")
	s.local.Kill()
	s = openShop(t, 1, cluster.Config{Dir: dir, Partitions: 2, Behaviors: []*actors.Behavior{invoices()}})
	s.expect("actor undo invoice --method Discount --dry-run --since "+since, 0, "a state has version 2, but is shown with .* version 1")
}
