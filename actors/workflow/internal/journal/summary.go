package journal

import (
	"strings"

	"github.com/cespare/xxhash/v2"

	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages/runpb"
)

// Summary is what a journal keeps in memory of each step. It has no pointers, so a long journal costs the
// garbage collector nothing.
type Summary struct {
	// Time is when the step has ended or, while it is open, its due time, in nanoseconds since 1970. 0: neither.
	Time int64
	// Arrival is the step's field of that name.
	Arrival uint64
	// Undo is a hash of the step's compensation.
	Undo uint64
	// LoopRequest is the result of that function for the step.
	LoopRequest uint64

	// target and name are hashes; see [Journal.Matches] and [Journal.Named].
	target, name uint64
	size         int32
	flags        Flags
}

// summaryBytes is about what a step takes in memory: its summary, and its entry among the names.
const summaryBytes = 88

// Flags are facts about a step.
type Flags uint32

const (
	// IsOpen is the status Open.
	IsOpen Flags = 1 << iota
	// IsDone is the status Done, also of a step whose result was too large or lost.
	IsDone
	// IsCanceled is the status Canceled.
	IsCanceled
	// IsInterrupted is the status Interrupted.
	IsInterrupted
	// HasFailure is set if the step has a failure.
	HasFailure
	// RunsTasks is set for tasks and maps. They may have had an effect, whatever their status.
	RunsTasks
	// IsCall is the type Call.
	IsCall
	// IsChild is the type Child.
	IsChild
	// IsRace is the type First.
	IsRace
	// IsCommit is the type Commit.
	IsCommit
	// IsCompensation is set if the step reverts another.
	IsCompensation
	// HasUndo is set if the step has a compensation.
	HasUndo
	// IsCompensated is set once that compensation has started.
	IsCompensated
	// CancelSent is the step's field of that name.
	CancelSent
	// OverdueSent is the step's field of that name.
	OverdueSent
	// IsCopied is set if a fork has copied the step.
	IsCopied
	// HasResults is set for a map in which an item has succeeded.
	HasResults

	// IsExternal has the types that do something outside the run, and so end by themselves.
	IsExternal = RunsTasks | IsCall | IsChild
)

// Any reports whether the step has at least one of the flags.
func (s Summary) Any(flags Flags) bool { return s.flags&flags != 0 }

// Ended reports whether the function gets past a wait for the step.
func (s Summary) Ended() bool { return !s.Any(IsOpen | IsInterrupted) }

// Running reports whether the step is external and open.
func (s Summary) Running() bool { return s.Any(IsOpen) && s.Any(IsExternal) }

// External reports whether a step has one of the types of [IsExternal].
func External(s *runpb.Step) bool { return flagsOf(s)&IsExternal != 0 }

func summarize(s *runpb.Step) Summary {
	m := Summary{
		Arrival: s.GetArrival(), size: int32(Size(s)), flags: flagsOf(s), name: hash(s.GetName()),
	}
	m.target = m.targetHash(s.GetName(), s.GetType(), s.GetKind(), s.GetKey(), s.GetMethod())
	if request := s.GetRequest(); request != nil {
		m.LoopRequest = LoopRequest(s.GetName(), s.GetKind(), s.GetKey(), s.GetMethod(), request.GetValue())
	}
	if undo := s.GetUndo(); undo != nil {
		m.Undo = hash(undo.GetKind(), undo.GetKey(), undo.GetMethod(), string(protocol.CanonicalUntyped(undo.GetRequest().GetValue())))
	}
	if at := s.GetEndTime(); at != nil {
		m.Time = at.AsTime().UnixNano()
	} else if at := s.GetDueTime(); at != nil {
		m.Time = at.AsTime().UnixNano()
	}
	return m
}

// LoopRequest is a hash of a request and its receiver. It is the same for all steps whose names differ only from their
// first digit to their last, like those of a loop. It is 0 for a name without digits.
func LoopRequest(name, kind, key, method string, request []byte) uint64 {
	const digits = "0123456789"
	first := strings.IndexAny(name, digits)
	if first < 0 {
		return 0
	}
	loop := hash(name[:first], name[strings.LastIndexAny(name, digits)+1:], kind, key, method)
	return loop ^ xxhash.Sum64(protocol.CanonicalUntyped(request))
}

// targetHash leaves out the key of a copied step, which the function may derive from the ID of its run.
func (s Summary) targetHash(name, typ, kind, key, method string) uint64 {
	if s.Any(IsCopied) {
		key = ""
	}
	return hash(name, typ, kind, key, method)
}

func flagsOf(s *runpb.Step) (flags Flags) {
	set := func(flag Flags, holds bool) {
		if holds {
			flags |= flag
		}
	}
	set(IsOpen, s.GetStatus() == Open)
	set(IsDone, s.GetStatus() == Done)
	set(IsCanceled, s.GetStatus() == Canceled)
	set(IsInterrupted, s.GetStatus() == Interrupted)
	set(HasFailure, s.GetFailure() != nil)
	set(RunsTasks, s.GetType() == Task || s.GetType() == Map)
	set(IsCall, s.GetType() == Call)
	set(IsChild, s.GetType() == Child)
	set(IsRace, s.GetType() == First)
	set(IsCommit, s.GetType() == Commit)
	set(IsCompensation, s.GetCompensates() != "")
	set(HasUndo, s.GetUndo() != nil)
	set(CancelSent, s.GetCancelSent())
	set(OverdueSent, s.GetOverdueSent())
	set(IsCopied, s.GetCopied())
	set(HasResults, s.GetItems().GetDone() > 0)
	return flags
}

// hash is FNV-1a of the texts and their lengths. Package hash/fnv would copy each text, and the seeds of
// hash/maphash differ between processes.
func hash(texts ...string) uint64 {
	const offset, prime = 14695981039346656037, 1099511628211
	h := uint64(offset)
	for _, text := range texts {
		for i := range len(text) {
			h = (h ^ uint64(text[i])) * prime
		}
		h = (h ^ uint64(len(text))) * prime
	}
	return h
}
