package chaos

import (
	"encoding/json"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/consistency"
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

// bench has what all workloads of a run share.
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
	names := map[string]string{
		"bank/account": "bank", "lock/lock": "lock", "checks/relay": "sends", "checks/alarm": "timers", "checks/schedule": "cron",
		"room/room": subscriptionsWorkload,
	}
	special := map[string]*actors.Behavior{}
	for _, b := range behaviors {
		if name := names[string(b.State().Descriptor().ParentFile().Package())+"/"+b.Kind()]; name != "" {
			special[name] = b
		} else if isUsersExample(b) {
			special["indexes"] = b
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
		if special == b && name != subscriptionsWorkload || name == "indexes" && b.Kind() == "email" {
			return "it has sends or timers"
		}
	}
	return consistency.NotCheckable(b, 1)
}

// publicMethods returns the methods that clients may call.
func publicMethods(b *actors.Behavior) []*actors.Method {
	return slices.DeleteFunc(slices.Clone(b.Methods()), func(m *actors.Method) bool { return m.Internal })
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
	methods := methodsOf{behavior: specialWorkloads(b.cfg.Behaviors)[name]}
	if methods.behavior == nil {
		return b.kindWorkload(b.cfg.behavior(name))
	}
	switch name {
	case "bank":
		return newBank(b, &methods)
	case "lock":
		return newLock(b, &methods)
	case subscriptionsWorkload:
		return newSubscriber(b, &methods)
	case "sends":
		return newRelays(b, &methods)
	case "cron":
		return newSchedules(b, &methods)
	case "timers":
		return newAlarms(b, &methods)
	default:
		return newLookups(b)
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

// methodsOf looks up methods of a behavior and uses JSON for their messages. It keeps the
// first error: another program may have a different behavior under the same kind.
type methodsOf struct {
	behavior *actors.Behavior
	err      error
}

func (m *methodsOf) find(name string) *actors.Method {
	method, ok := m.behavior.Method(name)
	if !ok && m.err == nil {
		m.err = fmt.Errorf("the behavior %q has no method %s, which this workload needs", m.behavior.Kind(), name)
	}
	return method
}

// request encodes a request from JSON.
func request(m *actors.Method, format string, args ...any) []byte {
	payload, err := m.DecodeJSON(fmt.Appendf(nil, format, args...))
	if err != nil {
		// methodsOf.try has checked it.
		panic(fmt.Sprintf("chaos: %s: %v", m, err))
	}
	return payload
}

// try checks before the run that a method accepts a request.
func (m *methodsOf) try(method *actors.Method, format string, args ...any) {
	if m.err != nil {
		return
	}
	if _, err := method.DecodeJSON(fmt.Appendf(nil, format, args...)); err != nil {
		m.err = fmt.Errorf("the behavior %q does not fit this workload: %w", m.behavior.Kind(), err)
	}
}

// answer decodes a reply through JSON.
func answer[T any](op *consistency.Op) (reply T, err error) {
	text, err := op.Method.EncodeJSON(op.Reply)
	if err != nil {
		return reply, err
	}
	return reply, json.Unmarshal(text, &reply)
}

// ring provides the actors of a workload. An actor that has had enough requests is passed
// to retire after its last call.
type ring struct {
	kind, prefix string
	share        int
	retire       func(*subject)

	mu       sync.Mutex
	present  []*subject
	numbered int
}

func (b *bench) newRing(kind string, retire func(*subject)) *ring {
	r := &ring{kind: kind, prefix: b.run, share: b.cfg.OpsPerActor, retire: retire}
	for range b.cfg.Actors {
		r.present = append(r.present, r.fresh())
	}
	return r
}

func (r *ring) fresh() *subject {
	r.numbered++
	return &subject{id: actors.ActorID{Kind: r.kind, Key: fmt.Sprintf("%s-%d", r.prefix, r.numbered)}}
}

// take returns an actor; give returns it to the ring.
func (r *ring) take(rng *rand.Rand) *subject {
	r.mu.Lock()
	defer r.mu.Unlock()
	i := rng.IntN(len(r.present))
	s := r.present[i]
	s.given++
	s.open++
	if s.given >= r.share {
		r.present[i] = r.fresh()
	}
	return s
}

func (r *ring) give(s *subject) {
	r.mu.Lock()
	s.open--
	over := s.given >= r.share && s.open == 0
	r.mu.Unlock()
	if over {
		r.retire(s)
	}
}

// rest returns the actors that were not retired.
func (r *ring) rest() []*subject {
	r.mu.Lock()
	defer r.mu.Unlock()
	rest := r.present
	r.present = nil
	return slices.DeleteFunc(rest, func(s *subject) bool { return s.given == 0 })
}
