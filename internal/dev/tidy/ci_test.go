package tidy

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/ringmaster/ringmaster/internal/dev/testkit"
)

// This file tests the scripts in .ci.

// notChecks are the targets of the Makefile that neither CI nor 'make nightly' runs, by reason.
var notChecks = map[string][]string{
	"runs other targets":      {"all", "check", "nightly"},
	"a console block runs it": {"dev"},
	"CI runs its command":     {"test"},
	"builds or publishes":     {"build", "release", "publish", "image", "package"},
	"measures":                {"cover", "mutants", "bench", "scalebench"},
	"compares with a peer":    {"writebench", "effectbench", "savinabench", "tpccbench", "ycsbbench"},
	"helps with the source":   {"help", "helpall", "clean"},
	"writes source files":     {"deploy", "profile", "typescript", "fix", "generate", "reference", "dashboard", "screenshots"},
}

// shell runs a script in the project's root, and returns its output and whether it succeeded.
func shell(t *testing.T, script string, args ...string) (string, bool) {
	t.Helper()
	testkit.SourceFiles(t) // lets the go command see that the result depends on the scripts
	if err := exec.CommandContext(t.Context(), "bash", "-c", "env --default-signal=INT timeout 10 true").Run(); err != nil {
		t.Skipf("the scripts need bash and GNU coreutils: %v", err)
	}
	c := exec.CommandContext(t.Context(), "bash", append([]string{"-c", script, "test"}, args...)...)
	c.Dir = testkit.Root
	out, err := c.CombinedOutput()
	return string(out), err == nil
}

// withSteps loads the functions of .ci/run, and runs a script that must succeed.
func withSteps(t *testing.T, script string) string {
	t.Helper()
	out, ok := shell(t, "source .ci/run; "+script)
	if !ok {
		t.Fatalf("%s:\n%s", script, out)
	}
	return out
}

func TestEveryCheckRuns(t *testing.T) {
	makefile, err := os.ReadFile(testkit.Root + "/Makefile")
	if err != nil {
		t.Fatal(err)
	}
	prerequisites := map[string][]string{}
	for _, m := range regexp.MustCompile(`(?m)^([a-z][a-z0-9-]*):([^#\n]*)`).FindAllStringSubmatch(string(makefile), -1) {
		prerequisites[m[1]] = strings.Fields(m[2])
	}
	commands := withSteps(t, `step() { echo "${*:5}"; }; steps`)
	runs := map[string]bool{}
	for _, m := range regexp.MustCompile(`\bmake (?:-j\d+ )?(\S+)`).FindAllStringSubmatch(commands, -1) {
		if _, exists := prerequisites[m[1]]; !exists {
			t.Errorf(".ci/run makes %s, which is not a target", m[1])
		}
		runs[m[1]] = true
		for _, name := range prerequisites[m[1]] {
			runs[name] = true
		}
	}
	for _, names := range notChecks {
		for _, name := range names {
			if _, exists := prerequisites[name]; !exists || runs[name] {
				t.Errorf("the target %s needs no exception: remove it from notChecks", name)
			}
			delete(prerequisites, name)
		}
	}
	for name := range prerequisites {
		if !runs[name] {
			t.Errorf("nothing runs 'make %s': add a step to .ci/run, or a reason to notChecks", name)
		}
	}
}

// The schedule for one machine and the jobs for GitHub both run each step once.
func TestEveryStepRuns(t *testing.T) {
	names := func(script string) []string {
		return slices.Sorted(strings.FieldsSeq(withSteps(t, `execute() { echo "$1"; }; `+script)))
	}
	ci := names(`step() { [ "$1" != ci ] || echo "$3"; }; steps`)
	nightly := names(`step() { [ "$1" = ci ] || echo "$3"; }; steps`)
	if len(ci) == 0 || len(nightly) == 0 {
		t.Fatalf("CI has the steps %v, and the nightly run %v", ci, nightly)
	}
	for script, want := range map[string][]string{
		`schedule_ci`:               ci,
		`run setup $(list_jobs ci)`: ci,
		`schedule_nightly`:          nightly,
		`run nightly`:               nightly,
		`run $(list_jobs nightly)`:  nightly,
	} {
		if got := names(script); !slices.Equal(got, want) {
			t.Errorf("%s runs\n%v, want\n%v", script, got, want)
		}
	}
}

func TestJobsFitGitHubsLimit(t *testing.T) {
	minutes := map[string]int{}
	for line := range strings.Lines(withSteps(t, `BUDGET=; step() { echo "$2 $4"; }; steps`)) {
		var job string
		var limit int
		if _, err := fmt.Sscan(line, &job, &limit); err != nil {
			t.Fatal(err)
		}
		minutes[job] += limit
	}
	for job, limit := range minutes {
		if total := minutes["setup"] + limit; total > 6*60 {
			t.Errorf("the job %s may take %d minutes; split it", job, total)
		}
	}
}

func TestStressStopsAtTheFirstFailure(t *testing.T) {
	const thirdRunFails = `.ci/stress "$1" 1 sh -c 'echo ran; echo >>"$0"; [ $(wc -l <"$0") -ne 3 ]' "$2"`
	for runs, want := range map[string]string{"2": "ran\nran\n", "5": "ran\nran\nran\nrun 3 of 5 failed\n"} {
		if out, ok := shell(t, thirdRunFails, runs, filepath.Join(t.TempDir(), "runs")); out != want || ok != (runs == "2") {
			t.Errorf("%s runs succeeded: %t, with the output %q; want %q", runs, ok, out, want)
		}
	}
}

