package chaos

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/HdrHistogram/hdrhistogram-go"

	"github.com/ringmaster/ringmaster/cluster/coverage"
	"github.com/ringmaster/ringmaster/cluster/internal/verify/causes"
)

// Result is the outcome of a run.
type Result struct {
	Seed      uint64        `json:"seed"`
	Duration  time.Duration `json:"duration_ns"`
	Nodes     int           `json:"nodes"`
	Workloads []string      `json:"workloads"`
	Clients   int           `json:"clients"`
	// Scenarios are those that ran, and Invariants those of scenarios and workloads that were checked and held.
	// Skipped explains the parts of the run that did not run.
	Scenarios  []string `json:"scenarios"`
	Invariants []string `json:"invariants"`
	Skipped    []string `json:"skipped,omitempty"`

	// Sound: the data is correct, and there was enough of it to prove that.
	Sound bool `json:"sound"`
	// NoVerdict is why the run proves nothing; empty if it does.
	NoVerdict string `json:"no_verdict,omitempty"`
	// Violations describes wrong data, Undecided the histories whose check timed out.
	Violations []string `json:"violations"`
	Undecided  []string `json:"undecided"`
	// Failures are those of the violations that a scenario has found.
	Failures []Failure `json:"failures,omitempty"`
	// Coverage counts the outcomes of calls by method. Missing describes what never ran or was
	// not checked; Sound is about the rest.
	Coverage *coverage.Report `json:"coverage"`
	Missing  []string         `json:"missing"`

	Acked   int `json:"acked"`
	Refused int `json:"refused"`
	Unknown int `json:"unknown"`
	// Judged counts the actors whose histories were checked, JudgedOps their answered operations.
	Judged    int `json:"judged_actors"`
	JudgedOps int `json:"judged_operations"`
	// Replayed counts the committed turns that ran again. LiveUpdates and StoredStates count the replies of
	// live queries and the final states that were compared with them. All are 0 without [ProcessConfig].Record.
	Replayed     int `json:"replayed_turns"`
	LiveUpdates  int `json:"live_updates"`
	StoredStates int `json:"stored_states"`

	P50Ms float64 `json:"p50_ms"`
	P99Ms float64 `json:"p99_ms"`
	MaxMs float64 `json:"max_ms"`

	// Faults counts the faults by name.
	Faults  map[string]int `json:"faults"`
	Events  []Event        `json:"events"`
	Seconds []Second       `json:"seconds"`
	// Outages are the longest periods in which an actor did not answer.
	Outages []Outage `json:"outages"`
	// Samples are errors that callers got, by outcome.
	Samples map[string]string `json:"error_samples"`
	// Excerpts are parts of the histories that are not linearizable, or else of the one
	// with the slowest call.
	Excerpts []Excerpt `json:"excerpts"`

	verifier *verifier
	// story is that of the first failure.
	story causes.Page
	// nodeNames are those of the first cluster, at its end.
	nodeNames []string
	// latencies are in microseconds.
	latencies *hdrhistogram.Histogram
}

// ackedMin is how many calls per second must succeed for a run to prove anything.
const ackedMin = 20

// undecidedShare allows one in so many checks of histories to time out. Checking takes
// exponential time now and then, if many calls had no answer; that should not void an hour's run.
const undecidedShare = 100

func (r *run) result() *Result {
	r.mu.Lock()
	defer r.mu.Unlock()
	t := r.rec.timeline
	t.close()
	j := r.verifier
	res := &Result{
		Seed: r.cfg.Seed, Duration: r.rec.now(), Nodes: r.least, Workloads: r.cfg.Workloads, Clients: r.cfg.Clients,
		Violations: j.violations, Undecided: j.undecided, Judged: j.actors, JudgedOps: j.operations,
		Acked: t.totals.Acked, Refused: t.totals.Refused, Unknown: t.totals.Unknown,
		Scenarios: []string{}, Failures: r.failures, story: r.story, latencies: t.all, nodeNames: r.nodes(),
		Faults: r.counts, Events: slices.Clone(r.events), Seconds: t.seconds, Outages: t.gaps, Samples: t.samples, verifier: j,
	}
	if s := r.summary; r.checker != nil { // the record has the operations of the other checks, too
		res.Judged, res.JudgedOps = max(s.Actors, j.actors), s.Calls-s.Updates
		res.Replayed, res.LiveUpdates, res.StoredStates = s.Turns, s.Updates, s.States
	}
	res.P50Ms, res.P99Ms, res.MaxMs = latenciesMs(res.latencies)
	least := int(r.cfg.Duration.Seconds() * ackedMin)
	if r.cfg.scenario != nil {
		res.Scenarios = []string{r.cfg.scenario.Name}
		if len(r.loads) == 0 { // the scenario sets the pace, and its steps are part of the coverage
			res.Clients = r.driver.Clients()
			least = 0
		}
	}
	res.Excerpts = j.excerpts
	if len(res.Excerpts) == 0 && len(j.waited.Ops) > 0 {
		res.Excerpts = []Excerpt{j.waited}
	}
	slices.SortStableFunc(res.Events, func(a, b Event) int { return int(a.At - b.At) })
	res.outages()
	res.causesFirst()
	maps.Copy(r.rec.coverage.Unchecked, j.timedOut)
	for _, name := range j.held() {
		r.rec.coverage.Invariants[name]++
	}
	res.Coverage = r.rec.coverage
	res.Missing = r.rec.coverage.Missing()
	if r.noVerdict != "" {
		res.NoVerdict = r.noVerdict
	} else if res.Acked < least {
		res.NoVerdict = fmt.Sprintf("%d calls succeeded, and a verdict needs %d", res.Acked, least)
	} else if j.open*undecidedShare > j.actors {
		res.NoVerdict = fmt.Sprintf("checking %d of %d histories timed out", j.open, j.actors)
	}
	res.Sound = len(res.Violations) == 0 && res.NoVerdict == ""
	return res
}

// outages finds the longest outage that began in each fault.
func (r *Result) outages() {
	// A call that the fault affects may have begun a moment before.
	const moment = 20 * time.Millisecond
	for i := range r.Events {
		e := &r.Events[i]
		if _, fault := r.Faults[e.Kind]; !fault {
			continue
		}
		for _, s := range r.Seconds[min(int(e.At/time.Second), len(r.Seconds)):] {
			if o := s.Outage; o != nil && o.From+moment > e.At && o.From < e.At+e.For {
				e.Outage = max(e.Outage, o.For)
			}
		}
	}
}

// Draw draws the histories that are not linearizable into a directory, and returns the
// names of the files.
func (r *Result) Draw(dir string) ([]string, error) { return r.verifier.draw(dir) }
