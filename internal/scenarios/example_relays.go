package scenarios

import (
	"maps"
	"slices"

	"github.com/ringmaster/ringmaster/actors/scenario"
)

// relays makes the relays of examples/checks send numbered notes to each other. At the end every acknowledged
// note has arrived once and in order, and no others have.
type relays struct {
	*example
	keys []string
	// passed counts the commands that send a note.
	passed map[notes]jsonInt64
}

// notes are those from one relay to another whose commands had the same effect.
type notes struct {
	from, to string
	effect   effect
}

// tallies is the reply of a relay.
type tallies struct {
	Sent     map[string]jsonInt64
	Received map[string]struct{ Count, Last, Disorder jsonInt64 }
}

var relayRequests = map[string]string{"Pass": `{"to":"x"}`, "Tallies": `{}`}

func newRelays(e *example, env scenario.Env) scenario.Run {
	r := &relays{example: e, keys: keys(env, e.size), passed: map[notes]jsonInt64{}}
	return exampleRun("senders", r.pass, "each note arrives once and in order", r.checkAll)
}

func (r *relays) pass(c scenario.Client) error {
	rng := c.Rand()
	from := r.keys[rng.IntN(len(r.keys))]
	to := r.keys[rng.IntN(len(r.keys))]
	if rng.IntN(8) == 0 {
		_, err := r.tallies(c, from)
		return err
	}
	err := r.call(c, from, "Pass", nil, `{"to":%q}`, to)
	r.passed[notes{from, to, effectOf(err)}]++
	return ignoreRejection(err)
}

// tallies reads the tallies of a relay, and checks that no note was repeated or reordered.
func (r *relays) tallies(c scenario.Client, key string) (reply tallies, err error) {
	err = r.call(c, key, "Tallies", &reply, `{}`)
	for _, from := range slices.Sorted(maps.Keys(reply.Received)) {
		if t := reply.Received[from]; t.Disorder != 0 || t.Count != t.Last {
			return reply, r.errorf(key, "received %d notes from %s, the newest is number %d, %d were out of order",
				t.Count, from, t.Last, t.Disorder)
		}
	}
	return reply, err
}

func (r *relays) checkAll(c scenario.Client) error {
	all := map[string]tallies{}
	for _, key := range r.keys {
		t, err := r.tallies(c, key)
		if err != nil {
			return err
		}
		all[key] = t
	}
	for _, from := range r.keys {
		for _, to := range r.keys {
			acked, unknown := r.passed[notes{from, to, hasRun}], r.passed[notes{from, to, mayHaveRun}]
			switch sent, received := all[from].Sent[to], all[to].Received[from].Count; {
			case sent < acked || sent > acked+unknown:
				return r.errorf(from, "sent %d notes to %s; %d were acknowledged, and %d have an unknown outcome", sent, to, acked, unknown)
			case received > sent:
				return r.errorf(to, "received %d notes from %s, which sent %d", received, from, sent)
			case received < sent:
				return r.errorf(to, "received %d of %d notes from %s: the sends are %w", received, sent, from, ErrPending)
			}
		}
	}
	return nil
}
