package check

import (
	"strings"
	"testing"

	"helm.sh/helm/v3/pkg/chart/loader"
	"helm.sh/helm/v3/pkg/chartutil"
	"helm.sh/helm/v3/pkg/engine"
)

// A template's conversion to a number turns other text into 0, which would end the wait.
func TestWaitsMustBeSeconds(t *testing.T) {
	chart, err := loader.Load(chartDir)
	if err != nil {
		t.Fatal(err)
	}
	for _, wait := range []any{"10m", "600s", "0600", -1, 0.5} {
		for _, name := range []string{"stopWaitSeconds", "taskHandoverSeconds"} {
			values, err := chartutil.ToRenderValues(chart, map[string]any{name: wait}, chartutil.ReleaseOptions{Name: "ringmaster"}, nil)
			if err == nil {
				_, err = engine.Render(chart, values)
			}
			if err == nil || !strings.Contains(err.Error(), "a number of seconds") {
				t.Errorf("%s %v: got %v", name, wait, err)
			}
		}
	}
}
