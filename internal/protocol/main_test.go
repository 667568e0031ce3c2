package protocol_test

import (
	"testing"

	"github.com/ringmaster/ringmaster/internal/dev/testkit"
)

func TestMain(m *testing.M) { testkit.Main(m) }