// expectRun runs .ci/run with other steps, and checks its exit code and output.
func expectRun(t *testing.T, steps, args string, code int, pattern string) {
	t.Helper()
	const script = `source .ci/run; set -u; check_machine() { :; }; logs=$1; eval "steps() { $2; }"; (main $3); echo "exit $?"`
	out, _ := shell(t, script, t.TempDir(), steps, args)
	if want := fmt.Sprintf(`(?s)%s\nexit %d\n$`, pattern, code); !regexp.MustCompile(want).MatchString(out) {
		t.Errorf(".ci/run %s printed the following; want %q\n%s", args, want, out)
	}
}

func TestRunReportsEachStep(t *testing.T) {
	const steps = `step ci pair bad 1 cat no-such-file
		step ci pair good 1 echo it ran
		step ci alone stuck 0.001 sleep 60
		step ci alone noisy 1 sh -c 'seq 100; echo "--- FAIL: TestA"; echo "  a_test.go:1: wrong"; seq 100; exit 1'`
	expectRun(t, steps, "good typo", 2, `^typo is not a set, job or step of .ci/run`)
	expectRun(t, steps, "good", 0, `\nit ran\npassed: good \(\d+ s; CPU .*\n1 passed, 0 failed, 0 skipped`)
	expectRun(t, steps, "pair", 1,
		`=== why bad failed[^\n]*\ncat: no-such-file.*FAILED: bad .*passed: good .*\n1 passed, 1 failed, 0 skipped`)
	expectRun(t, steps, "alone", 1,
		`=== why noisy failed[^\n]*\n--- FAIL: TestA\n  a_test.go:1: wrong\n.*at its limit .*: stuck .*\n0 passed, 2 failed, 0 skipped`)
}

func TestOfflineStepIsNeverPassed(t *testing.T) {
	server := httptest.NewServer(http.NotFoundHandler())
	defer server.Close()
	steps := `step nightly scan scan 1 env no_proxy='*' .ci/online ` + server.URL + ` echo scanned; step nightly sim sim 1 true`
	expectRun(t, steps, "scan", 0, `\nscanned\n.*\n1 passed, 0 failed, 0 skipped`)
	server.Close()
	expectRun(t, steps, "scan", 77, `\n0 passed, 0 failed, 1 skipped`)
	expectRun(t, steps, "scan sim", 0, `\nNOT RUN: scan [^\n]*\npassed: sim [^\n]*\n1 passed, 0 failed, 1 skipped`)
}

func TestSimulationsEndWithTheirBudgetOrAFailure(t *testing.T) {
	const failsFromSeed9 = `.ci/simulate "$1" 7 sh -c 'echo "$0"; [ "${1#*=}" -lt 9 ]' "$2"`
	for _, c := range []struct {
		minutes, output, want string
		passes                bool
	}{
		{"0", "PASS", "ok: seed 7\ncovered: seeds 7 to 7, 1 in all\n", true},
		{"60", "PASS", "seed 9 failed; repeat it with: make sim FIRST=9 SEEDS=1\n", false},
		{"0", "testing: warning: no tests to run", "seed 7 failed", false},
		{"2h", "PASS", "must be a number of minutes", false},
	} {
		if out, ok := shell(t, failsFromSeed9, c.minutes, c.output); ok != c.passes || !strings.Contains(out, c.want) {
			t.Errorf("%+v: succeeded: %t, with the output %q", c, ok, out)
		}
	}
}

func TestCheckSelectsWhatAChangeAffects(t *testing.T) {
	testkit.Slow(t)
	for _, test := range []struct{ files, want, not string }{
		{"cluster/gossip/any.go", `^make lint PACKAGES=./cluster/gossip\ngo test ./...\nmake slow PACKAGES=./cluster/gossip\n$`, `python`},
		{"cluster/gossip/any_test.go cmd/testdata/script/any.txtar", `make slow PACKAGES=./cluster/gossip ./cmd\n`, `make clients`},
		{"internal/dev/writebench/any.go", `make lintmodules MODULES=internal/dev/writebench\n`, `peers|make slow`},
		{"go.mod", `^go test ./...\n$`, `make slow`},
		{"docs/operating/backup.md", `SLOW=1 .* -run TestConsoleBlocks/\^docs\$/\^operating\$/\^backup.md\n$`, `make lint`},
		{"docs/tutorial/3-timer.md", ` -run TestConsoleBlocks/\^docs\$/\^tutorial\n$`, `make lint`},
		{
			"messages/log.proto clients/typescript/src/any.ts clients/python/any.py",
			`(?s)make checkgenerate breaking\nmake checktypescript\nmake checkpython\n.*make clients`, `dashboardtest`,
		},
	} {
		out, ok := shell(t, `.ci/check -n "$@"`, strings.Fields(test.files)...)
		if !ok || !regexp.MustCompile(test.want).MatchString(out) || regexp.MustCompile(test.not).MatchString(out) {
			t.Errorf("a change of %s runs the following; want %q, and not %q\n%s", test.files, test.want, test.not, out)
		}
	}
}
