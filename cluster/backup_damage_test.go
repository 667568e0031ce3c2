package cluster

import (
	"bytes"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/examples/register"
	"github.com/ringmaster/ringmaster/examples/register/registerpb"
	"github.com/ringmaster/ringmaster/internal/dev/testkit"
)

// A single node has no other copy of a damaged actor. Its backup names the actor or skips it, and has all others.
func TestBackupOfNodeWithDamagedActor(t *testing.T) {
	testkit.Slow(t)
	inVirtualTime(t, testBackupOfNodeWithDamagedActor)
}

func testBackupOfNodeWithDamagedActor(t *testing.T) {
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	ctx := t.Context()
	cfg := testConfig(t)
	cfg.Behaviors = []*actors.Behavior{register.Behavior()}
	cfg.Partitions = 1
	empty := cfg
	cfg.Dir = t.TempDir()
	value := func(key string) string { return "<" + key + ">" + strings.Repeat(key, 100_000) }
	l := startLocal(t, 1, cfg)
	for _, key := range []string{"a", "b"} {
		_, err := register.Write.Call(ctx, l.Node("n1").Client(), key, &registerpb.WriteRequest{Value: value(key)})
		must(err)
	}
	must(l.Stop(ctx, "n1"))
	files, err := filepath.Glob(filepath.Join(cfg.Dir, "n1", storeDir, "*.val"))
	must(err)
	for _, path := range files {
		data, err := os.ReadFile(path)
		must(err)
		must(os.WriteFile(path, bytes.ReplaceAll(data, []byte("<a>a"), []byte("<a>c")), 0o600))
	}

	l = startLocal(t, 1, cfg)
	path := filepath.Join(t.TempDir(), "backup")
	if _, err := operatorOf(t, l).Backup(ctx, BackupConfig{Path: path, Attempts: 2}); err == nil ||
		!strings.Contains(err.Error(), "register/a") {
		t.Fatalf("a complete backup: %v", err)
	}
	m, err := operatorOf(t, l).Backup(ctx, BackupConfig{Path: path, SkipDamaged: true, Verify: true})
	must(err)
	if !slices.Equal(m.GetSkipped(), []string{"register/a"}) {
		t.Errorf("skipped %q", m.GetSkipped())
	}
	restored := startLocal(t, 1, empty)
	if _, err := operatorOf(t, restored).Restore(ctx, RestoreConfig{Path: path}); err == nil ||
		!strings.Contains(err.Error(), "--partial") {
		t.Fatalf("a restore that wants all actors: %v", err)
	}
	_, err = operatorOf(t, restored).Restore(ctx, RestoreConfig{Path: path, Partial: true})
	must(err)
	got, err := register.Read.Call(ctx, restored.Node("n1").Client(), "b", &registerpb.ReadRequest{})
	must(err)
	if got.GetValue() != value("b") {
		t.Errorf("the other actor has %d bytes", len(got.GetValue()))
	}
}
