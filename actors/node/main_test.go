package node

import (
	"flag"
	"testing"
	"testing/cryptotest"

	"github.com/ringmaster/ringmaster/internal/dev/testkit"
)

func TestMain(m *testing.M) { testkit.RunWithFewCollections(m) }

var raftSeed = flag.Uint64("raft.seed", 1, "the seed of raft's election timeouts")

// seedRaft makes a test repeat exactly. Raft draws its election timeouts from crypto/rand.
func seedRaft(tb testing.TB) {
	tb.Helper()
	if t, ok := tb.(*testing.T); ok {
		cryptotest.SetGlobalRandom(t, *raftSeed)
	}
}
