package dispatch

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"

	"github.com/prometheus/client_golang/prometheus"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/api/internal/httpio"
	"github.com/ringmaster/ringmaster/internal/routes"
	"github.com/ringmaster/ringmaster/messages"
)

// The labels in metrics of calls without a method or kind of this node. No method or kind can have
// these names.
const (
	// DeletionName is the method of deletes.
	DeletionName = routes.Deletion
	// elsewhereName is the method of calls to kinds that only other nodes serve.
	elsewhereName = "(other node)"
	// leftoverName is the kind of actors that no node serves.
	leftoverName = "(removed kind)"
	// severalName is the kind of reads of one moment.
	severalName = "(several)"
)

// Kinds finds the kinds and methods that clients may call. It does not change.
type Kinds struct {
	byName    map[string]*Kind
	names     []string
	metrics   *Metrics
	nodesWith func(kind string) []string
	// Together returns the method that counts reads of one moment. It has no metrics until then.
	Together func() *Method
}

// Kind is a behavior with its methods.
type Kind struct {
	// Behavior is nil for a kind that no node serves.
	Behavior *actors.Behavior
	Methods  map[string]*Method
	// Callable names the methods that clients may call.
	Callable []string
	// Deletion counts deletes of actors as if they were a method.
	Deletion *Method
	// Builtins returns the methods that only admins call, over links. They have no metrics until then.
	Builtins map[string]func() *Method
	// types are the possible message types of events, by full name.
	types map[string]protoreflect.MessageDescriptor
}

// Method is a method with its metrics.
type Method struct {
	*actors.Method
	calls    [codesMax]prometheus.Counter
	duration prometheus.Observer
	// inFlight is nil for lists, whose index is unknown until they end.
	inFlight prometheus.Gauge
}

// NewKinds lists the kinds of behaviors, except the ring's own: clients read its actor through the
// ring's table. nodesWith names the other nodes that serve a kind.
func NewKinds(behaviors []*actors.Behavior, m *Metrics, nodesWith func(kind string) []string) *Kinds {
	ks := &Kinds{byName: make(map[string]*Kind), metrics: m, nodesWith: nodesWith}
	ks.Together = sync.OnceValue(func() *Method {
		return m.method(&actors.Method{Kind: severalName, Name: actors.TogetherMethod, Query: true})
	})
	for _, b := range behaviors {
		if b.Kind() == actors.SystemKind {
			continue
		}
		k := &Kind{
			Behavior: b, Methods: make(map[string]*Method), types: reachable(b),
			Deletion: m.method(&actors.Method{Kind: b.Kind(), Name: DeletionName}),
		}
		for _, am := range b.Methods() {
			k.Methods[am.Name] = m.method(am)
			if !am.Internal {
				k.Callable = append(k.Callable, am.Name)
			}
		}
		k.Builtins = map[string]func() *Method{}
		for _, name := range []string{messages.MethodPut, messages.MethodCompare, messages.MethodUpgrade} {
			am, _ := b.Builtin(name)
			k.Builtins[name] = sync.OnceValue(func() *Method { return m.method(am) })
		}
		m.declareLists(b)
		ks.byName[b.Kind()] = k
	}
	ks.names = slices.Sorted(maps.Keys(ks.byName))
	return ks
}

// Get returns a kind; nil if this node does not serve it.
func (ks *Kinds) Get(name string) *Kind { return ks.byName[name] }

// Names returns the sorted names of the kinds. The caller must not change them.
func (ks *Kinds) Names() []string { return ks.names }

// NodesWith names the other nodes that serve a kind.
func (ks *Kinds) NodesWith(kind string) []string { return ks.nodesWith(kind) }

// Served reports whether any node serves a kind.
func (ks *Kinds) Served(kind string) bool { return ks.Get(kind) != nil || len(ks.nodesWith(kind)) > 0 }

// Find returns a method, or an explanation if one of the names is unknown.
func (ks *Kinds) Find(kind, name string) (*Method, *httpio.UnknownName) {
	k := ks.byName[kind]
	if k == nil {
		return nil, httpio.Unknown("kind", kind, "this node has", ks.names)
	}
	m := k.Methods[name]
	if m == nil {
		return nil, httpio.Unknown("method", name, kind+" has", k.Callable)
	}
	return m, nil
}

// Callable returns the method of a call whose payload needs no conversion. If only other
// nodes serve the kind, it trusts the caller's description of the method; the partition's
// master checks the call.
func (ks *Kinds) Callable(kind, name string, query bool) (*Method, *httpio.UnknownName) {
	if ks.Get(kind) == nil {
		if len(ks.NodesWith(kind)) == 0 {
			return nil, ks.Unknown(kind)
		}
		return ks.metrics.method(&actors.Method{Kind: kind, Name: elsewhereName, Query: query}), nil
	}
	return ks.Find(kind, name)
}

// Of is Callable for the call of a Go client, which may also be a delete or a built-in method.
func (ks *Kinds) Of(c *messages.Call) (*Method, *httpio.UnknownName) {
	switch k := ks.Get(c.GetKind()); {
	case k != nil && c.GetDelete():
		return k.Deletion, nil
	case k != nil && messages.IsBuiltin(c.GetMethod()):
		return k.Builtins[c.GetMethod()](), nil
	}
	return ks.Callable(c.GetKind(), c.GetMethod(), c.GetQuery())
}

// Unknown explains that this node does not serve a kind, and names the nodes that do.
func (ks *Kinds) Unknown(kind string) *httpio.UnknownName {
	nodes := ks.NodesWith(kind)
	if len(nodes) == 0 {
		return httpio.Unknown("kind", kind, "this node has", ks.Names())
	}
	return &httpio.UnknownName{Known: ks.Names(), Message: fmt.Sprintf(
		"this node's program has no kind %q, so it cannot convert its messages; send the request to %s, or upgrade this node",
		kind, strings.Join(nodes, " or "))}
}

// LeftoverDeletion returns the method that counts deletes of actors whose kind no node serves.
func (ks *Kinds) LeftoverDeletion() *Method {
	return ks.metrics.method(&actors.Method{Kind: leftoverName, Name: DeletionName})
}
