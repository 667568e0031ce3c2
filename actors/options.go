package actors

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/ringmaster/ringmaster/internal/errtext"
)

// StateBytesWarn is the size of a state, in bytes, at which the engine logs a warning. Each turn
// that uses a state encodes and compares it, which takes some tenths of a millisecond at this size.
const StateBytesWarn = 64 << 10

// MaxEffects limits the sends, timers, bucket writes, events and tasks of a turn together, in
// bytes. A turn that exceeds it fails. The default is [EffectsBytesMax].
func MaxEffects(bytes int) Option {
	return option(func(b *Behavior) {
		if bytes <= 0 {
			programmerError(b.kind, "MaxEffects(%d) is not a positive number of bytes", bytes)
		}
		b.effectsBytesMax = bytes
	})
}

// MaxValue limits the encoded value of a bucket's entry, in bytes. A turn that exceeds it
// fails. The default is [ValueBytesMax].
func MaxValue(bytes int) Option {
	return option(func(b *Behavior) {
		if bytes <= 0 {
			programmerError(b.kind, "MaxValue(%d) is not a positive number of bytes", bytes)
		}
		b.valueBytesMax = bytes
	})
}

// MaxTimers limits the timers that an actor has at the same time. A turn that exceeds it fails.
// The default is [TimersMax].
func MaxTimers(n int) Option {
	return option(func(b *Behavior) {
		if n < 0 {
			programmerError(b.kind, "MaxTimers(%d) is negative", n)
		}
		b.timersMax = n
	})
}

// TurnLimit sets how long a handler may run before the turn is aborted and the actor restarts
// from its committed state. The default is the node's, ten seconds.
func TurnLimit(d time.Duration) Option {
	return option(func(b *Behavior) {
		if d <= 0 {
			programmerError(b.kind, "TurnLimit(%v) is not a positive duration", d)
		}
		b.turnLimit = d
	})
}

// IdleAfter sets how long an idle actor stays in memory. The default is the node's, ten
// minutes. A passivated actor loses nothing: its next request activates it again.
func IdleAfter(d time.Duration) Option {
	return option(func(b *Behavior) {
		if d <= 0 {
			programmerError(b.kind, "IdleAfter(%v) is not a positive duration", d)
		}
		b.idleAfter = d
	})
}

// TurnLimit is for the engine: it is the value of [TurnLimit], or 0.
func (b *Behavior) TurnLimit() time.Duration { return b.turnLimit }

// IdleAfter is for the engine: it is the value of [IdleAfter], or 0.
func (b *Behavior) IdleAfter() time.Duration { return b.idleAfter }

// MaxState is for the engine: it is the value of [MaxState], or its default.
func (b *Behavior) MaxState() int { return b.stateBytesMax }

// MaxTimers is for the engine: it is the value of [MaxTimers], or its default.
func (b *Behavior) MaxTimers() int { return b.timersMax }

// HasOnPassivate is for the engine: it reports whether the behavior has an [OnPassivate] function.
func (b *Behavior) HasOnPassivate() bool { return b.passivated != nil }

// OnActivate sets a function that runs when an actor is activated on a node, for example to count activations in a
// metric. It can read state and buckets, but not change them. To keep data for later turns, use a [Derived] value. It may
// run any number of times for an actor, also on several nodes at the same time. A panic in it is ignored. The View's
// Now is the zero time.
func OnActivate[S proto.Message](f func(v View[S])) Option {
	return option(func(b *Behavior) { addHook(b, &b.activated, "OnActivate", f) })
}

// OnPassivate sets a function that runs when an actor is passivated: because it was idle, to
// free memory, or because the node is no longer its master. It does not run when a node dies.
// Otherwise it is like [OnActivate].
func OnPassivate[S proto.Message](f func(v View[S])) Option {
	return option(func(b *Behavior) { addHook(b, &b.passivated, "OnPassivate", f) })
}

func addHook[S proto.Message](b *Behavior, hook *func(a *Activation), name string, f func(v View[S])) {
	switch {
	case f == nil:
		programmerError(b.kind, "the function of %s is nil", name)
	case *hook != nil:
		programmerError(b.kind, "%s is given twice; do both in one function", name)
	}
	b.expectState(name, definedType[S](b.kind, "the state of "+name))
	*hook = func(a *Activation) {
		state, ok := proto.Clone(a.state).(S)
		if !ok {
			return // another Go type for the same message
		}
		read := &bucketReader{activation: a}
		defer func() { read.ended = true }()
		f(View[S]{State: state, actor: a.id, read: read})
	}
}

// Passivate is for the engine: it runs the function of OnPassivate.
func (a *Activation) Passivate() { a.hook(a.behavior.passivated) }

// HookPanic is for the engine: it returns the value with which the function of [OnActivate] or [OnPassivate] last
// panicked, or nil.
func (a *Activation) HookPanic() any { return a.hookPanic }

