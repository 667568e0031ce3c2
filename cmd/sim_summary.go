package cmd

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/ringmaster/ringmaster/cluster/coverage"
	"github.com/ringmaster/ringmaster/cluster/sim"
	"github.com/ringmaster/ringmaster/internal/english"
)

// simSummary sums up all runs.
type simSummary struct {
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
	Failure    *simFailure      `json:"failure,omitempty"`

	mu     sync.Mutex
	app    *app
	all    int
	spent  time.Duration
	passed time.Duration
	told   time.Time
	traces map[uint64]*simRun
}

// simFailure is the failure with the lowest seed.
type simFailure struct {
	Seed       uint64            `json:"seed"`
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

	run *simRun
}

func newSimSummary(a *app, seeds []uint64) *simSummary {
	return &simSummary{app: a, all: len(seeds), Coverage: coverage.New(), Faults: map[string]int{}, Probes: map[string]int{}, traces: map[uint64]*simRun{}, told: time.Now()}
}

// take returns a function that hands out seeds until one has failed.
func (s *simSummary) take(seeds []uint64) func() (uint64, bool) {
	return func() (uint64, bool) {
		s.mu.Lock()
		defer s.mu.Unlock()
		if len(seeds) == 0 || s.Failure != nil {
			return 0, false
		}
		seed := seeds[0]
		seeds = seeds[1:]
		return seed, true
	}
}

// progressEvery is the interval of progress messages.
const progressEvery = 5 * time.Second

// add adds a run to the sums.
func (s *simSummary) add(r *simRun) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.Seeds++
	s.Operations += r.Operations
	s.Replayed += r.Replayed
	s.Events += r.Events
	s.passed += r.Virtual
	s.spent += r.Wall
	addCounts(s.Faults, r.Faults)
	addCounts(s.Probes, r.Probes)
	s.Coverage.Add(r.Coverage)
	s.fail(r)
	s.match(r)
	if time.Since(s.told) > progressEvery {
		s.told = time.Now()
		s.app.say("%d of %d seeds, %s of virtual time, %s operations", s.Seeds, s.all, virtualText(s.passed), thousands(int64(s.Operations)))
	}
}

func addCounts(sum, more map[string]int) {
	for name, n := range more {
		sum[name] += n
	}
}

// fail keeps the failure with the lowest seed.
func (s *simSummary) fail(r *simRun) {
	if len(r.Violations) > 0 && (s.Failure == nil || r.Seed < s.Failure.Seed) {
		s.Failure = &simFailure{Seed: r.Seed, Violations: r.Violations, run: r}
	}
}

// compare adds the second run of a seed.
func (s *simSummary) compare(r *simRun) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.match(r)
}

// match compares the two runs of a seed once both are complete.
func (s *simSummary) match(r *simRun) {
	first := s.traces[r.Seed]
	if s.traces[r.Seed] = r; first == nil || first.Lost || r.Lost {
		return
	}
	s.Repeated++
	if first.Trace != r.Trace {
		r.Violations = append(r.Violations, fmt.Sprintf("not deterministic: two runs of seed %d differ; "+
			"something other than the seed affects them (docs/guides/simulate.md)", r.Seed))
		s.fail(r)
	}
}

// end computes the totals.
func (s *simSummary) end(wall time.Duration) {
	s.Virtual, s.Wall = s.passed.Hours(), wall.Seconds()
	if s.spent > 0 {
		s.Speed = s.passed.Seconds() / s.spent.Seconds()
	}
	switch s.Missing = s.Coverage.Missing(); {
	case s.Failure != nil:
		s.Verdict = "broken"
	case len(s.Missing) > 0:
		s.Verdict = "incomplete"
	default:
		s.Verdict = "sound"
	}
}

func (s *simSummary) text(p *page) {
	tint, verdict := green, "SOUND"
	if s.Failure != nil {
		tint, verdict = red, "BROKEN"
	} else if len(s.Missing) > 0 {
		tint, verdict = yellow, "INCOMPLETE"
	}
	p.linef("%s  %s   %s of virtual time   %s operations", p.app.paint(p.app.streams.Out, tint, verdict), quantity(s.Seeds, "seed"),
		virtualText(s.passed), thousands(int64(s.Operations)))
	p.linef("  speed    %.0f virtual seconds per second and process", s.Speed)
	p.linef("  checks   %s turns repeated; %s repeated with the same result", thousands(int64(s.Replayed)), quantity(s.Repeated, "seed"))
	counts := func(title string, of map[string]int) {
		var list []string
		for _, name := range slices.Sorted(maps.Keys(of)) {
			list = append(list, fmt.Sprintf("%s %s", name, thousands(int64(of[name]))))
		}
		for i, line := range wrap(list, lineWidth-11) {
			if i > 0 {
				title = ""
			}
			p.linef("  %-8s %s", title, line)
		}
	}
	counts("faults", s.Faults)
	if p.wide {
		counts("states", s.Probes)
	} else {
		p.linef("  states   reached %d kinds of rare states; -o wide lists them", len(s.Probes))
	}
	if s.Failure != nil {
		s.Failure.text(p)
		return
	}
	if p.wide {
		counts("effects", s.Coverage.Effects)
	}
	coverageText(p, s.Coverage)
	if len(s.Missing) > 0 {
		p.linef("")
		p.linef("To reach more, raise --seeds, or suggest values: --hint kind.Method.field=value")
	}
}

func virtualText(d time.Duration) string {
	if d < 2*time.Hour {
		return english.Count(int(d.Round(time.Minute)/time.Minute), "minute")
	}
	return fmt.Sprintf("%.1f hours", d.Hours())
}

// timelineShown limits the printed lines of a timeline.
const timelineShown = 60

// actorsShown limits the printed names of actors.
const actorsShown = 8

func (f *simFailure) text(p *page) {
	p.linef("")
	p.linef("seed %d: %s", f.Seed, f.Violations[0])
	if more := len(f.Actors) - actorsShown; more > 0 {
		p.linef("actors involved: %s and %d more", strings.Join(f.Actors[:actorsShown], ", "), more)
	} else if len(f.Actors) > 0 {
		p.linef("actors involved: %s", strings.Join(f.Actors, ", "))
	}
	if f.Requests < f.RequestsBefore {
		p.linef("%s made; reduced to %d", quantity(f.RequestsBefore, "request"), f.Requests)
	}
	switch {
	case f.FaultsBefore > 0 && len(f.Faults) == 0:
		p.linef("%d faults injected; none is needed to fail:", f.FaultsBefore)
	case f.FaultsBefore > 0:
		p.linef("%d faults injected; these are enough to fail:", f.FaultsBefore)
	}
	p.linef("")
	if left := len(f.Timeline) - timelineShown; left > 0 {
		p.linef("  ... %d earlier lines", left)
	}
	for _, line := range f.Timeline[max(0, len(f.Timeline)-timelineShown):] {
		p.linef("%s", line)
	}
	p.linef("")
	if f.Picture != "" {
		p.linef("picture  %s", f.Picture)
	}
	if f.Report != "" {
		p.linef("report   %s", f.Report)
	}
	p.linef("repeat   %s", f.Again)
}

// wrap joins parts into lines of limited width.
func wrap(parts []string, width int) []string {
	var lines []string
	for _, part := range parts {
		if n := len(lines); n > 0 && len(lines[n-1])+3+len(part) <= width {
			lines[n-1] = strings.Join([]string{lines[n-1], part}, "   ")
		} else {
			lines = append(lines, part)
		}
	}
	return lines
}
