package committed

import (
	"cmp"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/internal/runlist"
)

// Release is one of the two programs of a deploy. It is empty if all nodes run the same program.
type Release string

// The releases of a deploy.
const (
	PreviousRelease Release = "previous release"
	NewRelease      Release = "new release"
)

// mastership identifies the master that proposed an entry.
type mastership struct{ partition, term uint64 }

// Elected records the release of a partition's new master.
func (l *Log) Elected(partition, term uint64, r Release) {
	if r != "" {
		l.masters[mastership{partition, term}] = r
	}
}

// Release is that of the master that ran the entry's turns.
func (e *Entry) Release() Release { return e.release }

// BehaviorsOf returns the behaviors of a release, by kind. The map must not be changed.
func (l *Log) BehaviorsOf(r Release) map[string]*actors.Behavior {
	if r == PreviousRelease {
		return l.previous
	}
	return l.byKind
}

// BehaviorOf returns the behavior that ran a turn; nil if no release has its kind.
func (l *Log) BehaviorOf(r *Turn) *actors.Behavior {
	if b := l.BehaviorsOf(r.release)[r.Actor.Kind]; b != nil {
		return b
	}
	return l.behavior(r.Actor.Kind)
}

// methodOf returns the user's method that a turn ran; nil if it ran none.
func (l *Log) methodOf(r *Turn) (m *actors.Method) {
	if b := l.BehaviorOf(r); b != nil && !protocol.IsRelationMethod(r.Method) {
		m, _ = b.Method(r.Method)
	}
	return m
}

// behavior returns the newest behavior of a kind; nil if there is none.
func (l *Log) behavior(kind string) *actors.Behavior { return cmp.Or(l.byKind[kind], l.previous[kind]) }

// IsWorkflow reports whether a kind is a workflow of the newest release.
func (l *Log) IsWorkflow(kind string) bool {
	b := l.byKind[kind]
	return b != nil && runlist.IsWorkflow(b)
}

// method returns the newest method of that name; nil if there is none.
func (l *Log) method(kind, name string) *actors.Method {
	for _, b := range [...]*actors.Behavior{l.byKind[kind], l.previous[kind]} {
		if b == nil {
			continue
		}
		if m, ok := b.Method(name); ok && !protocol.IsRelationMethod(name) {
			return m
		}
	}
	return nil
}

func byKind(behaviors []*actors.Behavior) map[string]*actors.Behavior {
	m := map[string]*actors.Behavior{}
	for _, b := range behaviors {
		m[b.Kind()] = b
	}
	return m
}
