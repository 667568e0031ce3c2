package planted

import (
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"sync"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/actors/scenario"
	"github.com/ringmaster/ringmaster/cluster/chaos"
	"github.com/ringmaster/ringmaster/cmd"
	"github.com/ringmaster/ringmaster/examples/rides/hailing"
	"github.com/ringmaster/ringmaster/internal/dev/testkit"
)

const (
	mutantCount = 100
	sampleTime  = time.Minute
)

// One minute of real requests reveals nine of ten mechanical changes that affect the scenario.
func TestMutants(t *testing.T) {
	long(t)
	original := newVariant(t)
	program := original.build(".", "build")
	sample := sampleRushHour(t, program)
	if findings := sample.rehearse(t, program); findings != "" {
		t.Fatalf("the unchanged program fails with %s", findings)
	}
	traces := tracesOf(newVariant(t))

	var mutations []mutation
	for _, file := range handlerFiles {
		mutations = append(mutations, mutationsOf(file, original.read(file))...)
	}
	var reported, missed, harmless int
	for _, i := range rand.New(rand.NewPCG(1, 0)).Perm(len(mutations)) {
		if reported+missed+harmless == mutantCount {
			break
		}
		m := mutations[i]
		t.Run(m.name, func(t *testing.T) {
			v := newVariant(t)
			v.write(m.file, m.source)
			mutant, err := v.tryBuild(".", "build")
			if err != nil {
				t.Skip("it does not compile")
			}
			switch findings := sample.rehearse(t, mutant); {
			case findings != "":
				reported++
				t.Logf("reported with %s", findings)
			case tracesOf(v) != traces:
				missed++
				t.Log("missed: it changes the simulations of the scenario")
			default:
				harmless++
				t.Log("harmless: the simulations of the scenario stay the same")
			}
		})
	}
	t.Logf("%d reported, %d missed, %d harmless", reported, missed, harmless)
	if reported+missed+harmless < mutantCount || missed*10 > reported+missed {
		t.Errorf("want %d mutants, and reports for 90%% of those that are not harmless", mutantCount)
	}
}

// A mutant counts as harmless if its traces stay the same, so a bug must change them.
func TestTracesShowABug(t *testing.T) {
	long(t)
	original := tracesOf(newVariant(t))
	if tracesOf(newVariant(t, bugs[0].edit)) == original {
		t.Errorf("the traces stay the same although %s:\n%s", bugs[0].name, original)
	}
}

// turnSample is a directory with the turns of a live rehearsal, and their key.
type turnSample string

// sampleRushHour samples the scenario on three processes. Their clocks jump ahead, so timers fire.
func sampleRushHour(t *testing.T, program string) turnSample {
	dir := t.TempDir()
	if out, code := run(t, dir, program, "backup", "keygen", "key"); code != 0 {
		t.Fatal(out)
	}
	nodes, err := chaos.StartProcesses(t.Context(), chaos.ProcessConfig{
		Program: program, Dir: filepath.Join(dir, "nodes"), Nodes: 3, Record: true, ForwardTasks: true,
	})
	defer func() { _ = nodes.Close() }()
	if err != nil {
		t.Fatal(err)
	}
	testkit.Poll{Every: 100 * time.Millisecond, Within: time.Minute}.Until(t, "the nodes", func() bool { return nodes.Whole(t.Context()) })
	var load sync.WaitGroup
	defer load.Wait()
	load.Go(func() {
		_, err := chaos.Run(t.Context(), chaos.Config{
			Target: nodes, Behaviors: hailing.Behaviors(hailing.AcceptAll), Duration: sampleTime, Seed: 1,
			Scenarios: []scenario.Scenario{hailing.RushHour}, OnlyScenarios: true, Faults: []string{"gossip"},
		})
		if err != nil {
			t.Error(err)
		}
	})
	out, code := run(t, dir, program, "rehearse", "--live", "--addr", nodes.Addresses()[0], "--duration", sampleTime.String(),
		"--save", "turns.age", "--recipients-file", "key.pub")
	if code != 0 {
		t.Fatal(out)
	}
	t.Log(out)
	return turnSample(dir)
}

// rehearse returns the findings that stop the deploy of a program; empty if it passes.
func (s turnSample) rehearse(t *testing.T, program string) (findings string) {
	out, code := run(t, string(s), program, "rehearse", "--replay", "turns.age", "--identity-file", "key", "--quiet", "-o", "name")
	if code == cmd.ExitOK {
		return ""
	}
	if code != cmd.ExitCheck && code != cmd.ExitIncomplete {
		t.Fatal(out)
	}
	return fmt.Sprintf("exit code %d\n%s", code, out)
}

// tracesOf returns the hashes of some simulations of the scenario.
func tracesOf(v *variant) string {
	v.write("hailing/hailing_test.go", v.read("planted/testdata/traces_test.go.txt"))
	out, _ := run(v.t, v.t.TempDir(), v.build("./hailing", "test", "-c", "-vet=off"))
	return out
}
