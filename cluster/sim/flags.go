package sim

import (
	"cmp"
	"flag"
	"strings"
	"time"
)

// Flags are the settings of simulations on the command line of a test binary. [EachSeed]
// and [Test] apply them; only a test that does without both needs to read them.
type Flags struct {
	// Seeds is how many seeds each test runs; 0 leaves it to the test.
	Seeds int
	// First, if not 0, is where the seeds begin.
	First uint64
	// Seed, if not 0, is the only seed to run.
	Seed uint64
	// Plant names defects to enable, separated by commas.
	Plant string
	// Dir receives reports of failed runs.
	Dir string
	// The others repeat a run that Shrink made smaller. Only names the faults that happen,
	// Shuffle changes the order of everything else; the rest is as in Config.
	Only           string
	Shuffle        uint64
	Duration       time.Duration
	Nodes, Clients int
	Requests       string
}

// Register adds the flags -sim.seeds, -sim.first, -sim.seed, -sim.plant, -sim.dir and those
// of smaller runs to a flag set. Test binaries have them already: a flag that exists then
// sets f too.
func (f *Flags) Register(set *flag.FlagSet) {
	own := flag.NewFlagSet("", flag.ContinueOnError)
	f.define(own)
	own.VisitAll(func(added *flag.Flag) {
		if existing := set.Lookup(added.Name); existing != nil {
			existing.Value = sharedValue{existing.Value, added.Value}
		} else {
			set.Var(added.Value, added.Name, added.Usage)
		}
	})
}

// sharedValue sets two variables by one flag.
type sharedValue struct {
	flag.Value
	second flag.Value
}

// Set sets both.
func (v sharedValue) Set(text string) error {
	if err := v.Value.Set(text); err != nil {
		return err
	}
	return v.second.Set(text)
}

// String returns the value of the first, which both share. The flag package asks the zero value,
// too.
func (v sharedValue) String() string {
	if v.Value == nil {
		return ""
	}
	return v.Value.String()
}

func (f *Flags) define(set *flag.FlagSet) {
	set.IntVar(&f.Seeds, "sim.seeds", 0, "number of seeds that each test simulates; 0: as the test sets it")
	set.Uint64Var(&f.First, "sim.first", 0, "first of these seeds; 0: as the test sets it")
	set.Uint64Var(&f.Seed, "sim.seed", 0, "the only seed to simulate, to repeat a failure")
	set.StringVar(&f.Plant, "sim.plant", "", "defects to enable, separated by commas")
	set.StringVar(&f.Only, "sim.only", "", "inject only these faults, by their names in a report; none: no fault")
	set.Uint64Var(&f.Shuffle, "sim.shuffle", 0, "draw another order of events, with the same faults")
	set.DurationVar(&f.Duration, "sim.duration", 0, "virtual time during which faults are injected; 0: as the test sets it")
	set.IntVar(&f.Nodes, "sim.nodes", 0, "nodes of the cluster; 0: as the test sets it")
	set.IntVar(&f.Clients, "sim.clients", 0, "concurrent clients; 0: as the test sets it")
	set.StringVar(&f.Requests, "sim.requests", "", "make only the requests in this file of a report")
	set.StringVar(&f.Dir, "sim.dir", "", "directory for reports of failed runs")
}

// Apply returns the Config with the settings that were given.
func (f *Flags) Apply(cfg Config) Config {
	if f.Plant != "" {
		cfg.Plant = strings.Split(f.Plant, ",")
	}
	if f.Only != "" {
		cfg.Faults.Only = ParseOnly(f.Only)
	}
	cfg.Seed = cmp.Or(f.Seed, cfg.Seed)
	cfg.Dir = cmp.Or(f.Dir, cfg.Dir)
	cfg.Shuffle = cmp.Or(f.Shuffle, cfg.Shuffle)
	cfg.Requests = cmp.Or(f.Requests, cfg.Requests)
	cfg.Duration = cmp.Or(f.Duration, cfg.Duration)
	cfg.Clients = cmp.Or(f.Clients, cfg.Clients)
	cfg.Nodes = cmp.Or(f.Nodes, cfg.Nodes)
	if cfg.Nodes > 0 {
		cfg.Replicas = min(cfg.Replicas, cfg.Nodes)
	}
	return cfg
}

// List returns the seeds to run: n of them from first on, unless flags say otherwise.
func (f *Flags) List(first uint64, n int) []uint64 {
	if f.Seed != 0 {
		return []uint64{f.Seed}
	}
	if f.Seeds > 0 {
		n = f.Seeds
	}
	first = cmp.Or(f.First, first)
	seeds := make([]uint64, n)
	for i := range seeds {
		seeds[i] = first + uint64(i)
	}
	return seeds
}
