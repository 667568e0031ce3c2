package actors

import (
	"fmt"
	"slices"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/ringmaster/ringmaster/actors/index"
	"github.com/ringmaster/ringmaster/actors/internal/library"
	"github.com/ringmaster/ringmaster/internal/attempt"
	"github.com/ringmaster/ringmaster/internal/protocol"
)

const (
	// StateBytesMax is the default of [MaxState]: 1 MiB. Each turn that uses the state encodes
	// and compares all of it, so states should be tens of KiB at most. The limit only keeps one
	// actor from stalling its partition.
	StateBytesMax = 1 << 20
	// ReplyBytesMax is the default of [MaxReply]: 1 MiB. A command's reply is stored with its
	// effects, to answer repeated requests.
	ReplyBytesMax = 1 << 20
)

// Behavior is a kind of actor: the message type of its state, and its methods. It is immutable
// after [Define].
//
// Programs can call [Behavior.Kind], [Behavior.Version] and [Behavior.State]. Its other methods are for the engine.
type Behavior struct {
	kind    string
	version uint64
	state   protoreflect.MessageType
	methods []*Method
	byName  map[string]*Method
	// builtins are the admin methods, which methods and byName omit; see Builtin.
	builtins [3]*Method
	// served is the descriptor that Serve selected, and service its parsed options.
	served  protoreflect.ServiceDescriptor
	service *Service

	tasks map[string]*WorkMethod
	// limits are given to Limit and LimitBy, by task; Define passes them to the tasks.
	limits map[string]*attempt.Limits
	// reports are given to Reports, by task.
	reports                  map[string]protoreflect.MessageType
	presence                 presence
	broadcasts, publicEvents map[string]protoreflect.MessageType
	// internal are the names given to Internal.
	internal []string
	// schedules lists the declared schedules, sorted by key and name.
	schedules []*declaredSchedule
	// indexed are the fields given to each Index; Define resolves them to indexes.
	indexed [][]string
	indexes []*index.Index
	// upgrades maps a version to the function that upgrades a state to it.
	upgrades              map[uint64]func(state proto.Message) error
	activated, passivated func(a *Activation)
	// around are the functions of Around, the outermost first.
	around []wrapper
	// expected are the state types of the options, for Define to compare.
	expected             []expectation
	turnLimit, idleAfter time.Duration
	// expireAfter is 0 without ExpireAfter. expiryMethod is the method of its timers.
	expireAfter  time.Duration
	expiryMethod string

	stateBytesMax, replyBytesMax, valueBytesMax, effectsBytesMax, timersMax int
	// hints are set by a library, right after Define.
	hints library.Hints
	// faults is nil outside simulations.
	faults library.Faults
}

// Method is for the engine: it is one method of a behavior, with its handler, and the contract that the API and the
// command line use.
type Method struct {
	Kind, Name string
	// Query is set if the method only reads, and Internal if clients cannot call it; see
	// [NewInternalCommand].
	Query, Internal bool
	// Request and Reply are the types of its messages.
	Request, Reply protoreflect.MessageType

	behavior *Behavior
	keyField protoreflect.FieldDescriptor
	run      func(a *Activation, in Input) (Effects, error)
	// joins is set for the first command of Presence.
	joins bool
}

// String is for the engine: it returns kind.Name.
func (m *Method) String() string { return m.Kind + "." + m.Name }

// Option is an option of [Define]: a handler, given by [On] or [Read], or a setting.
type Option interface{ apply(b *Behavior) }

type option func(b *Behavior)

func (o option) apply(b *Behavior) { o(b) }

// Version sets the version of the behavior's code and state; the default is 1. Raise it when
// the meaning of the state changes: a node with an older version never becomes the master of
// newer state.
func Version(n uint64) Option {
	return option(func(b *Behavior) {
		if n == 0 {
			programmerError(b.kind, "version 0 means no version; start at 1")
		}
		b.version = n
	})
}

// MaxState limits the encoded state, in bytes. A turn that exceeds it fails. The default is
// [StateBytesMax].
func MaxState(bytes int) Option {
	return option(func(b *Behavior) {
		if bytes <= 0 {
			programmerError(b.kind, "MaxState(%d) is not a positive number of bytes", bytes)
		}
		b.stateBytesMax = bytes
	})
}

