package chaos

import (
	"context"
	"fmt"
	"net/http"
	"os/exec"
	"path/filepath"
	"strings"

	"github.com/ringmaster/ringmaster/internal/dev/testkit"
)

// This file has the data that format 3 added: value files, waiting tasks and open runs of workflows.

const (
	// workflowsLevel is the feature level of that data.
	workflowsLevel = 3
	// runSteps is the number of tasks in a run of the workflow "steps".
	runSteps = 3
)

func hasWorkflows(ctx context.Context, program string) bool {
	text, err := exec.CommandContext(ctx, program, "workflow", "start", "--help").Output()
	return err == nil && strings.Contains(string(text), "workflow start")
}

// largeValue returns the value of a register, which is large enough for a value file.
func largeValue(register, version int) string {
	return strings.Repeat(fmt.Sprintf("%d.%d ", register, version), 25_000)
}

func (u *upgrading) writeValues() {
	u.t.Helper()
	u.valueVersion++
	for i := range upgradeActors {
		u.must(fmt.Sprintf("register/v%d-%d/Write", i, u.valueVersion),
			fmt.Sprintf(`{"value":%q}`, largeValue(i, u.valueVersion)), &struct{}{})
	}
}

func (u *upgrading) checkValues() {
	u.t.Helper()
	for version := 1; version <= u.valueVersion; version++ {
		for i := range upgradeActors {
			var register struct{ Value string }
			u.must(fmt.Sprintf("register/v%d-%d/Read", i, version), `{}`, &register)
			if register.Value != largeValue(i, version) {
				u.t.Errorf("register v%d-%d has %d bytes that start with %.20q", i, version, len(register.Value), register.Value)
			}
		}
	}
}

// wantValueFiles checks that the release has put the values into files on every node.
func (u *upgrading) wantValueFiles() {
	u.t.Helper()
	u.wait("value files", func() bool {
		files, err := filepath.Glob(filepath.Join(u.p.cfg.Dir, "n[123]", "*", "store", "*.val"))
		nodes := map[string]bool{}
		for _, file := range files {
			nodes[filepath.Dir(file)] = true
		}
		return err == nil && len(nodes) == 3
	})
}

// runStatus is the status of a workflow's run.
type runStatus struct {
	Status  string
	Waiting []struct{ Name string }
	Result  any
}

// awaitRun waits until the status of a run satisfies a condition.
func (u *upgrading) awaitRun(path, what string, holds func(runStatus) bool) (r runStatus) {
	u.t.Helper()
	u.wait(path+" "+what, func() bool {
		r = runStatus{}
		return ask(u.ctx, http.MethodGet, u.p.Addresses()[0], "/v1/workflows/"+path, nil, &r) == nil && holds(r)
	})
	return r
}

func (u *upgrading) startRun(path, input, step string) {
	u.t.Helper()
	testkit.Execute(u.t, "", u.p.cfg.Program, "workflow", "start", path, input, "--addr", u.p.Addresses()[0], "--timeout", "2m")
	u.awaitRun(path, "to wait for "+step, func(r runStatus) bool { return len(r.Waiting) > 0 && r.Waiting[0].Name == step })
}

func (u *upgrading) wantResult(path, want string) {
	u.t.Helper()
	r := u.awaitRun(path, "to end", func(r runStatus) bool { return r.Status != "running" })
	if r.Status != "completed" || !strings.Contains(fmt.Sprint(r.Result), want) {
		u.t.Errorf("%s is %s with the result %v, want %s", path, r.Status, r.Result, want)
	}
}

// openApproval starts a run that waits for a signal.
func (u *upgrading) openApproval(id string) {
	u.t.Helper()
	u.startRun("approval/"+id, `{"title":"upgrade"}`, "decision")
}

// decide ends the run of openApproval.
func (u *upgrading) decide(id string) {
	u.t.Helper()
	u.must("approval/"+id+"/Decide", `{"approved":true,"comment":"go ahead"}`, &struct{}{})
	u.wantResult("approval/"+id, "go ahead")
}

// holdTask pauses all tasks, and starts a run whose first task then waits.
func (u *upgrading) holdTask(id string) {
	u.t.Helper()
	testkit.Execute(u.t, "", u.p.cfg.Program, "pause", "tasks", "--addr", u.p.Addresses()[0], "--timeout", "2m")
	u.tasksPaused = true
	u.startRun("steps/"+id, fmt.Sprint(runSteps), "step 1")
}

// releaseTask resumes the tasks. The run of holdTask must end with one result for each step.
func (u *upgrading) releaseTask(id string) {
	u.t.Helper()
	if r := u.awaitRun("steps/"+id, "to answer", func(runStatus) bool { return true }); r.Status != "running" {
		u.t.Errorf("steps/%s is %s, although tasks are paused", id, r.Status)
	}
	testkit.Execute(u.t, "", u.p.cfg.Program, "resume", "--addr", u.p.Addresses()[0], "--timeout", "2m")
	u.tasksPaused = false
	u.wantResult("steps/"+id, fmt.Sprint(runSteps))
}
