package cluster

import (
	"fmt"
	"io"
	"net/http"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/cluster/api"
	"github.com/ringmaster/ringmaster/examples/bank"
	"github.com/ringmaster/ringmaster/examples/bank/bankpb"
	"github.com/ringmaster/ringmaster/internal/dev/testkit"
)

// accountIn returns the key of an account in a partition.
func accountIn(partition uint64, partitions int) string {
	for i := 0; ; i++ {
		if ring.Partition("account", account(i), uint32(partitions)) == partition {
			return account(i)
		}
	}
}

// httpText returns the status and the body of the response to a request without a body.
func httpText(t *testing.T, method string, n *Node, path string) string {
	t.Helper()
	req, err := http.NewRequestWithContext(t.Context(), method, "http://"+n.Addr()+path, nil)
	if err != nil {
		t.Fatal(err)
	}
	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		t.Fatal(err)
	}
	defer resp.Body.Close()
	body, err := io.ReadAll(resp.Body)
	if err != nil {
		t.Fatal(err)
	}
	return fmt.Sprint(resp.StatusCode, " ", string(body))
}

func reportsAlert(t *testing.T, n *Node, name string) bool {
	t.Helper()
	status, err := n.status.Status(t.Context())
	return err == nil && slices.ContainsFunc(status.Alerts, func(a api.Alert) bool { return a.Name == name })
}

func openAccount(t *testing.T, n *Node, key string) {
	t.Helper()
	if _, err := bank.Open.Call(within(t, patience), n.Client(), key, &bankpb.OpenRequest{Deposit: 100}); err != nil {
		t.Fatal(err)
	}
}

func awaitBalance(t *testing.T, n *Node, key string, want int64) {
	t.Helper()
	(&vault{t: t}).until(fmt.Sprintf("%s has %d", key, want), func() string {
		if got, err := bank.Balance.Call(t.Context(), n.Client(), key, &bankpb.BalanceRequest{}); err != nil || got.GetBalance() != want {
			return fmt.Sprint(got, err)
		}
		return ""
	})
}

// checkPartialList checks that a node lists the account kept only if the client accepts a partial list.
func checkPartialList(t *testing.T, n *Node, kept string, lost []uint64) {
	t.Helper()
	if got := httpText(t, http.MethodGet, n, "/v1/actors/account"); !strings.HasPrefix(got, "503") ||
		!strings.Contains(got, "--partial") {
		t.Errorf("a list of all accounts: %s", got)
	}
	if got := httpText(t, http.MethodGet, n, "/v1/actors/account?partial=true"); !strings.Contains(got, `"`+kept+`"`) ||
		!strings.Contains(got, ring.Ranges(lost)) {
		t.Errorf("a partial list: %s", got)
	}
}

// TestLostGroup loses the only replica of a group whose account has exchanged sends with another.
// The rest is listed and backed up as partial. After a reset, and after a restore, sends flow in
// both directions.
func TestLostGroup(t *testing.T) {
	testkit.Slow(t)
	inVirtualTime(t, testLostGroup)
}

