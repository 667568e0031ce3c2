package workflows

import (
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/internal/runlist"
)

// checkSignals checks that the signals that the run has accepted are either received or still queued,
// and that steps receive the oldest ones.
func (r *run) checkSignals(c *change) *violation {
	signals := runlist.Signals(r.behavior)
	if len(signals) == 0 {
		return nil
	}
	received := r.received(c)
	stored := queued(&r.stored, 0)
	if c.before.GetInfo().GetEnded() {
		stored = receivable(&r.stored)
	}
	for _, m := range signals {
		accepted := r.signals[m.Name]
		if c.accepted && c.Method == m.Name {
			accepted = append(accepted, canonical(m, c.Payload()))
		}
		got, kept := received[m.Name], stored[m.Name]
		// A round that ends in this turn takes its steps with it, so only their number is known.
		hidden := len(accepted) - len(got) - len(kept)
		if hidden > 0 && !c.continued {
			return violated(guaranteeInput, "loses a signal %s in %s: of %d, %d are received and %d queued",
				m.Name, c.Method, len(accepted), len(got), len(kept))
		}
		taken := len(accepted) - len(kept)
		if hidden < 0 || !slices.Equal(accepted[taken:], kept) || !slices.Equal(slices.Sorted(slices.Values(accepted[hidden:taken])), got) {
			return violated(guaranteeSignal, "has the signals %s %x; after %s, it has received %x and queued %x",
				m.Name, accepted, c.Method, got, kept)
		}
		r.signals[m.Name] = kept
		if taken > 0 {
			r.log.Coverage.Effects[signalEffect(c.Actor.Kind, m.Name)] += taken
		}
	}
	if r.state.GetInfo().GetEnded() {
		r.signals = receivable(&r.stored)
	}
	return nil
}

// received returns the sorted messages that steps receive in a turn, by the signal's name.
func (r *run) received(c *change) map[string][]string {
	byName := map[string][]string{}
	for i, s := range r.steps {
		if s.GetType() == Signal && s.GetStatus() == done && (i >= len(c.steps) || c.steps[i].GetStatus() == open) {
			byName[s.GetMethod()] = append(byName[s.GetMethod()], string(s.GetResult().GetValue()))
			slices.Sort(byName[s.GetMethod()])
		}
	}
	return byName
}

// canonical returns a request in the encoding that a run stores.
func canonical(m *actors.Method, payload []byte) string {
	// The handler has encoded it, too.
	encoded, _ := proto.MarshalOptions{Deterministic: true}.Marshal(decode(m.Request.New().Interface(), payload))
	return string(encoded)
}
