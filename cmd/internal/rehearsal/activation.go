package rehearsal

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// checkActivation activates an actor as its master would, which runs its upgrades and OnActivate.
func (r *Rehearsal) checkActivation(a *Actor) {
	if !a.hasData() {
		return // checkSchedules covers it
	}
	counts := r.tally.of(a.ID.Kind)
	counts.actors.Add(1)
	switch {
	case a.Behavior == nil:
		a.Report(r.missingKind(a.ID.Kind), "")
	case a.version() > a.Behavior.Version():
		a.Report(Problem{
			Check: "version", Subject: fmt.Sprintf("v%d", a.version()), Severity: Breaks,
			Text: fmt.Sprintf("Version %d wrote these actors, and the program has version %d, so it refuses them.",
				a.version(), a.Behavior.Version()),
			Advice: fmt.Sprintf("To undo a release, ship the old logic as version %d, with an upgrade that converts the state back.",
				a.version()+1),
		}.existingIf(r.deployed.lacks(a.ID.Kind, a.version())), "")
	case !a.worker.runsCode(a):
		a.Report(Problem{
			Check: "activation", Subject: "skipped", Severity: Breaks,
			Text:   "These actors were not activated, because the program's code hangs for others of their kind.",
			Advice: "Fix that code, and rehearse again.",
		}, "")
	case a.activate():
		counts.activated.Add(1)
		if a.older() {
			counts.upgraded.Add(1)
		}
		a.checkLimits()
	}
}

// hasData reports whether the actor has more than the timers of declared schedules, which belong to
// the program.
func (a *Actor) hasData() bool {
	return a.Row != nil || !a.Buckets.Empty() || len(a.Tasks) > 0 || a.Prepared != nil ||
		slices.ContainsFunc(a.Timers, func(t *messages.TimerChange) bool { return !protocol.IsScheduleTimer(t.GetName()) })
}

func (a *Actor) version() uint64 { return max(a.Row.GetBehaviorVersion(), 1) }

// older reports whether activation upgrades the actor.
func (a *Actor) older() bool { return a.Row != nil && a.version() < a.Behavior.Version() }

// served reports whether the program takes requests for the actor at all.
func (a *Actor) served() bool { return a.Behavior != nil && a.version() <= a.Behavior.Version() }

func (r *Rehearsal) missingKind(kind string) Problem {
	p := Problem{
		Check: "kind", Severity: Breaks,
		Text:   "The program lacks this kind. Calls to its actors fail, and their timers and tasks wait.",
		Advice: "Keep the behavior until its actors are deleted.",
	}
	if near := actors.Nearest(kind, slices.Sorted(maps.Keys(r.Behaviors))); near != "" && r.deployed.versions[near] == 0 {
		p.Advice += fmt.Sprintf(" If %s is its new name, note that actors don't move to another kind.", near)
	}
	return p.existingIf(r.deployed.lacks(kind, 1))
}

var activationHangs = Problem{
	Check: "activation", Subject: "hang", Severity: Breaks,
	Text:   "An Upgrade or OnActivate function does not return, so no request to these actors succeeds.",
	Advice: "Look for an endless loop, or a call that blocks.",
}

// activate sets Activation and Upgraded, or reports why it cannot.
func (a *Actor) activate() bool {
	// An activation encodes the state after decoding it, and again after its upgrades.
	var state proto.Message
	var encoded []byte
	encode := func(m proto.Message, previous []byte) ([]byte, error) {
		data, err := proto.MarshalOptions{Deterministic: true, AllowPartial: true}.MarshalAppend(make([]byte, 0, len(previous)), m)
		state, encoded = m, data
		return data, err
	}
	var err error
	if panicked := a.Limit(activationHangs, func() {
		a.Activation, err = a.Behavior.ActivateWith(encode, a.ID, a.Stored(), a.Buckets)
	}); panicked != nil {
		err = fmt.Errorf("panic: %v", panicked)
	}
	if err != nil {
		a.Report(a.activationFails(state != nil), a.errorDetail(err))
		return false
	}
	a.Upgraded = encoded
	if panicked := a.Activation.HookPanic(); panicked != nil {
		a.Report(Problem{
			Check: "activation", Subject: "OnActivate", Severity: Note,
			Text: "OnActivate panics. A node ignores that, and serves the actor without the rest of the function.",
		}, fmt.Sprint(panicked))
	}
	if state != nil {
		if err := proto.CheckInitialized(state); err != nil {
			a.Report(Problem{
				Check: "activation", Subject: "required", Severity: Breaks,
				Text:   "The state lacks a required field, so every command that does not set it fails.",
				Advice: "Make the field optional, or set it in an upgrade.",
			}, plainError(err))
		}
	}
	return true
}

func (a *Actor) activationFails(decoded bool) Problem {
	if decoded && a.older() {
		return Problem{
			Check: "upgrade", Subject: fmt.Sprintf("v%d", a.version()), Severity: Breaks,
			Text: fmt.Sprintf("The upgrade from version %d to %d fails, so every request to these actors fails.",
				a.version(), a.Behavior.Version()),
			Advice: "Make the function of actors.Upgrade accept these states.",
		}
	}
	return Problem{
		Check: "activation", Subject: "state", Severity: Breaks,
		Text: fmt.Sprintf("The stored state does not decode as %s, so every request to these actors fails.",
			a.Behavior.State().Descriptor().FullName()),
		Advice: "Keep the numbers and types of its fields. Add a new field instead, and fill it in an upgrade.",
	}
}

// checkLimits finds actors that exceed the limits of their behavior.
func (a *Actor) checkLimits() {
	size := len(a.Upgraded)
	if limit := a.Behavior.MaxState(); size > limit {
		a.Report(Problem{
			Check: "limit", Subject: "MaxState", Severity: Breaks,
			Text: fmt.Sprintf("The state has more than the %d bytes of actors.MaxState, so every command that does not shrink it fails.",
				limit),
			Advice: "Raise the limit, or move data to buckets in an earlier release.",
		}, fmt.Sprintf("%d bytes", size))
	}
	timers := len(a.Timers)
	if slices.ContainsFunc(a.Timers, protocol.IsExpiry) {
		timers--
	}
	if limit := a.Behavior.MaxTimers(); timers > limit {
		a.Report(Problem{
			Check: "limit", Subject: "MaxTimers", Severity: Breaks,
			Text: fmt.Sprintf("These actors have more timers than actors.MaxTimers(%d) allows, so every command that adds one fails.",
				limit),
			Advice: "Raise the limit.",
		}, fmt.Sprintf("%d timers", timers))
	}
}

// errorDetail is the text of an error of the engine, without its code and the actor's ID.
func (a *Actor) errorDetail(err error) string {
	text := err.Error()
	if _, rest, found := strings.Cut(text, a.ID.String()+": "); found {
		return rest
	}
	return text
}

// plainError is the text of a protobuf error without its prefix and its unstable white space.
func plainError(err error) string {
	return strings.TrimPrefix(strings.ReplaceAll(err.Error(), "\u00a0", " "), "proto: ")
}
