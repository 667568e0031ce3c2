package cluster

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// Without its access file, a node would accept revoked certificates again.
func TestNodeWithRolesDoesNotStartWithoutThem(t *testing.T) {
	inVirtualTime(t, testNodeWithRolesDoesNotStartWithoutThem)
}

func testNodeWithRolesDoesNotStartWithoutThem(t *testing.T) {
	nodes, configs := startWithRoles(t, 1)
	if err := nodes[0].Stop(t.Context()); err != nil {
		t.Fatal(err)
	}
	cfg := configs[0]
	history := filepath.Join(configs[0].Dir, accessHistoryFile)
	cfg.AccessFile = ""
	n, err := Start(t.Context(), cfg)
	if err == nil {
		_ = n.Stop(t.Context())
	}
	if !errors.Is(err, ErrConfig) || !strings.Contains(err.Error(), history) {
		t.Fatalf("start without the access file: %v; want an error that names %s", err, history)
	}
	if err := os.Remove(history); err != nil {
		t.Fatal(err)
	}
	await(t, "the node to be ready without roles", startNode(t, cfg).Ready())
}