func (a *Activation) hook(f func(a *Activation)) {
	if f == nil || a.running {
		return // after a panic the state is neither the old one nor a new one
	}
	a.method = nil
	defer func() { a.hookPanic = recover() }() // see OnActivate
	f(a)
}

// Upgrade sets the function that converts a state from the previous version to the given version, in
// place. When an actor with an older state is activated, the function of each later version runs once,
// in order. The result is stored with the actor's next successful command. Fields that this version
// does not know stay in the message's unknown fields. If the upgrade fails, all requests to the actor
// fail and nothing is changed.
//
//	actors.Version(3),
//	actors.Upgrade(3, func(s *pb.Account) error { s.Currency = "EUR"; return nil }),
func Upgrade[S proto.Message](version uint64, f func(state S) error) Option {
	return option(func(b *Behavior) {
		if f == nil || version < 2 || b.upgrades[version] != nil {
			programmerError(b.kind,
				"Upgrade(%d): each version from 2 on can have one function, which converts the state of the previous version", version)
		}
		b.expectState(fmt.Sprintf("Upgrade(%d)", version), definedType[S](b.kind, "the state of an upgrade"))
		if b.upgrades == nil {
			b.upgrades = make(map[uint64]func(proto.Message) error)
		}
		b.upgrades[version] = func(state proto.Message) error {
			s, ok := state.(S)
			if !ok {
				return fmt.Errorf("the upgrade to version %d works on another message than the state, a %s",
					version, state.ProtoReflect().Descriptor().FullName())
			}
			return f(s)
		}
	})
}

// expectation is the state type that an option other than a handler expects.
type expectation struct {
	option string
	state  protoreflect.MessageType
}

func (b *Behavior) expectState(option string, state protoreflect.MessageType) {
	b.expected = append(b.expected, expectation{option, state})
}

// checkOptions compares the options with each other, once all are known.
func (b *Behavior) checkOptions() {
	for _, e := range b.expected {
		if e.state.Descriptor() != b.state.Descriptor() {
			programmerError(b.kind, "%s works on %s, the handlers on %s; a kind has one state message",
				e.option, e.state.Descriptor().FullName(), b.state.Descriptor().FullName())
		}
	}
	for _, version := range slices.Sorted(maps.Keys(b.upgrades)) {
		if version > b.version {
			programmerError(b.kind, "there is an upgrade to version %d, and the behavior has version %d; add actors.Version(%d)",
				version, b.version, version)
		}
	}
}

// upgrade converts a stored state to the behavior's version. Version 0 marks a state that was stored
// without a version.
func (a *Activation) upgrade(from uint64) (err error) {
	b := a.behavior
	if len(b.upgrades) == 0 || from >= b.version {
		return nil
	}
	defer func() {
		if p := recover(); p != nil {
			err = failed(nil, "%s: the upgrade of its state %s: %v", a.id, errtext.Panicked, p)
		}
	}()
	for v := max(from, 1) + 1; v <= b.version; v++ {
		f := b.upgrades[v]
		if f == nil {
			continue
		}
		if err := f(a.state); err != nil {
			return failed(err, "%s: its state cannot be upgraded to version %d: %v", a.id, v, err)
		}
	}
	next, err := a.encoder(a.state, a.last)
	if err == nil {
		err = a.checkStateDepth(a.state, next)
	}
	if err != nil {
		return failed(err, "%s: its upgraded state does not encode: %s", a.id, plainText(err))
	}
	a.dirty = string(next) != string(a.last)
	a.last = next
	return nil
}

// Internal marks commands from [NewCommand] as internal, such as the commands of another package. For
// your own tokens, use [NewInternalCommand], which needs no option that you could forget.
func Internal(commands ...interface {
	Kind() string
	Name() string
},
) Option {
	return option(func(b *Behavior) {
		for _, c := range commands {
			if c == nil || c.Kind() != b.kind {
				programmerError(b.kind, "Internal takes commands of this kind, and %v is not one", c)
			}
			b.internal = append(b.internal, c.Name())
		}
	})
}

func (b *Behavior) markInternal() {
	for _, name := range b.internal {
		m := b.byName[name]
		if m == nil || m.Query {
			programmerError(b.kind, "Internal names %s, which is not a command with a handler", name)
		}
		m.Internal = true
	}
}

// PublicEvent lets clients follow the kind's events of type M, without the permission to read states. Access rules and tickets
// treat the type's full name, such as "chat.Said", like the name of a query.
func PublicEvent[M proto.Message]() Option {
	return option(func(b *Behavior) {
		t := definedType[M](b.kind, "the message of PublicEvent")
		if b.publicEvents == nil {
			b.publicEvents = map[string]protoreflect.MessageType{}
		}
		b.publicEvents[string(t.Descriptor().FullName())] = t
	})
}

// PublicEvents is for the engine: it returns the types of [PublicEvent], by full name. The map must not be changed.
func (b *Behavior) PublicEvents() map[string]protoreflect.MessageType { return b.publicEvents }
