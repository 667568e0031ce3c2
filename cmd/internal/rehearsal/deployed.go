package rehearsal

import (
	"slices"

	"github.com/ringmaster/ringmaster/internal/schema"
	"github.com/ringmaster/ringmaster/messages"
)

// deployed is what a backup says about the programs that its cluster ran. It separates the problems that
// exist already from the problems that the release causes. Older backups say less, or nothing; their problems
// then count as the release's.
type deployed struct {
	// versions maps each kind to its newest version. It is empty if the kinds are unknown.
	versions map[string]uint64
	// kinds maps a kind to one description from each program with that kind. It is empty if there are no descriptions.
	kinds map[string][]*messages.KindDescription
}

func deployedOf(m *messages.BackupManifest) deployed {
	d := deployed{versions: map[string]uint64{}, kinds: map[string][]*messages.KindDescription{}}
	for _, k := range m.GetServed() {
		d.versions[k.GetKind()] = max(k.GetVersion(), 1)
	}
	for _, p := range m.GetPrograms() {
		for _, k := range p.GetKinds() {
			d.versions[k.GetName()] = max(d.versions[k.GetName()], k.GetVersion(), 1)
			d.kinds[k.GetName()] = append(d.kinds[k.GetName()], k)
		}
	}
	return d
}

// lacks reports whether it is known that no program could serve this version of a kind.
func (d deployed) lacks(kind string, version uint64) bool {
	return len(d.versions) > 0 && d.versions[kind] < max(version, 1)
}

// describes reports whether the methods, tasks and options of the programs are known.
func (d deployed) describes() bool { return len(d.kinds) > 0 }

// hasMethod reports whether a program is known to have had a method; with command set, the method must not be a query.
func (d deployed) hasMethod(kind, name string, command bool) bool {
	return slices.ContainsFunc(d.kinds[kind], func(k *messages.KindDescription) bool {
		return slices.ContainsFunc(k.GetMethods(), func(m *messages.MethodDescription) bool {
			return m.GetName() == name && (!command || !m.GetQuery())
		})
	})
}

func (d deployed) lacksMethod(kind, name string, command bool) bool {
	return d.describes() && !d.hasMethod(kind, name, command)
}

func (d deployed) lacksTask(kind, name string) bool {
	return d.describes() && !slices.ContainsFunc(d.kinds[kind], func(k *messages.KindDescription) bool {
		return schema.Method(k.GetTasks(), name) != nil
	})
}

// expires reports whether a program is known to have had this period of expiry.
func (d deployed) expires(kind string, period int64) bool {
	return slices.ContainsFunc(d.kinds[kind], func(k *messages.KindDescription) bool { return k.GetExpireAfter() == period })
}
