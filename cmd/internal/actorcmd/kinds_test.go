package actorcmd

import (
	"strings"
	"testing"

	"github.com/ringmaster/ringmaster/cmd/internal/cli"
	"github.com/ringmaster/ringmaster/cmd/internal/term"
	"github.com/ringmaster/ringmaster/examples/checks"
	"github.com/ringmaster/ringmaster/internal/apitypes"
)

func TestOnlyTheTableOmitsFixtures(t *testing.T) {
	cli.Fixtures = checks.Behaviors()
	t.Cleanup(func() { cli.Fixtures = nil })
	kinds := []apitypes.KindView{apitypes.DescribeKind(checks.Relay()), {Kind: "alarm", State: "Alarm { bool armed }"}}
	result, err := showKinds(&apitypes.KindsView{Kinds: kinds}, "")
	if err != nil {
		t.Fatal(err)
	}
	for _, format := range []string{"table", "wide", "json", "yaml", "name"} {
		out, err := new(term.Terminal).Render(format, result.Value, result.Text, result.Names)
		if err != nil {
			t.Fatal(err)
		}
		text, omits := string(out), format == "table"
		if strings.Contains(text, "relay") == omits || strings.Contains(text, "-o wide also lists 1 kind ") != omits {
			t.Errorf("-o %s: want the fixture omitted and counted: %v; got\n%s", format, omits, text)
		}
		if !strings.Contains(text, "alarm") {
			t.Errorf("-o %s omits a user's kind that has the name of a fixture:\n%s", format, text)
		}
	}
}
