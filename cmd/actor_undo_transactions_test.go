package cmd_test

import (
	"context"
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/emptypb"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster"
	"github.com/ringmaster/ringmaster/cmd"
	"github.com/ringmaster/ringmaster/internal/dev/testkit"
)

var (
	coinsPay    = actors.NewCommand[*wrapperspb.StringValue, *emptypb.Empty]("coins", "Pay")
	coinsAdd    = actors.NewCommand[*wrapperspb.Int64Value, *emptypb.Empty]("coins", "Add")
	feesCollect = actors.NewCommand[*wrapperspb.Int64Value, *emptypb.Empty]("fees", "Collect")
)

// coinGame has wallets whose payments take 10 coins: 9 for the receiver, and 1 for the payer's fees. All numbers add up
// to zero, except that a bad release gives the receiver a bonus.
type coinGame struct {
	*invoiceShop
	bonus atomic.Int64
}

func openCoinGame(t *testing.T, nodes, wallets int) (g *coinGame, since string) {
	type tx = *actors.Tx[*wrapperspb.Int64Value]
	add := func(tx tx, m *wrapperspb.Int64Value) (*emptypb.Empty, error) {
		tx.State.Value += m.GetValue()
		return nil, nil
	}
	g = &coinGame{}
	pay := func(tx tx, to *wrapperspb.StringValue) (*emptypb.Empty, error) {
		feesCollect.Send(tx, tx.Actor().Key, wrapperspb.Int64(1), actors.Atomic())
		coinsAdd.Send(tx, to.GetValue(), wrapperspb.Int64(9+g.bonus.Load()), actors.Atomic())
		return add(tx, wrapperspb.Int64(-10))
	}
	g.invoiceShop = openShop(t, nodes, cluster.Config{Partitions: 4, SeparateLogs: nodes == 1, Behaviors: []*actors.Behavior{
		actors.Define("coins", actors.On(coinsPay, pay), actors.On(coinsAdd, add)), actors.Define("fees", actors.On(feesCollect, add)),
	}})
	for i := range wallets {
		g.transfer(i, (i+1)%wallets)
	}
	return g, g.archive()
}

func (g *coinGame) transfer(from, to int) { g.payKey(fmt.Sprint(from), fmt.Sprint(to)) }

func (g *coinGame) payKey(from, to string) {
	client := g.local.Nodes()[0].Client()
	if _, err := coinsPay.Call(g.t.Context(), client, from, wrapperspb.String(to)); err != nil {
		g.t.Error(err)
	}
}

func (g *coinGame) numbers() string {
	return g.expect("export coins --quiet", 0) + g.expect("export fees --quiet", 0)
}

func (g *coinGame) wantNumbers(want string) {
	g.t.Helper()
	if got := g.numbers(); got != want {
		g.t.Fatalf("got:\n%s\nwant:\n%s", got, want)
	}
}

func (g *coinGame) wantTotal(want int) {
	g.t.Helper()
	got := 0
	for _, line := range exportedNumber.FindAllStringSubmatch(g.numbers(), -1) {
		n, _ := strconv.Atoi(line[2])
		got += n
	}
	if got != want {
		g.t.Fatalf("the total is %d, want %d", got, want)
	}
}

// runUntil runs a command, calls a function when it first prints a text, and returns the exit code and all output.
func (g *coinGame) runUntil(command, text string, then func(interrupt func())) (int, string) {
	ctx, interrupt := context.WithCancel(g.t.Context())
	defer interrupt()
	out := &listener{text: text, heard: sync.OnceFunc(func() { then(interrupt) })}
	code := cmd.Run(ctx, append(strings.Fields(command), "--addr", g.addrs), cmd.Streams{Out: out, Err: out}, purses()...)
	return code, out.String()
}

func payPeriod(since string) string {
	return " --method Pay --since " + since + " --until " + time.Now().UTC().Format(time.RFC3339Nano)
}

// Concurrent local transactions of one actor share their log entries.
func TestUndoTellsLocalTransactionsApart(t *testing.T) {
	testkit.Slow(t)
	t.Parallel()
	g, since := openCoinGame(t, 1, 3)
	before := g.numbers()
	var payers sync.WaitGroup
	for i := range 30 {
		payers.Go(func() { g.payKey(fmt.Sprint("{t}", i%3), fmt.Sprint("{t}", (i+1)%3)) })
	}
	payers.Wait()
	g.expect("actor undo coins --yes"+payPeriod(since), 0, "transactions: undid 30$")
	g.wantNumbers(before)
}

