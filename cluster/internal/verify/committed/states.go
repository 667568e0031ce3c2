package committed

import (
	"slices"
	"sort"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/messages"
)

// StatesAt returns the state rows of a kind in one partition after an entry, by key, and the
// index of the newest entry up to there with a turn of that kind.
func (l *Log) StatesAt(partition uint64, kind string, index uint64) (states map[string]*messages.ActorRow, newest uint64) {
	states = map[string]*messages.ActorRow{}
	for id, turns := range l.turns {
		if id.Kind != kind || turns[0].Partition != partition || turns[0].Index > index {
			continue
		}
		turns = turns[:sort.Search(len(turns), func(i int) bool { return turns[i].Index > index })]
		newest = max(newest, turns[len(turns)-1].Index)
		// A whole state makes earlier turns irrelevant. Lookups ask often, and a run has many turns.
		for i, t := range slices.Backward(turns) {
			if change := t.Message.GetState(); change != nil && change.GetDelta() == nil {
				turns = turns[i:]
				break
			}
		}
		actorRows(id, turns, func(_ []byte, m proto.Message) {
			if row, ok := m.(*messages.ActorRow); ok {
				states[id.Key] = row
			}
		}, map[string][]byte{})
	}
	return states, newest
}