func testLostGroup(t *testing.T) {
	cfg := vaultConfig(t)
	cfg.Partitions, cfg.Replicas = 8, 1
	cfg.JoinStable = movesConfig(t).JoinStable
	l := startLocal(t, 2, cfg)
	v := &vault{t: t}
	left := l.Node("n1")
	victim := l.Node("n2")
	if ring.PreferredMaster(left.members.Table(), ring.SystemPartition).GetNodeId() != left.ID() {
		left, victim = victim, left
	}
	lost := ring.PartitionsOn(left.members.Table(), victim.ID())
	kept := accountIn(ring.PartitionsOn(left.members.Table(), left.ID())[1], cfg.Partitions)
	gone := accountIn(lost[1], cfg.Partitions)
	// exchange moves 9 from gone to kept, by sends in both directions.
	exchange := func(n *Node, before int64) {
		t.Helper()
		openAccount(t, n, gone)
		for _, step := range []struct {
			from, to string
			amount   int64
		}{{gone, kept, 5}, {gone, kept, 5}, {kept, gone, 1}} {
			if _, err := bank.Transfer.Call(within(t, patience), n.Client(), step.from,
				&bankpb.TransferRequest{To: step.to, Amount: step.amount}); err != nil {
				t.Fatal(err)
			}
		}
		awaitBalance(t, n, kept, before+9)
		awaitBalance(t, n, gone, 91)
	}
	openAccount(t, left, kept)
	exchange(left, 100)
	v.until("the senders have recorded the deliveries", func() string { // or they would repeat them
		path := filepath.Join(t.TempDir(), "backup")
		if _, err := operatorOf(t, l).Backup(t.Context(), BackupConfig{Path: path}); err != nil {
			return err.Error()
		}
		if verified(t, path).Sends > 0 {
			return "an outbox has sends"
		}
		return ""
	})

	if err := l.Kill(victim.Name()); err != nil {
		t.Fatal(err)
	}
	o := NewOperator(Operator{Addrs: []string{left.Addr()}, Say: t.Logf})
	t.Cleanup(o.Close)
	plan := func() (p *RecoverPlan) {
		v.until("the plan is not blocked", func() string {
			var err error
			p, err = o.PlanRecovery(t.Context())
			if err != nil {
				return err.Error()
			}
			return strings.Join(p.Obstacles, "; ")
		})
		return p
	}
	p := plan()
	if _, err := o.Reset(t.Context(), p.ConfirmReset); err == nil {
		t.Fatal("partitions were reset while their node could still return")
	}
	if _, err := o.Recover(t.Context(), p.Confirm); err != nil {
		t.Fatal(err)
	}
	waitFor(t, "the alert", func() bool { return reportsAlert(t, left, "partitions_lost") })
	checkPartialList(t, left, kept, lost)
	partial := filepath.Join(t.TempDir(), "partial")
	if m, err := o.Backup(t.Context(), BackupConfig{Path: partial}); err != nil || !slices.Equal(m.GetLost(), lost) {
		t.Fatalf("the backup lacks %v, want %v; error: %v", m.GetLost(), lost, err)
	}

	p = plan()
	if _, err := o.Reset(t.Context(), p.Confirm); err == nil {
		t.Fatal("the confirmation of the recovery reset partitions")
	}
	if _, err := o.Reset(t.Context(), p.ConfirmReset); err != nil {
		t.Fatal(err)
	}
	waitFor(t, "the alert to end", func() bool { return !reportsAlert(t, left, "partitions_lost") })
	exchange(left, 109)
	complete := filepath.Join(t.TempDir(), "complete")
	if _, err := o.Backup(t.Context(), BackupConfig{Path: complete}); err != nil {
		t.Fatal(err)
	}
	if report := verified(t, complete); len(report.Lost) > 0 {
		t.Errorf("a backup after the reset lacks %v", report.Lost)
	}

	exchange(restorePartial(t, partial, cfg), 109)
}

// restorePartial restores a partial backup into a new node with the partitions of a cluster, which needs --partial.
func restorePartial(t *testing.T, partial string, like Config) *Node {
	t.Helper()
	cfg := vaultConfig(t)
	cfg.Partitions = like.Partitions
	fresh := startLocal(t, 1, cfg)
	if _, err := operatorOf(t, fresh).Restore(t.Context(), RestoreConfig{Path: partial}); err == nil ||
		!strings.Contains(err.Error(), "--partial") {
		t.Fatalf("the restore of a partial backup: %v", err)
	}
	if _, err := operatorOf(t, fresh).Restore(t.Context(), RestoreConfig{Path: partial, Partial: true}); err != nil {
		t.Fatal(err)
	}
	return fresh.Node("n1")
}
