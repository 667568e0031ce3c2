package chaos

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/consistency"
	"github.com/ringmaster/ringmaster/internal/rundebug"
	"github.com/ringmaster/ringmaster/internal/scenarios"
)

// workload defines what callers do and how the results are checked. Several callers may use
// it at a time; each has its own random numbers.
type workload interface {
	// step sends one or a few requests.
	step(c *caller, rng *rand.Rand)
	// finish runs after all faults have ended and all callers have stopped. It checks what
	// step could not, and may wait until the deadline for pending work.
	finish(c *caller, deadline time.Time)
}

// Workloads returns the names and descriptions of the workloads.
func Workloads() map[string]string {
	return map[string]string{
		subscriptionsWorkload: "posts in examples/room: each reaches an HTTP endpoint, in order and with one ID",

		"register": "reads, writes and compare-and-swaps of examples/register, linearizable",
		"counter":  "additions of examples/counter, linearizable",
		"set":      "unique elements in a set of examples/checks: none is lost",
		"list":     "unique elements in a list of examples/checks: none is lost, repeated or reordered",
		"bank":     "transfers between accounts of examples/bank: no money is created or lost",
		"indexes":  "users of examples/users: each lookup finds exactly the acknowledged values",
		"lock":     "locks of examples/lock: each token has one owner, and tokens only grow",
		"sends":    "relays of examples/checks: each note once and in order",
		"timers":   "alarms of examples/checks: each rings once",
		"cron":     "schedules of examples/checks: each run once, and missed runs by their policy",
		"KIND":     "generated requests and live queries for any kind, checked against its committed turns",
	}
}

// bench is the state that all workloads of a run share.
type bench struct {
	cfg      Config
	verifier *verifier
	// generator is nil if the nodes write no record.
	generator *generator
	// run distinguishes the actors of this run from those of earlier ones.
	run string
	// pause waits.
	pause func(time.Duration)
	// cleanups run at the end, also of a run that failed.
	cleanups []func()
}

// specialWorkloads returns the workloads with checks of their own that the behaviors allow, and the behavior
// of each. They are for the examples; a program's own kind of the same name gets generated requests.
func specialWorkloads(behaviors []*actors.Behavior) map[string]*actors.Behavior {
	special := map[string]*actors.Behavior{}
	for _, b := range behaviors {
		if name := scenarios.ExampleName(b); name != "" {
			special[name] = b
		} else if scenarios.ExampleID(b) == "room/room" {
			special[subscriptionsWorkload] = b
		}
	}
	return special
}

// possibleWorkloads returns the workloads that the behaviors and the target allow, sorted.
func possibleWorkloads(cfg Config) []string {
	special := specialWorkloads(cfg.Behaviors)
	if !cfg.allowsSubscriptions() {
		delete(special, subscriptionsWorkload)
	}
	names := slices.Collect(maps.Keys(special))
	for _, b := range cfg.Behaviors {
		if special[b.Kind()] == nil && whyNoWorkload(cfg, b) == "" {
			names = append(names, b.Kind())
		}
	}
	slices.Sort(names)
	return names
}

// whyNoWorkload returns why a kind cannot be a workload; "" if it can.
func whyNoWorkload(cfg Config, b *actors.Behavior) string {
	if len(publicMethods(b)) == 0 {
		return "clients cannot call it"
	}
	if cfg.recordFile() != "" && !cfg.reachesServices(cfg.Behaviors) {
		return ""
	}
	if reason := notDerivable(cfg, b); reason != "" {
		return reason + "; checking it needs new nodes that the run starts"
	}
	return ""
}

// notDerivable returns why the answers of a kind's clients are not enough to check it; "" if they are.
func notDerivable(cfg Config, b *actors.Behavior) string {
	for name, special := range specialWorkloads(cfg.Behaviors) {
		if (special == b && name != subscriptionsWorkload) || (name == "indexes" && b.Kind() == "email") {
			return "it has sends or timers"
		}
	}
	return consistency.NotCheckable(b, 1)
}

// publicMethods returns the methods that clients may call.
func publicMethods(b *actors.Behavior) []*actors.Method {
	return slices.DeleteFunc(slices.Clone(b.Methods()), func(m *actors.Method) bool { return m.Internal || rundebug.IsOptional(b, m) })
}

// behavior returns the behavior of a kind; nil if there is none.
func (c Config) behavior(kind string) *actors.Behavior {
	if i := slices.IndexFunc(c.Behaviors, func(b *actors.Behavior) bool { return b.Kind() == kind }); i >= 0 {
		return c.Behaviors[i]
	}
	return nil
}

// workload creates a workload by its name.
func (b *bench) workload(name string) (workload, error) {
	switch special := specialWorkloads(b.cfg.Behaviors)[name]; {
	case special == nil:
		return b.kindWorkload(b.cfg.behavior(name))
	case name == subscriptionsWorkload:
		return newSubscriber(b, special)
	default:
		return newExample(b, special)
	}
}

func (b *bench) kindWorkload(behavior *actors.Behavior) (workload, error) {
	if b.generator == nil {
		return newDerived(b, behavior)
	}
	if notDerivable(b.cfg, behavior) != "" {
		return b.generator, nil
	}
	d, err := newDerived(b, behavior)
	return both{b.generator, d}, err
}

// directory returns a caller as a client of the usual interface.
func (b *bench) directory(c *caller) actors.Directory {
	return countedClient{Directory: c.client.(actors.Directory), caller: c, cfg: &b.cfg}
}

// retry repeats f until it succeeds. After the deadline, it returns the error.
func (b *bench) retry(deadline time.Time, f func() error) error {
	for {
		if err := f(); err == nil || time.Now().After(deadline) {
			return err
		}
		b.pause(pollEvery)
	}
}

// await repeats a final check until it succeeds. Its error at the deadline is a violation.
func (b *bench) await(deadline time.Time, check func() error) {
	if err := b.retry(deadline, check); err != nil {
		b.verifier.violate("after recovery: %v", err)
	}
}

// actorPool provides the actors of a workload. An actor that has had enough requests is passed
// to retire after its last call.
type actorPool struct {
	kind, prefix string
	share        int
	retire       func(*subject)

	mu       sync.Mutex
	present  []*subject
	numbered int
}

func (b *bench) newActorPool(kind string, retire func(*subject)) *actorPool {
	p := &actorPool{kind: kind, prefix: b.run, share: b.cfg.OpsPerActor, retire: retire}
	for range b.cfg.Actors {
		p.present = append(p.present, p.fresh())
	}
	return p
}

func (p *actorPool) fresh() *subject {
	p.numbered++
	return &subject{id: actors.ActorID{Kind: p.kind, Key: fmt.Sprintf("%s-%d", p.prefix, p.numbered)}}
}

// take returns an actor; give returns it to the pool.
func (p *actorPool) take(rng *rand.Rand) *subject {
	p.mu.Lock()
	defer p.mu.Unlock()
	i := rng.IntN(len(p.present))
	s := p.present[i]
	s.given++
	s.open++
	if s.given >= p.share {
		p.present[i] = p.fresh()
	}
	return s
}

func (p *actorPool) give(s *subject) {
	p.mu.Lock()
	s.open--
	over := s.given >= p.share && s.open == 0
	p.mu.Unlock()
	if over {
		p.retire(s)
	}
}

// rest returns the actors that were not retired.
func (p *actorPool) rest() []*subject {
	p.mu.Lock()
	defer p.mu.Unlock()
	rest := p.present
	p.present = nil
	return slices.DeleteFunc(rest, func(s *subject) bool { return s.given == 0 })
}
