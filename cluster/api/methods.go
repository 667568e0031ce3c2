package api

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/messages"
)

// methodTable finds methods by name. It does not change.
type methodTable struct {
	kinds map[string]*kind
	names []string
}

type kind struct {
	// behavior is nil for a kind that no node serves; see serveLeftover.
	behavior *actors.Behavior
	methods  map[string]*method
	// names are the methods that clients may call.
	names []string
	// deletion counts deletes of actors as if they were a method.
	deletion *method
	// types are the possible message types of events, by full name.
	types map[string]protoreflect.MessageDescriptor
}

// method is a method with its metrics.
type method struct {
	*actors.Method
	calls    [codesMax]prometheus.Counter
	duration prometheus.Observer
	inFlight prometheus.Gauge
}

// codesMax is more than the highest number of a Code.
const codesMax = 16

// newMethodTable lists the kinds that clients may call. The ring's own kind is not among
// them: clients read its actor through the ring's table.
func newMethodTable(behaviors []*actors.Behavior, m *metrics) *methodTable {
	t := &methodTable{kinds: make(map[string]*kind)}
	for _, b := range behaviors {
		if b.Kind() == actors.SystemKind {
			continue
		}
		k := &kind{
			behavior: b, methods: make(map[string]*method), types: reachable(b),
			deletion: m.method(&actors.Method{Kind: b.Kind(), Name: deletionName}),
		}
		for _, am := range b.Methods() {
			k.methods[am.Name] = m.method(am)
			if !am.Internal {
				k.names = append(k.names, am.Name)
			}
		}
		t.kinds[b.Kind()] = k
	}
	t.names = slices.Sorted(maps.Keys(t.kinds))
	return t
}

// deletionName is the method label of deletes; no method can have this name.
const deletionName = "(delete)"

// find returns a method, or an explanation if one of the names is unknown.
func (t *methodTable) find(kindName, name string) (*method, *unknownName) {
	k := t.kinds[kindName]
	if k == nil {
		return nil, unknown("kind", kindName, "this node has", t.names)
	}
	m := k.methods[name]
	if m == nil {
		return nil, unknown("method", name, kindName+" has", k.names)
	}
	return m, nil
}

// unknownName explains that a name does not exist.
type unknownName struct {
	message, near string
	known         []string
}

func unknown(what, name, owner string, known []string) *unknownName {
	u := &unknownName{near: actors.Nearest(name, known), known: known}
	list := strings.Join(known, ", ")
	if list == "" {
		list = "none"
	}
	u.message = fmt.Sprintf("there is no %s %.80q; %s %s", what, name, owner, list)
	if u.near != "" {
		u.message += fmt.Sprintf(". Did you mean %q?", u.near)
	}
	return u
}

// begin counts a call as in flight; end counts its result.
func (m *method) begin() time.Time {
	m.inFlight.Inc()
	return time.Now()
}

func (m *method) end(started time.Time, code messages.Code) {
	m.inFlight.Dec()
	m.duration.Observe(time.Since(started).Seconds())
	if code < 0 || int(code) >= codesMax {
		code = 0
	}
	m.calls[code].Inc()
}
