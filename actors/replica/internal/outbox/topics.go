package outbox

import (
	"github.com/ringmaster/ringmaster/actors/replica/internal/failing"
	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/messages"
)

// Topics tells a group's topics what became of their messages: which ones their subscribers have handled (receipts.go), and which
// ones to send again (redeliveries.go). It knows no streams; take_back.go and recalls.go decide which messages return to a topic.
type Topics struct {
	env     *shared.Env
	failing *failing.List
	closed  bool
	// loadedAt is the tick at which the master became ready.
	loadedAt uint64
	// receipts has the attempts, and retries the ends of pauses, that their topics don't know of yet. Both are keyed by topic.
	receipts map[string][]*Attempt
	retries  map[string]*messages.TopicReceipts
	// redeliveries is keyed by a topic and its subscriber. checks orders them, and usage is their memory.
	redeliveries map[pair]*redelivery
	checks       redeliveryQueue
	usage        shared.Usage
}

func newTopics(env *shared.Env, failures *failing.List) Topics {
	return Topics{
		env: env, failing: failures,
		receipts: map[string][]*Attempt{}, retries: map[string]*messages.TopicReceipts{}, redeliveries: map[pair]*redelivery{},
	}
}

func (ts *Topics) close() {
	ts.closed = true
	ts.usage.Set(&ts.env.Redeliveries, 0)
}

func (ts *Topics) idle() bool { return len(ts.redeliveries) == 0 }
