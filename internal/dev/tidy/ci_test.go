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

	"golang.org/x/tools/txtar"

	"github.com/ringmaster/ringmaster/internal/dev/testkit"
)

// This file tests the scripts in .ci.

// notChecks are the targets of the Makefile that neither CI nor 'make nightly' runs, by reason.
var notChecks = map[string][]string{
	"runs other targets":      {"all", "check", "nightly"},
	"a console block runs it": {"dev"},
	"builds or publishes":     {"build", "release", "publish", "image", "package"},
	"measures":                {"cover", "mutants", "bench", "scalebench", "writebench", "effectbench", "savinabench"},
	"helps with the source":   {"help", "clean"},
	"writes source files":     {"deploy", "profile", "typescript", "fix", "generate", "reference", "released", "dashboard", "screenshots"},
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
		return slices.Sorted(strings.FieldsSeq(withSteps(t, `report() { echo "$1"; }; `+script)))
	}
	ci := names(`step() { [ "$1" != ci ] || echo "$3"; }; steps`)
	nightly := names(`step() { [ "$1" = ci ] || echo "$3"; }; steps`)
	if len(ci) == 0 || len(nightly) == 0 {
		t.Fatalf("CI has the steps %v, and the nightly run %v", ci, nightly)
	}
	for script, want := range map[string][]string{
		`schedule`:                  ci,
		`run setup $(list_jobs ci)`: ci,
		`schedule_night`:            nightly,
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

func TestLastLinesNameTheFailure(t *testing.T) {
	cases, err := txtar.ParseFile("testdata/failures.txtar")
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range cases.Files {
		log, _, _ := strings.Cut(string(c.Data), "=== failures\n")
		if out, ok := shell(t, `.ci/explain sh -c 'printf %s "$0"; exit 1' "$1"`, log); ok || out != string(c.Data) {
			t.Errorf("%s: succeeded: %t, with the output\n%swant\n%s", c.Name, ok, out, c.Data)
		}
	}
	if out, ok := shell(t, `RUN= .ci/explain echo fine`); !ok || out != "fine\n" {
		t.Errorf("a good command succeeded: %t, with the output %q", ok, out)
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

func TestLargeProgramsAreLinkedOnce(t *testing.T) {
	dir := t.TempDir()
	const linker = `#!/bin/sh
		echo linked
		{ echo "$3"; head -c "$4" /dev/zero; } >"$2"
		exit "$5"`
	if err := os.WriteFile(filepath.Join(dir, "link"), []byte(linker), 0o700); err != nil {
		t.Fatal(err)
	}
	const script = `LINK_CACHE=$1 sh .ci/tool "$1/link" -o "$1/program" $2 && head -n 1 "$1/program"`
	for i, c := range []struct{ args, want string }{
		{"-buildid=a/x 30000000 1", "linked\n"},
		{"-buildid=a/x 30000000 0", "linked\n-buildid=a/x\n"},
		{"-buildid=b/x 30000000 0", "linked\n-buildid=b/x\n"},
		{"-buildid=a/x 30000000 0", "-buildid=a/x\n"},
		{"-buildid=c/x 30000000 0 -buildid=a/x", "linked\n-buildid=c/x\n"},
		{"-buildid=small/x 1 0", "linked\n-buildid=small/x\n"},
		{"-buildid=small/x 1 0", "linked\n-buildid=small/x\n"},
		{"-buildid= 30000000 0", "linked\n-buildid=\n"},
	} {
		if out, _ := shell(t, script, dir, c.args); out != c.want {
			t.Errorf("link %d, with %s: got %q, want %q", i, c.args, out, c.want)
		}
	}
}

// runWithRecord returns a function that runs a variant of .ci/run and checks its result. Its runs share a record.
func runWithRecord(t *testing.T, script string) func(args string, passes bool, pattern string) {
	record := filepath.Join(t.TempDir(), "record")
	return func(args string, passes bool, pattern string) {
		t.Helper()
		out, ok := shell(t, script, append([]string{"-r", record}, strings.Fields(args)...)...)
		if ok != passes || !regexp.MustCompile(`(?s)`+pattern).MatchString(out) {
			t.Errorf(".ci/run %s succeeded: %t; want %t and %q in:\n%s", args, ok, passes, pattern, out)
		}
	}
}

func TestRunReportsAndResumes(t *testing.T) {
	fixed := filepath.Join(t.TempDir(), "fixed")
	script := fmt.Sprintf(`source .ci/run; set -u; check_machine() { :; }
		steps() {
			step ci pair fixable 1 cat %q
			step ci pair good 1 echo it ran
			step ci alone stuck 0.001 sleep 60
		}
		main "$@"`, fixed)
	expect := runWithRecord(t, script)
	expect("good typo", false, `^[^=]*typo is not a set, job or step[^=]*$`)
	expect("fixable", false, `=== why fixable failed\n.*\ncat: [^\n]*fixed[^\n]*\n0 passed, 1 failed\n$`)
	expect("ci", false, `FAILED: fixable .*\nit ran\n.*passed: good \(\d+ s; CPU .*at its limit .*: stuck .*\n1 passed, 2 failed\n$`)
	if err := os.WriteFile(fixed, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	expect("pair", true, `passed: fixable .*\npassed earlier: good\n.*\n2 passed, 0 failed\n$`)
}

func TestOfflineStepIsNeverPassed(t *testing.T) {
	server := httptest.NewServer(http.NotFoundHandler())
	defer server.Close()
	script := fmt.Sprintf(`source .ci/run; set -u; check_machine() { :; }
		export no_proxy='*'
		steps() {
			step nightly scan scan 1 .ci/online %s echo scanned
			step nightly sim sim 1 echo '  a_test.go:1: covered: 3 seeds'
		}
		main "$@"`, server.URL)
	runWithRecord(t, script)("scan", true, `\nscanned\n.*\n1 passed, 0 failed\n$`)
	server.Close()
	expect := runWithRecord(t, script)
	expect("scan", false, `\n0 passed, 0 failed, 1 not run\n$`)
	if out, _ := shell(t, "("+script+"); echo status $?", "scan"); !strings.HasSuffix(out, "status 77\n") {
		t.Errorf("GitHub can't tell this from a failure:\n%s", out)
	}
	expect("scan sim", true, `\nNOT RUN: scan .*\npassed: sim .*; covered 3 seeds\n1 passed, 0 failed, 1 not run\n$`)
	expect("scan sim", true, `\nNOT RUN: scan .*\npassed earlier: sim; covered 3 seeds\n`)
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
		{
			"cluster/gossip/any.go",
			`make lint PACKAGES=./cluster/gossip\nmake test PACKAGES=.*\./cluster .*\./cmd .*\nmake slow SLOW_ONLY=./cluster/gossip\n$`,
			`\./actors/ring |checkgenerate`,
		},
		{"cluster/gossip/any_test.go cmd/testdata/script/any.txtar", `make test PACKAGES=./cluster/gossip ./cmd\n`, `make clients`},
		{"internal/dev/testkit/any.go", `make test PACKAGES=.*\./cluster/gossip `, `\./messages `},
		{"internal/dev/writebench/any.go", `make lintmodules MODULES=internal/dev/writebench\n`, `peers`},
		{"go.mod", `make test PACKAGES=\. \./actors .*\./messages`, `make slow`},
		{"docs/operating/backup.md", `make test PACKAGES=\n.* -run TestConsoleBlocks/\^docs\$/\^operating\$/\^backup.md\n$`, `make lint`},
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
