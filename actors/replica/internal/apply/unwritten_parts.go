package apply

import "github.com/ringmaster/ringmaster/messages"

// unwrittenParts sorts the waiting effects by partition, so that a scan of one partition need not read those of the others.
type unwrittenParts struct {
	// to is the last log index that the maps cover. Their keys are offsets.
	to      uint64
	states  map[uint32][]*messages.Turn
	indexes map[uint32][]*messages.IndexChange
}

func (u *Unwritten) byPartition() *unwrittenParts {
	p := &u.parts
	if p.states == nil {
		p.states = map[uint32][]*messages.Turn{}
		p.indexes = map[uint32][]*messages.IndexChange{}
	}
	unseen := u.WaitingFrom(p.to + 1)
	for i := range unseen {
		p.to = unseen[i].Index
		effects := unseen[i].Effects()
		for _, t := range effects.GetTurns() {
			if t.GetState() != nil {
				p.states[t.GetOffset()] = append(p.states[t.GetOffset()], t)
			}
		}
		for _, change := range effects.GetIndexes() {
			p.indexes[change.GetOffset()] = append(p.indexes[change.GetOffset()], change)
		}
	}
	return p
}

// WaitingStates returns the partition's unwritten turns that change a state, oldest first.
func (pt *Partition) WaitingStates() []*messages.Turn {
	return pt.unwritten.byPartition().states[pt.Offset]
}
