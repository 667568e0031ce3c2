package testkit

import (
	"os"
	"os/exec"
	"regexp"
	"strings"
	"testing"
)

// stopAt is set in the runs that TestResume starts, to the name of the subtest that ends the process.
const stopAt = "RINGMASTER_TEST_STOP_AT"

func TestResumedFirst(t *testing.T) { resumed(t) }

func TestResumedSecond(t *testing.T) { resumed(t) }

func resumed(t *testing.T) {
	if os.Getenv(stopAt) == "" {
		t.Skip("runs in the processes of TestResume")
	}
	for _, name := range []string{"seed=1", "seed=10", "a+b"} {
		t.Run(name, func(t *testing.T) {
			if t.Name() == os.Getenv(stopAt) {
				os.Exit(3)
			}
		})
	}
}

// The long targets of the Makefile continue with the test at which they were interrupted.
func TestResume(t *testing.T) {
	bash, err := exec.LookPath("bash")
	if err != nil {
		t.Skip("the script needs bash")
	}
	started := regexp.MustCompile(`=== RUN +TestResumed(\S+/\S+)`)
	for unit, rest := range map[string]string{"tests": "Second/seed=1 Second/seed=10 Second/a+b", "subtests": "Second/seed=10 Second/a+b"} {
		dir := t.TempDir()
		for _, step := range []struct {
			stop, want string
			passes     bool
		}{
			{"TestResumedSecond/seed=10", "First/seed=1 First/seed=10 First/a+b Second/seed=1 Second/seed=10", false},
			{"never", rest, true},
			{"never", "", true},
		} {
			c := exec.CommandContext(t.Context(), bash, "../../../.ci/resume", dir, unit, os.Args[0], "-test.run=^TestResumed")
			c.Env = append(os.Environ(), stopAt+"="+step.stop)
			out, err := c.CombinedOutput()
			var ran []string
			for _, m := range started.FindAllStringSubmatch(string(out), -1) {
				ran = append(ran, m[1])
			}
			if got := strings.Join(ran, " "); got != step.want || (err == nil) != step.passes {
				t.Errorf("%s: ran %q with the error %v, want %q\n%s", unit, got, err, step.want, out)
			}
		}
	}
}