func TestUndoKeepsTransactionsWhole(t *testing.T) {
	testkit.Slow(t)
	t.Parallel()
	g, since := openCoinGame(t, 1, 9)
	g.transfer(0, 1)
	g.transfer(2, 3)
	g.transfer(4, 5)
	g.transfer(6, 7)
	undo := "actor undo coins" + payPeriod(since)
	g.transfer(1, 8)
	bad := g.numbers()

	g.expect(undo+" --dry-run --except coins/5", 0,
		`^would skip transaction \[coins/0 Pay, fees/0 Collect, coins/1 Add\] of .*: coins/1 changed again by Pay`,
		`^would skip transaction \[coins/4 .*: --except names coins/5`, "^would replace fees/2", "^would exclude coins/5",
		"transactions: would undo 2, would skip 2;", "to repair these actors: .* --except coins/5")
	g.expect(undo+" --dry-run --overwrite", 0, "transactions: would undo 3, would skip 1;")
	g.expect(undo+" --dry-run --only coins/2", 0, ": would replace 3; transactions: would undo 1;")
	g.expect(undo+" --dry-run --split-transactions", 0, "undoes it at coins/0, but not at fees/0, coins/1$", "would split 4;")
	g.expect(undo+" --except 5", cmd.ExitUsage, "KIND/KEY")
	g.expect("actor restore coins --yes --at "+since, cmd.ExitCheck, "at coins/0, coins/1, but not at fees/0$", "split 5 transactions")
	g.wantNumbers(bad)

	out := g.expect(undo+" --yes", cmd.ExitFailed, "replaced 9, skipped 3; transactions: undid 3, skipped 1$")
	g.wantTotal(0)
	g.expect(undoCommand.FindStringSubmatch(out)[1], 0)
	g.wantNumbers(bad)

	code, out := g.runUntil(undo+" --yes", "starting repair", func(func()) { g.transfer(8, 3) })
	if code != cmd.ExitFailed || !strings.Contains(out, "coins/3 changed again after") || !strings.Contains(out, "undid 2, skipped 2") {
		t.Errorf("with a payment between plan and write: exit code %d:\n%s", code, out)
	}
	g.wantTotal(0)

	g.expect("actor erase coins/1 --yes --no-wait", 0)
	if out := g.expect(undo+" --yes --overwrite", cmd.ExitFailed, "^left out coins/1"); strings.Contains(out, "coins/1 keeps") {
		t.Errorf("the output has erased data:\n%s", out)
	}
	g.expect("actor inspect coins/1", cmd.ExitNotFound)
}

func TestRepairOfTransactionsInTwoRunsCanBeUndone(t *testing.T) {
	testkit.Slow(t)
	t.Parallel()
	g, since := openCoinGame(t, 1, 4)
	g.transfer(0, 1)
	g.transfer(2, 3)
	bad := g.numbers()
	undo := "actor undo coins --yes" + payPeriod(since)
	g.expect(undo+" --only coins/0", 0, "transactions: undid 1$")
	g.undoRepairs(g.expect(undo, 0, "transactions: undid 1$"), 2)
	g.wantNumbers(bad)
}

// The payments link more actors than one transaction can have.
func TestInterruptedUndoSplitsNothing(t *testing.T) {
	testkit.Slow(t)
	t.Parallel()
	g, since := openCoinGame(t, 1, 20)
	good := g.numbers()
	for i := range 20 {
		g.transfer(i, i+1)
		g.transfer(i+1, 0)
	}
	undo := "actor undo coins --yes" + payPeriod(since)
	_, out := g.runUntil(undo, "undid transaction [coins/9 ", func(interrupt func()) { interrupt() })
	if !strings.Contains(out, "incomplete") {
		t.Fatalf("the repair was not interrupted:\n%s", out)
	}
	g.wantTotal(0)
	g.transfer(2, 1)
	g.expect(undo+" --overwrite", 0, "^unchanged coins/20: an earlier repair", "a later change that --overwrite discards")
	g.wantNumbers(good)
	g.transfer(1, 2)
	g.expect(undo, 0, ": unchanged 42$")
}

