package sim

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/ringmaster/ringmaster/internal/dev/testkit"
)

// proving returns a run of a seed that reveals a defect.
func proving(d Defect, seed uint64) (Config, func(w *World)) {
	if stage := stages[d.Name]; stage != nil {
		return stage(seed)
	}
	suite := map[Need]string{
		NeedsSchedules: "schedules", NeedsTasks: "attempts", NeedsDeclaredSchedules: "declared",
		NeedsSends: "sends", NeedsTimers: "timers", NeedsBuckets: "buckets",
		NeedsLags: "buckets", NeedsOutcomes: "buckets", NeedsEvents: "works",
		NeedsIndexes: "indexes", NeedsIndexChanges: "indexes", NeedsCallers: "callers", NeedsLiveQueries: "live",
		NeedsWorkflows: "workflows", NeedsParkedRuns: "parking", NeedsDamagedValues: "values",
	}[d.Needs]
	switch {
	case d.Needs == NeedsSubscriptions:
		return subscribed(seed)
	case d.Needs == NeedsFeeds:
		return mirrored(seed)
	case d.Needs == NeedsTransactions:
		return stageTransactions(seed)
	case d.Needs == NeedsRelations:
		return stageCircle(seed)
	case d.Needs == NeedsPresence:
		return stageHalls(seed)
	case d.Needs == NeedsArchive:
		return stageArchiveOutage(seed)
	case d.Needs == NeedsDisasters && strings.HasPrefix(d.Name, "archive-"):
		return allDisksGoBack.stage(seed)
	case d.Name == "divergence-unnoticed":
		return skewedDisksGoBack.stage(seed)
	case d.Needs == NeedsDisasters:
		return someGroupsRecovered.stage(seed)
	case d.Needs == NeedsSplits:
		return stageCalmSplit(seed)
	case d.Needs == NeedsMoves:
		return moving(seed), nil
	case suite == "":
		return swarm(seed), nil
	}
	all := trials()
	tr := all[slices.IndexFunc(all, func(tr trial) bool { return tr.name == suite })]
	return tr.config(seed), tr.body
}

// plantSeeds is the maximum number of seeds for detecting a defect.
const plantSeeds = 200

// The checks must detect each defect of the engine. 'make plants' tries all of them; 'make slow'
// those in everyRun.
func TestPlantedDefects(t *testing.T) {
	testkit.Slow(t)
	if testing.Short() {
		t.Skip("runs up to 200 seeds for each defect")
	}
	for _, d := range sample() {
		t.Run(d.Name, func(t *testing.T) {
			for _, seed := range testFlags.List(1, plantSeeds) {
				cfg, body := proving(d, seed)
				// Turns run again without the library's defects, so each of them fails that check. It must
				// also violate its own guarantee, which is checked at the end.
				ofLibrary := d.Needs == NeedsWorkflows || d.Needs == NeedsParkedRuns || d.Needs == NeedsRelations
				cfg.Plant, cfg.failFast = []string{d.Name}, !ofLibrary
				r := Run(cfg, body)
				if r.OK() || (ofLibrary && !slices.Contains(r.violated, d.Breaks)) {
					continue
				}
				cfg.Plant = nil
				if sound := Run(cfg, body); !sound.OK() {
					t.Logf("seed %d fails without the defect, too, and proves nothing: %s", seed, sound.Violations[0])
					continue
				}
				t.Logf("caught by seed %d: %s", seed, r.Violations[0])
				return
			}
			t.Errorf("no check detected the defect, which violates: %s", d.Breaks)
		})
	}
}

// elsewhere reports whether tests of other packages detect a defect.
func elsewhere(d Defect) bool { return d.Needs == NeedsBackups || d.Needs == NeedsSteps }

// Those tests exist.
func TestOtherPackagesDetectDefects(t *testing.T) {
	tests := ""
	for _, pattern := range []string{"../*_test.go", "../../actors/*/*_test.go", "../../actors/*/testdata/scenarios/*.txt"} {
		files, err := filepath.Glob(pattern)
		if err != nil {
			t.Fatal(err)
		}
		for _, name := range files {
			source, err := os.ReadFile(name)
			if err != nil {
				t.Fatal(err)
			}
			tests += string(source)
		}
	}
	for _, d := range Defects() {
		if elsewhere(d) && !strings.Contains(tests, `"`+d.Name+`"`) && !strings.Contains(tests, "defect="+d.Name+"\n") {
			t.Errorf("no test enables the defect %s", d.Name)
		}
	}
}

// sample returns the defects to detect: all, the named ones, or those of every run.
func sample() []Defect {
	list := slices.DeleteFunc(Defects(), elsewhere)
	if *plants == "all" {
		return list
	}
	if *plants != "" {
		names := strings.Split(*plants, ",")
		return slices.DeleteFunc(list, func(d Defect) bool { return !slices.Contains(names, d.Name) })
	}
	return slices.DeleteFunc(list, func(d Defect) bool { return !slices.Contains(everyRun, d.Name) })
}

// everyRun names defects that each violate one main guarantee: that an acknowledged write
// is on a majority's disks, that a request takes effect once, that transactions are serializable, and
// that work makes progress.
var everyRun = []string{
	"local-turns-apart", "lock-forgotten", "no-dedup", "queue-timed-as-one", "rollback-stops-group", "timer-hint-dropped", "ungated-reply",
}

// The list matches the switches in the code.
func TestDefectsAreListed(t *testing.T) {
	found := named(t, regexp.MustCompile(`(?:fault\.Planted\([^"\n]*|\.[pP]lanted\()"([^"]+)"`))
	var listed []string
	for _, d := range Defects() {
		listed = append(listed, d.Name)
		if d.Breaks == "" || d.Needs == "" {
			t.Errorf("%s: Breaks and Needs are required", d.Name)
		}
	}
	if !slices.IsSorted(listed) {
		t.Error("the defects are not sorted by name")
	}
	compareNames(t, "defect", listed, found)
}

// named returns the names that a pattern finds in the code of the engine and the simulator.
func named(t *testing.T, pattern *regexp.Regexp) []string {
	t.Helper()
	var names []string
	for _, dir := range []string{"../../actors", "../../cluster", "../../internal/archive"} {
		err := filepath.WalkDir(dir, func(path string, _ os.DirEntry, err error) error {
			if err != nil || !strings.HasSuffix(path, ".go") || strings.HasSuffix(path, "_test.go") ||
				strings.HasSuffix(path, "actors/fault/fault.go") {
				return err
			}
			source, err := os.ReadFile(path)
			for _, m := range pattern.FindAllStringSubmatch(string(source), -1) {
				names = append(names, m[1])
			}
			return err
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}

func compareNames(t *testing.T, what string, listed, found []string) {
	t.Helper()
	for _, name := range found {
		if !slices.Contains(listed, name) {
			t.Errorf("the %s %q is in the code but not in the list", what, name)
		}
	}
	for _, name := range listed {
		if !slices.Contains(found, name) {
			t.Errorf("the %s %q is in the list but not in the code", what, name)
		}
	}
}
