package inspectcmd

import (
	"cmp"
	"slices"
	"strings"

	"github.com/ringmaster/ringmaster/cmd/internal/term"
	"github.com/ringmaster/ringmaster/internal/apitypes"
)

// zonesText prints which zones may fail, and where masters belong.
func zonesText(p *term.Page, zones []apitypes.ZoneHealth) {
	if len(zones) == 0 {
		return
	}
	var may, mustNot, preferred []string
	for _, z := range zones {
		if name := cmp.Or(z.Name, "(no zone)"); z.CanFail {
			may = append(may, name)
		} else {
			mustNot = append(mustNot, name)
		}
	}
	switch {
	case len(mustNot) == 0:
		p.Linef("  zones: any one of %s may fail", strings.Join(may, ", "))
	case len(may) == 0:
		p.Linef("  zones: none of %s may fail", strings.Join(mustNot, ", "))
	default:
		p.Linef("  zones: %s may fail, but not %s", strings.Join(may, " or "), strings.Join(mustNot, " or "))
	}
	byRank := func(a, b apitypes.ZoneHealth) int { return a.MasterRank - b.MasterRank }
	for _, z := range slices.SortedStableFunc(slices.Values(zones), byRank) {
		if z.MasterRank > 0 {
			preferred = append(preferred, z.Name)
		}
	}
	if len(preferred) > 0 {
		p.Linef("  masters belong in %s", strings.Join(preferred, ", else in "))
	}
}
