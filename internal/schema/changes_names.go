package schema

import (
	"maps"
	"slices"

	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/ringmaster/ringmaster/internal/english"
)

// Most stored data has only numbers. Events also have the full name of their type, and timers and
// sends the name of their method.

// lostNames notes the messages whose full name no longer exists.
func (c *comparison) lostNames() {
	const shownMax = 5
	var lost []string
	for _, name := range slices.Sorted(maps.Keys(c.before)) {
		if m, ok := c.before[name].(protoreflect.MessageDescriptor); ok && !m.IsMapEntry() && c.after[name] == nil {
			lost = append(lost, string(name))
		}
	}
	if len(lost) > 0 {
		c.note("messages are renamed or removed: %s. Stored events and Any fields keep the old name, and cannot be read as the new type",
			english.List(lost, shownMax))
	}
}

// methods notes the methods that waiting timers and sends could no longer call as before.
func (c *comparison) methods(before, after map[string]*Code) {
	oldServices := servicesOf(before)
	newServices := servicesOf(after)
	for _, name := range slices.Sorted(maps.Keys(oldServices)) {
		old, now := oldServices[name], newServices[name]
		for i := 0; now != nil && i < old.Methods().Len(); i++ {
			was := old.Methods().Get(i)
			switch m := now.Methods().ByName(was.Name()); {
			case m == nil:
				c.note("%s is renamed or removed; timers and sends that wait for it will fail", shortName(was))
			case m.Input().FullName() != was.Input().FullName():
				c.note("%s now takes %s; timers and sends that wait for it have the fields of %s",
					shortName(was), m.Input().FullName(), was.Input().FullName())
			}
		}
	}
}

func servicesOf(files map[string]*Code) map[protoreflect.FullName]protoreflect.ServiceDescriptor {
	services := map[protoreflect.FullName]protoreflect.ServiceDescriptor{}
	for _, c := range files {
		for i := 0; c.Proto != nil && i < c.Proto.Services().Len(); i++ {
			services[c.Proto.Services().Get(i).FullName()] = c.Proto.Services().Get(i)
		}
	}
	return services
}
