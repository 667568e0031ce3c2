package master

import (
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/replica/internal/apply"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// topicLags follows the topics whose subscribers are behind, for status and metrics. It needs no scan: such a topic has a timer
// that looks for lost batches, so a new master learns of it within seconds.
type topicLags struct {
	byName map[string]topicLag
}

type topicLag struct {
	messages uint64
	full     bool
}

// committed notes a turn of a topic.
func (l *topicLags) committed(pt *apply.Partition, t *messages.Turn) {
	change := t.GetState()
	switch {
	case change != nil && change.GetDelta() == nil:
		l.update(t.GetKey(), change.GetWhole())
	// A delta lacks the counts. A timer may change nothing, but shows its topic to a new master.
	case change != nil || t.GetCause().GetFired() != nil:
		// The topic's next turn reports an error.
		if row, err := pt.Actor(actors.ActorID{Kind: t.GetKind(), Key: t.GetKey()}); err == nil {
			l.update(t.GetKey(), row.GetState())
		}
	}
}

func (l *topicLags) update(name string, state []byte) {
	s := &messages.TopicState{}
	if proto.Unmarshal(state, s) != nil || s.GetCurrent() == s.GetSubscribers() {
		delete(l.byName, name)
		return
	}
	if l.byName == nil {
		l.byName = map[string]topicLag{}
	}
	l.byName[name] = topicLag{messages: s.GetNewest() - s.GetHandled(), full: s.GetNewest()-s.GetFastest() >= actors.TopicLagMax}
}

func (l *topicLags) report(b *messages.Backlog) {
	var full []string
	for name, lag := range l.byName {
		b.TopicLag = max(b.GetTopicLag(), lag.messages)
		if lag.full {
			full = append(full, name)
		}
	}
	slices.Sort(full)
	b.FullTopics = uint64(len(full))
	b.FullTopicNames = full[:min(len(full), protocol.FullTopicsNamed)]
}