func TestUndoWhilePlayersPay(t *testing.T) {
	testkit.Slow(t)
	t.Parallel()
	const wallets, bonus = 40, 5
	g, since := openCoinGame(t, 3, wallets)
	g.bonus.Store(bonus)
	for i := range 3 * wallets {
		g.transfer(7*i%wallets, (7*i+1+i%3)%wallets)
	}
	g.bonus.Store(0)
	undo := "actor undo coins" + payPeriod(since)

	var players sync.WaitGroup
	var stopped atomic.Bool
	stop := func() {
		stopped.Store(true)
		players.Wait()
	}
	defer stop()
	play := func(first, count int) {
		g.transfer(first, first+1)
		players.Go(func() {
			for i := 0; !stopped.Load(); i++ {
				g.transfer(first+i%count, first+(i+1)%count)
			}
		})
	}
	play(0, 5)
	advice := regexp.MustCompile(`to repair these actors: ringmaster (.*)`).FindStringSubmatch(g.expect(undo+" --dry-run", 0, "to repair"))
	code, out := g.runUntil(advice[1], "undid transaction", func(func()) { play(5, 15) })
	stop()

	undone := strings.Count(out, "undid transaction [")
	left := strings.Count(out, "skipped transaction [")
	if code != cmd.ExitFailed || undone == 0 || undone+left != 3*wallets {
		t.Fatalf("exit code %d, with %d undone and %d skipped of %d payments:\n%s", code, undone, left, 3*wallets, out)
	}
	t.Logf("undid %d payments and named %d", undone, left)
	g.wantTotal(bonus * left)

	// The listed changes are all that a correction needs.
	_, out, _ = g.interrupted("", strings.Fields(undo+" --dry-run -o json")...)
	for _, line := range repairLines(t, out) {
		for _, turn := range line.Turns {
			if line.Action == "skipped" {
				g.correct(turn.Actor, turn.Changes[0])
			}
		}
	}
	g.wantTotal(0)
}

// correct reverts a change with a command.
func (g *coinGame) correct(actor string, c fieldChange) {
	before, _ := strconv.Atoi(c.Before)
	after, _ := strconv.Atoi(c.After)
	kind, key, _ := strings.Cut(actor, "/")
	add := coinsAdd
	if kind == "fees" {
		add = feesCollect
	}
	if _, err := add.Call(g.t.Context(), g.local.Nodes()[0].Client(), key, wrapperspb.Int64(int64(before-after))); err != nil {
		g.t.Fatal(err)
	}
}

func TestUndoSurvivesAFailover(t *testing.T) {
	testkit.Slow(t)
	t.Parallel()
	const wallets = 12
	g, since := openCoinGame(t, 3, wallets)
	good := g.numbers()
	g.bonus.Store(5)
	for i := range 2 * wallets {
		g.transfer(i%wallets, (i+1)%wallets)
	}
	undo := "actor undo coins --yes" + payPeriod(since)
	victim := g.local.Names()[1]
	_, first := g.runUntil(undo, "undid transaction [coins/9 ", func(interrupt func()) { interrupt() })
	code, second := g.runUntil(undo, "undid transaction [coins/3 ", func(func()) {
		if err := g.local.Kill(victim); err != nil {
			t.Error(err)
		}
	})
	if n := strings.Count(first+second, "undid transaction ["); code != 0 || n != 2*wallets || strings.Contains(first, "no actors") {
		t.Fatalf("exit code %d, with %d of %d payments undone:\n%s%s", code, n, 2*wallets, first, second)
	}
	g.wantNumbers(good)
	g.expect(undo, 0, ": unchanged 24$")
	g.wantNumbers(good)
}

func TestUndoLimitsItsMemory(t *testing.T) {
	testkit.Slow(t)
	t.Parallel()
	g, since := openCoinGame(t, 1, 10)
	good := g.numbers()
	for i := range 10 {
		g.transfer(i, i^1)
	}
	bad := g.numbers()
	undo := "actor undo coins --yes --memory "
	for _, flags := range []string{"1KiB", "30KiB", "1KiB --split-transactions"} {
		g.expect(undo+flags+payPeriod(since), cmd.ExitCheck, "of memory, so nothing was changed")
	}
	g.expect("actor restore coins --yes --memory 1KiB --at "+since, cmd.ExitCheck, "more than 1.0 KiB of memory")
	g.wantNumbers(bad)
	g.expect(undo+"30KiB --only coins/0 --only coins/1"+payPeriod(since), 0, "transactions: undid 2$")
	g.expect(undo+"1MiB"+payPeriod(since), 0, "transactions: undid 8$")
	g.wantNumbers(good)
}
