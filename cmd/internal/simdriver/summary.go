package simdriver

import (
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/ringmaster/ringmaster/cluster/coverage"
	"github.com/ringmaster/ringmaster/cluster/sim"
	"github.com/ringmaster/ringmaster/cmd/internal/exit"
	"github.com/ringmaster/ringmaster/cmd/internal/term"
	"github.com/ringmaster/ringmaster/internal/english"
)

// Summary sums up all runs.
type Summary struct {
	Verdict    string           `json:"verdict"`
	Seeds      int              `json:"seeds"`
	Operations int              `json:"operations"`
	Replayed   int              `json:"turnsRunAgain"`
	Events     int              `json:"events"`
	Virtual    float64          `json:"virtualHours"`
	Wall       float64          `json:"seconds"`
	Speed      float64          `json:"virtualSecondsPerSecond"`
	Repeated   int              `json:"seedsRepeated"`
	Faults     map[string]int   `json:"faults"`
	Probes     map[string]int   `json:"states"`
	Coverage   *coverage.Report `json:"coverage"`
	Missing    []string         `json:"missing"`
	Failure    *Failure         `json:"failure,omitempty"`
	// Unfinished is a run that was too slow for its time limit. Its only violation says so.
	Unfinished *Failure `json:"unfinished,omitempty"`
	// Scenarios names the runs of each seed, and Invariants the rules that were checked and held.
	Scenarios  []string `json:"scenarios"`
	Invariants []string `json:"invariants"`
	// Lines is nil unless they were measured and all runs passed.
	Lines *Lines `json:"lines,omitempty"`

	// replays is set if the requests come from a file.
	replays bool

	mu       sync.Mutex
	say      func(format string, args ...any)
	all      int
	spent    time.Duration
	passed   time.Duration
	reported time.Time
	traces   map[runID]*result
	// ran and repeated are sets of seeds.
	ran, repeated map[uint64]bool
}

// runID identifies a run.
type runID struct {
	seed     uint64
	scenario string
}

// Failure is the failure with the lowest seed.
type Failure struct {
	Seed       uint64            `json:"seed"`
	Scenario   string            `json:"scenario"`
	Violations []string          `json:"violations"`
	Faults     []sim.FaultRecord `json:"faults"`
	Timeline   []string          `json:"timeline"`
	Again      string            `json:"again"`
	Report     string            `json:"report"`
	Picture    string            `json:"picture,omitempty"`
	// FaultsBefore is the number of faults before the reduction.
	FaultsBefore int `json:"faultsBefore"`
	// Requests and RequestsBefore count the requests after and before it.
	Requests       int      `json:"requests"`
	RequestsBefore int      `json:"requestsBefore"`
	Actors         []string `json:"actors"`
	// ChangedBy names the handlers and steps that changed them, in one line for each actor or kind.
	ChangedBy []string `json:"changedBy,omitempty"`

	// excerpt is the part of the timeline that is printed; nil: all of it.
	excerpt []string
	// wide is the whole timeline with the engine's events.
	wide []string
	run  *result
	// reduced is set if the faults and requests were reduced.
	reduced bool
}

// Run names the run that failed: "seed 3", or "seed 3 of scenario sales".
func (f *Failure) Run() string {
	if isScenario(f.Scenario) {
		return fmt.Sprintf("seed %d of scenario %s", f.Seed, f.Scenario)
	}
	return fmt.Sprintf("seed %d", f.Seed)
}

func newSummary(seeds int, selected []string, say func(format string, args ...any)) *Summary {
	return &Summary{
		Scenarios: selected, Coverage: coverage.New(), Faults: map[string]int{}, Probes: map[string]int{},
		say: say, all: seeds, reported: time.Now(), traces: map[runID]*result{}, ran: map[uint64]bool{}, repeated: map[uint64]bool{},
	}
}

