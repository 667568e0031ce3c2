package cmd_test

import (
	"strings"
	"testing"

	"github.com/ringmaster/ringmaster/cluster"
	"github.com/ringmaster/ringmaster/internal/dev/testkit"
)

func TestStatusNamesContendedActors(t *testing.T) {
	testkit.Slow(t)
	t.Parallel()
	s := openShop(t, 3, cluster.Config{Partitions: 6, Behaviors: purses()})
	_, stop := s.pay()
	defer stop()
	s.await("a contended purse", func() bool {
		_, out, _ := s.interrupted("", "status")
		return strings.Contains(out, "  contended: purse/")
	})
}
