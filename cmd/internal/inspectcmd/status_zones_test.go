package inspectcmd

import (
	"testing"

	"github.com/ringmaster/ringmaster/cluster/operator"
	"github.com/ringmaster/ringmaster/cmd/internal/term"
	"github.com/ringmaster/ringmaster/internal/apitypes"
)

func TestZonesText(t *testing.T) {
	for want, zones := range map[string][]apitypes.ZoneHealth{
		"": nil,
		"  zones: any one of a, b may fail\n  masters belong in b, else in a\n": {
			{Name: "a", CanFail: true, MasterRank: 2}, {Name: "b", CanFail: true, MasterRank: 1},
		},
		"  zones: b may fail, but not (no zone) or a\n": {{}, {Name: "a"}, {Name: "b", CanFail: true}},
		"  zones: none of a, b may fail\n":              {{Name: "a"}, {Name: "b"}},
	} {
		p := new(term.Terminal).Page()
		findingsPrinter{p, (&operator.ClusterStatus{Zones: zones}).Findings()}.of(operator.TopicZones)
		if got := p.String(); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