// take returns a function that hands out runs until one has failed or was too slow.
func (s *Summary) take(runs []runID) func() (runID, bool) {
	return func() (runID, bool) {
		s.mu.Lock()
		defer s.mu.Unlock()
		if len(runs) == 0 || s.Failure != nil || s.Unfinished != nil {
			return runID{}, false
		}
		id := runs[0]
		runs = runs[1:]
		return id, true
	}
}

// progressEvery is the interval of progress messages.
const progressEvery = 5 * time.Second

// add adds a run to the sums.
func (s *Summary) add(r *result) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.ran[r.Seed] = true
	s.Seeds = len(s.ran)
	s.Operations += r.Operations
	s.Replayed += r.Replayed
	s.Events += r.Events
	s.passed += r.Virtual
	s.spent += r.Wall
	addCounts(s.Faults, r.Faults)
	addCounts(s.Probes, r.Probes)
	s.Coverage.Add(r.Coverage)
	if r.Unfinished != "" && s.Unfinished == nil {
		s.Unfinished = failureOf(r, r.Unfinished)
	}
	s.fail(r)
	s.match(r)
	if time.Since(s.reported) > progressEvery {
		s.reported = time.Now()
		s.say("%d of %d seeds, %s of virtual time, %s operations", s.Seeds, s.all, s.VirtualText(), term.Thousands(int64(s.Operations)))
	}
}

func addCounts(sum, more map[string]int) {
	for name, n := range more {
		sum[name] += n
	}
}

// fail keeps the failure with the lowest seed, and among its runs the first.
func (s *Summary) fail(r *result) {
	before := func(f *Failure) bool {
		return r.Seed < f.Seed || (r.Seed == f.Seed && slices.Index(s.Scenarios, r.Scenario) < slices.Index(s.Scenarios, f.Scenario))
	}
	if len(r.Violations) > 0 && (s.Failure == nil || before(s.Failure)) {
		s.Failure = failureOf(r, r.Violations...)
	}
}

func failureOf(r *result, violations ...string) *Failure {
	return &Failure{Seed: r.Seed, Scenario: r.Scenario, Violations: violations, run: r}
}

// RequireFinished returns an error if a run was too slow for a verdict.
func (s *Summary) RequireFinished() error {
	if s.Unfinished == nil {
		return nil
	}
	return exit.Errorf(exit.Incomplete, "%s was too slow for a verdict; raise --patience or lower --duration", s.Unfinished.Run())
}

// compare adds the second run of a seed.
func (s *Summary) compare(r *result) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.match(r)
}

// match compares the two runs of a seed once both are complete.
func (s *Summary) match(r *result) {
	if r.Lost {
		return
	}
	id := runID{r.Seed, r.Scenario}
	first := s.traces[id]
	s.traces[id] = r
	if first == nil {
		return
	}
	s.repeated[r.Seed] = true
	s.Repeated = len(s.repeated)
	if first.Trace != r.Trace {
		r.Violations = append(r.Violations, fmt.Sprintf("not deterministic: two runs of seed %d differ; "+
			"something other than the seed affects them (docs/guides/simulate.md)", r.Seed))
		s.fail(r)
	}
}

// end computes the totals.
func (s *Summary) end(wall time.Duration) {
	s.Virtual = s.passed.Hours()
	s.Wall = wall.Seconds()
	if s.spent > 0 {
		s.Speed = s.passed.Seconds() / s.spent.Seconds()
	}
	s.Invariants = s.Coverage.Checked()
	s.Coverage.Evidence = nil
	s.Missing = s.Coverage.Missing()
	switch {
	case s.Failure != nil:
		s.Verdict = "broken"
	case len(s.Missing) > 0 || s.Unfinished != nil:
		s.Verdict = "incomplete"
	default:
		s.Verdict = "sound"
	}
}

// VirtualText is the virtual time of all runs, in minutes or hours.
func (s *Summary) VirtualText() string {
	if s.passed < 2*time.Hour {
		return english.Count(int(s.passed.Round(time.Minute)/time.Minute), "minute")
	}
	return fmt.Sprintf("%.1f hours", s.passed.Hours())
}
