package cmd_test

import (
	"encoding/json"
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/cluster"
	"github.com/ringmaster/ringmaster/cmd"
	"github.com/ringmaster/ringmaster/examples/bank"
	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/internal/dev/testkit"
)

// archivedBank has accounts of 100 with the keys 0, 1 and so on. restore puts them back to that.
type archivedBank struct {
	coinGame
	restore, opened string
}

func openArchivedBank(t *testing.T, accounts int) *archivedBank {
	b := &archivedBank{}
	b.invoiceShop = openShop(t, 1, cluster.Config{Partitions: 2, SeparateLogs: true, Behaviors: []*actors.Behavior{bank.Behavior()}})
	for i := range accounts {
		b.open(i)
	}
	b.restore = "actor restore account --yes --at " + b.archive()
	b.opened = b.accounts()
	return b
}

func (b *archivedBank) open(key int) {
	b.expect(fmt.Sprintf(`call account/%d Open {"deposit":100}`, key), 0)
}

func (b *archivedBank) pay(from, to, amount int) {
	b.expect(fmt.Sprintf(`call account/%d Pay {"amount":%d,"to":"%d"}`, from, amount, to), 0)
}

func (b *archivedBank) accounts() string { return b.expect("export account --quiet", 0) }

func (b *archivedBank) wantSum(want int) {
	b.t.Helper()
	got := 0
	for _, match := range regexp.MustCompile(`"balance":"(\d+)"`).FindAllStringSubmatch(b.accounts(), -1) {
		n, _ := strconv.Atoi(match[1])
		got += n
	}
	if got != want {
		b.t.Fatalf("the sum is %d, want %d", got, want)
	}
}

func (b *archivedBank) wantAccounts(want string) {
	b.t.Helper()
	if got := b.accounts(); got != want {
		b.t.Fatalf("got:\n%s\nwant:\n%s", got, want)
	}
}

func TestRestoreOfActorsInTransactions(t *testing.T) {
	testkit.Slow(t)
	t.Parallel()
	b := openArchivedBank(t, 3)
	b.pay(0, 1, 30)
	b.expect(b.restore+" --except account/1", cmd.ExitCheck, "at account/0, but not at account/1$")
	out := b.expect(b.restore+" --only account/0 --only account/1", 0, ": replaced 2; transactions: undid 1$")
	b.wantAccounts(b.opened)
	b.pay(1, 2, 30)
	b.expect(undoCommand.FindStringSubmatch(out)[1], cmd.ExitFailed, "^skipped transaction .*: account/1 changed again by Pay")
	b.wantSum(300)

	// The payment changes an actor with a later transaction, and one that has its saved data.
	code, out := b.runUntil(b.restore, "starting repair", func(func()) { b.pay(2, 0, 7) })
	if code != cmd.ExitFailed || !strings.Contains(out, "skipped transaction [account/1 Pay") || !strings.Contains(out, ": skipped 3;") {
		t.Errorf("with a payment during the restore: exit code %d:\n%s", code, out)
	}
	b.wantSum(300)
	b.expect(b.restore, 0, ": replaced 3; transactions: undid 2$")
	b.wantAccounts(b.opened)
}

// The last actor's turn commits a transaction. The first actor logs its turn later, and the restore's time may lie between the two.
func TestRestoreToTheMiddleOfTransaction(t *testing.T) {
	testkit.Slow(t)
	t.Parallel()
	receiver := 2
	for ring.Partition("account", strconv.Itoa(receiver), 2) == ring.Partition("account", "0", 2) {
		receiver++
	}
	b := openArchivedBank(t, receiver+1)
	b.pay(0, receiver, 30)
	want := b.accounts()
	var history apitypes.HistoryView
	out := b.expect(fmt.Sprintf("actor history account/%d --limit 1 -o json", receiver), 0)
	if err := json.Unmarshal([]byte(out), &history); err != nil {
		t.Fatal(err)
	}
	b.pay(0, 1, 7)
	b.expect("actor restore account --yes --at "+history.Turns[0].Time.Format(time.RFC3339Nano), 0, "; transactions: undid 1$")
	b.wantAccounts(want)
}

func TestRestoreWithoutConditions(t *testing.T) {
	testkit.Slow(t)
	t.Parallel()
	b := openArchivedBank(t, 3)
	code, out := b.runUntil(b.restore, "starting repair", func(func()) { b.pay(0, 1, 30) })
	if code != cmd.ExitFailed || !strings.Contains(out, "split transaction [account/0 Pay") {
		t.Errorf("with the kind's first transaction during the restore: exit code %d:\n%s", code, out)
	}
	b.pay(0, 1, 30)
	out = b.expect(b.restore+" --split-transactions", 0, ": replaced 2, unchanged 1$")
	b.expect(b.restore, 0, ": unchanged 3$")
	b.pay(1, 2, 30)
	b.expect(undoCommand.FindStringSubmatch(out)[1], cmd.ExitCheck, "could split transactions")
}

// The payments link more actors than one transaction can have.
func TestInterruptedRestoreSplitsNothing(t *testing.T) {
	testkit.Slow(t)
	t.Parallel()
	const accounts = 20
	b := openArchivedBank(t, accounts)
	b.open(accounts)
	b.open(accounts + 1)
	for i := range accounts + 1 {
		b.pay(i, i+1, i+1)
	}
	b.expect("actor delete account/21 --yes", 0)
	paid := b.accounts()
	restore := b.restore + " --delete-new"
	b.expect(restore+" --dry-run", 0, "^would delete account/20: not in the backup$",
		": would replace 20, would delete 1, unchanged 1; transactions: would undo 21;")
	out := b.expect(restore, 0, "^deleted account/20: not in the backup$", ": replaced 20, deleted 1, unchanged 1; transactions: undid 21$")
	b.wantAccounts(b.opened)
	b.expect(undoCommand.FindStringSubmatch(out)[1], 0)
	b.wantAccounts(paid)

	_, out = b.runUntil(restore, "undid transaction [account/9 ", func(interrupt func()) { interrupt() })
	if !strings.Contains(out, "incomplete") {
		t.Fatalf("the restore was not interrupted:\n%s", out)
	}
	b.wantSum(100 * (accounts + 2))
	b.expect(restore, 0, "transactions: undid 9$")
	b.wantAccounts(b.opened)
}
