package chaos

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/ringmaster/ringmaster/internal/dev/testkit"
)

// restoreBackup checks that this source verifies, exports and restores a backup that the release has
// written of the open accounts, values and runs. The new cluster has another number of partitions.
func (u *upgrading) restoreBackup(older, newer string) {
	t := u.t
	dir := u.t.TempDir()
	testkit.Execute(t, dir, older, "backup", "create", "old.tar", "--addr", u.p.Addresses()[0])
	testkit.Execute(t, dir, newer, "backup", "verify", "old.tar")
	p, err := StartProcesses(u.ctx, ProcessConfig{Program: newer, Dir: t.TempDir(), Nodes: 1, Partitions: 5})
	if p != nil {
		defer p.Close()
	}
	if err != nil {
		t.Fatal(err)
	}
	restored := &upgrading{t: t, ctx: u.ctx, p: p, valueVersion: u.valueVersion}
	addr := p.Addresses()[0]
	restored.wait("the new cluster", func() bool { return p.Ready(u.ctx, "n1") })
	testkit.Execute(t, dir, newer, "restore", "old.tar", "--addr", addr)
	restored.open()                    // repeats the idempotency keys; accounts reject a second opening
	restored.calls.Add(u.calls.Load()) // further calls need unused keys
	restored.checkValues()
	if hasWorkflows(u.ctx, older) {
		restored.decide("upgraded")
		restored.wantResult("steps/backed-up", fmt.Sprint(runSteps))
	}
	testkit.Execute(t, dir, newer, "export", "account", "backup.jsonl", "--backup", "old.tar", "--addr", addr)
	testkit.Execute(t, dir, newer, "export", "account", "cluster.jsonl", "--addr", addr)
	for _, name := range []string{"backup.jsonl", "cluster.jsonl"} {
		text, err := os.ReadFile(filepath.Join(dir, name))
		if err != nil || strings.Count(string(text), fmt.Sprintf(`"balance":"%d"`, firstDeposit)) != upgradeActors {
			t.Errorf("%s lacks accounts: %v\n%s", name, err, text)
		}
	}
}
