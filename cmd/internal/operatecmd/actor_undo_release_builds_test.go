package operatecmd

import (
	"testing"

	"github.com/ringmaster/ringmaster/internal/apitypes"
)

func TestOneSourceOnSeveralPlatformsIsOneBuild(t *testing.T) {
	amd64 := apitypes.BuildPeriod{Checksum: "a", Source: "v1", Platform: "linux/amd64"}
	arm64 := apitypes.BuildPeriod{Checksum: "b", Source: "v1", Platform: "linux/arm64"}
	for name, test := range map[string]struct {
		third   apitypes.BuildPeriod
		refused bool
	}{
		"a third platform":           {apitypes.BuildPeriod{Checksum: "c", Source: "v1", Platform: "windows/amd64"}, false},
		"the first executable again": {amd64, false},
		"a rebuild":                  {apitypes.BuildPeriod{Checksum: "c", Source: "v1", Platform: "linux/arm64"}, true},
		"another source":             {apitypes.BuildPeriod{Checksum: "c", Source: "v2", Platform: "windows/amd64"}, true},
		"an older program":           {apitypes.BuildPeriod{Checksum: "c"}, true},
	} {
		if err := new(turnSelection).checkBuilds([]apitypes.BuildPeriod{amd64, arm64, test.third}); (err != nil) != test.refused {
			t.Errorf("%s: %v", name, err)
		}
	}
}
