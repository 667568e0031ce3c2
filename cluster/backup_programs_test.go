package cluster

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/backup"
	"github.com/ringmaster/ringmaster/examples/bank"
	"github.com/ringmaster/ringmaster/examples/counter"
	"github.com/ringmaster/ringmaster/internal/backups"
	"github.com/ringmaster/ringmaster/internal/dev/testkit"
	"github.com/ringmaster/ringmaster/internal/schema"
)

// TestBackupDescribesAllPrograms makes an encrypted backup in the middle of a rolling upgrade.
func TestBackupDescribesAllPrograms(t *testing.T) {
	testkit.Slow(t)
	inVirtualTime(t, testBackupDescribesAllPrograms)
}

func testBackupDescribesAllPrograms(t *testing.T) {
	cfg := testConfig(t)
	cfg.Behaviors = []*actors.Behavior{counter.Behavior()}
	l := startLocal(t, 3, cfg)
	if err := l.Stop(t.Context(), "n2"); err != nil {
		t.Fatal(err)
	}
	l.setBehaviors("n2", counter.Behavior(), bank.Behavior())
	if err := l.Restart(t.Context(), "n2"); err != nil {
		t.Fatal(err)
	}
	ready(t, l)
	identity, recipient, err := backups.NewKey()
	if err != nil {
		t.Fatal(err)
	}
	path := filepath.Join(t.TempDir(), "b.tar")
	if _, err := operatorOf(t, l).Backup(t.Context(), BackupConfig{Path: path, Recipients: []string{recipient}}); err != nil {
		t.Fatal(err)
	}
	if stored, err := os.ReadFile(path); err != nil || bytes.Contains(stored, []byte("Transfer")) {
		t.Errorf("the archive has the name of a method in the clear, or cannot be read: %v", err)
	}
	r, err := backup.OpenFrom(t.Context(), path, identity)
	if err != nil {
		t.Fatal(err)
	}
	defer r.Close()
	var got []string
	for _, d := range r.Manifest().GetPrograms() {
		p, err := schema.Load(d)
		if err != nil {
			t.Fatal(err)
		}
		for _, k := range p.GetKinds() {
			got = append(got, fmt.Sprintf("%v %s %t", p.GetNodes(), k.GetName(), p.Message(k.GetState()) != nil))
		}
	}
	if want := []string{"[n1 n3] counter true", "[n2] account true", "[n2] counter true"}; !slices.Equal(got, want) {
		t.Errorf("got the kinds %q, want %q", got, want)
	}
}
