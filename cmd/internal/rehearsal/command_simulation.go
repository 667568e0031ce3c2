package rehearsal

import (
	"cmp"
	"context"
	"fmt"
	"runtime"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/ringmaster/ringmaster/cluster/backup"
	"github.com/ringmaster/ringmaster/cmd/internal/cli"
	"github.com/ringmaster/ringmaster/cmd/internal/exit"
	"github.com/ringmaster/ringmaster/cmd/internal/simdriver"
	"github.com/ringmaster/ringmaster/cmd/internal/term"
	"github.com/ringmaster/ringmaster/internal/scenarios"
)

// simulation is the last phase of a rehearsal, with its flags.
type simulation struct {
	driver        simdriver.Driver
	seeds, shrink int
	scenarios     []string
	report        string
}

func (s *simulation) addFlags(c *cobra.Command) {
	f := c.Flags()
	job := &s.driver.Job
	f.IntVar(&s.seeds, "seeds", 3, "number of seeds to simulate; 0: no simulation")
	f.IntVar(&job.SampleSize, "sample", 300, "simulate at most this many actors of the backup")
	f.DurationVar(&job.Duration, "duration", 20*time.Second, "virtual time with faults in each run; with --live, how long to sample")
	f.StringSliceVar(&s.scenarios, "scenario", nil, "scenarios to run, or 'generated' for generated requests; default: all")
	f.BoolVar(&job.AllowOverflow, "allow-overflow", false, "accept integers that wrap around, as in checksums")
	f.DurationVar(&s.driver.TimeLimit, "patience", simdriver.DefaultTimeLimit, "real time limit of one run")
	f.IntVar(&s.shrink, "shrink", 50, "number of runs to reduce a failure")
	f.StringVar(&s.report, "report", simdriver.DefaultReportDir, "directory for the report of a failed simulation")
}

// prepare checks the flags and the scenarios, so that a mistake shows before the scan.
func (s *simulation) prepare(env *cli.Env) (err error) {
	d := &s.driver
	if s.seeds < 0 || d.Job.SampleSize < 1 || d.Job.Duration <= 0 || d.TimeLimit <= 0 {
		return exit.Errorf(exit.Usage, "--patience, --sample and --duration must be positive, and --seeds must not be negative")
	}
	if err := simdriver.CheckReportDir(s.report); err != nil {
		return err
	}
	d.Job.Seed, d.Job.Clients, d.Job.Actors = 1, simdriver.DefaultClients, simdriver.DefaultActors
	d.Env = env
	d.Workers = runtime.GOMAXPROCS(0)
	d.Selected, err = d.Job.Select(env, s.scenarios)
	return err
}

// run simulates a sample of the backup, unless the scan has failed.
func (s *simulation) run(ctx context.Context, env *cli.Env, source *backup.Reader, from *cli.BackupSource, r *Report) (err error) {
	switch {
	case s.seeds == 0:
		r.AddSimulation(&Simulation{Skipped: "--seeds is 0"})
		return nil
	case r.Breaks > 0:
		r.AddSimulation(&Simulation{Skipped: "fix or accept the problems first"})
		return nil
	}
	job := &s.driver.Job
	job.Backup = source.Location()
	job.From = from
	env.Say("taking a sample of up to %s", counted(job.SampleSize, "actor"))
	job.Sample, err = simdriver.TakeSample(ctx, source, env.Behaviors, job.SampleSize)
	if err != nil {
		return unreadable(ctx, from.Origin(source.Location()), err)
	}
	env.Say("simulating %s with %s", counted(s.seeds, "seed"), counted(job.Sample.Actors, "actor"))
	sum, err := s.driver.Test(ctx, s.seeds, s.shrink, s.report)
	if err != nil {
		return err
	}
	r.AddSimulation(&Simulation{Actors: job.Sample.Actors, Of: job.Sample.Of, Result: sum})
	return nil
}

// simulationText adds the summary line of the simulation, and its failure or what it checked.
func simulationText(p *term.Page, r *Report) {
	s := r.Simulation
	if s.Result == nil {
		summaryLine(p, "simulation", "skipped: "+s.Skipped)
		return
	}
	summaryLine(p,
		"simulation", fmt.Sprintf("%s, %s from %s of %s; runs: %s", strings.ToUpper(s.Result.Verdict), counted(s.Result.Seeds, "seed"),
			number(s.Actors), counted(s.Of, "actor"), strings.Join(s.Result.Scenarios, ", ")))
	if f := cmp.Or(s.Result.Failure, s.Result.Unfinished); f != nil {
		f.Print(p)
		return
	}
	findings := s.Result.Coverage.Findings()
	if !slices.ContainsFunc(s.Result.Invariants, func(name string) bool { return strings.HasSuffix(name, scenarios.OnBackup) }) {
		summaryLine(p, "stored data", "no invariant checks its meaning; add one with scenario.EachActor")
	}
	if missing := len(s.Result.Missing); missing > 0 && !p.Wide { // a few short runs are rarely complete
		findings = append(findings[:len(findings)-missing],
			fmt.Sprintf("missing  %s in the coverage; -o wide lists all", counted(missing, "gap")))
	}
	p.Paragraphs(s.Result.Coverage.Basis(), findings)
}