// MaxReply limits an encoded reply, in bytes. A turn that exceeds it fails. The default is
// [ReplyBytesMax].
func MaxReply(bytes int) Option {
	return option(func(b *Behavior) {
		if bytes <= 0 {
			programmerError(b.kind, "MaxReply(%d) is not a positive number of bytes", bytes)
		}
		b.replyBytesMax = bytes
	})
}

// Define returns the behavior of a kind, from its handlers and settings. It panics on programming
// errors: an invalid name, a token of another kind, a method defined twice, a nil handler, options
// with different state messages, or no handler.
func Define(kind string, options ...Option) *Behavior {
	if err := ValidateKind(kind); err != nil {
		programmerError(kind, "%v", err)
	}
	b := &Behavior{
		kind:    kind,
		version: 1,
		byName:  make(map[string]*Method),

		stateBytesMax:   StateBytesMax,
		replyBytesMax:   ReplyBytesMax,
		valueBytesMax:   ValueBytesMax,
		effectsBytesMax: EffectsBytesMax,
		timersMax:       TimersMax,
	}
	for i, o := range options {
		if o == nil {
			programmerError(kind, "option %d is nil", i+1)
		}
		if _, foreign := o.(library.Option); foreign {
			programmerError(kind, "option %d is for workflow.Define", i+1)
		}
		o.apply(b)
	}
	if len(b.methods) == 0 {
		programmerError(kind, "it has no methods; give it handlers with actors.On and actors.Read")
	}
	b.bindService()
	b.bindLimits()
	b.bindReports()
	b.markInternal()
	b.bindPresence()
	b.defineBuiltins()
	b.defineIndexes()
	b.checkOptions()
	b.checkSchedules()
	protocol.DeclareKind(kind, b.state.Descriptor())
	b.hints.Declared = library.Declared{
		Topics: protocol.TopicTokens(), Grace: b.presence.grace,
		MaxReply: b.replyBytesMax, MaxValue: b.valueBytesMax, MaxEffects: b.effectsBytesMax, Around: len(b.around) > 0,
	}
	return b
}

// Kind is the name of the behavior, the first part of its actors' IDs.
func (b *Behavior) Kind() string { return b.kind }

// Version is the version of the behavior's code and state; see [Version].
func (b *Behavior) Version() uint64 { return b.version }

// State is the message type of an actor's state.
func (b *Behavior) State() protoreflect.MessageType { return b.state }

// Methods is for the engine: it returns the methods in the order of their definition.
func (b *Behavior) Methods() []*Method { return slices.Clone(b.methods) }

// Method is for the engine: it finds a method by its exact name.
func (b *Behavior) Method(name string) (*Method, bool) {
	m, ok := b.byName[name]
	return m, ok
}

// add adds a method to the behavior, or panics.
func (b *Behavior) add(m *Method, state protoreflect.MessageType) {
	switch {
	case !validMethod(m.Name):
		programmerError(b.kind, "%q is not a method's name: use letters, digits and _, and start with a letter", m.Name)
	case m.Kind != b.kind:
		programmerError(b.kind, "the token %s belongs to another kind", m)
	case b.byName[m.Name] != nil:
		programmerError(b.kind, "method %s is defined twice", m.Name)
	case b.state != nil && b.state.Descriptor() != state.Descriptor():
		programmerError(b.kind, "the handler of %s works on %s, those before it on %s; a kind has one state message",
			m.Name, state.Descriptor().FullName(), b.state.Descriptor().FullName())
	}
	b.state = state
	m.behavior = b
	b.methods = append(b.methods, m)
	b.byName[m.Name] = m
}

// programmerError panics because a behavior is defined incorrectly.
func programmerError(kind, format string, args ...any) {
	panic(fmt.Sprintf("actors.Define(%q): ", kind) + fmt.Sprintf(format, args...))
}

// messageType returns the type of a generated message, given its pointer type.
func messageType[M proto.Message]() protoreflect.MessageType {
	var zero M
	return zero.ProtoReflect().Type()
}

// definedType is messageType with a clear panic if M is not a generated message.
func definedType[M proto.Message](kind, what string) protoreflect.MessageType {
	var zero M
	if any(zero) == nil {
		programmerError(kind, "%s is an interface; name a generated message, such as *pb.AddRequest", what)
	}
	defer func() {
		if p := recover(); p != nil {
			programmerError(kind, "%s, %T, is not initialized (%v); in the package of its generated code, "+
				"call Define from a function, not for a package-level variable", what, zero, p)
		}
	}()
	return zero.ProtoReflect().Type()
}
