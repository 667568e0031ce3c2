package apply

import (
	"cmp"
	"slices"

	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/messages"
)

// lastSends is AppliedRow.last_sends: the newest number of each stream of a partition, sorted by receiver.
//
// A cluster can have a stream for each pair of partitions. As messages, their numbers would fill the heap with
// pointers, and encoding them would be most of a write of rows.
type lastSends []sendNumber

func lastSendsOf(row *messages.AppliedRow) lastSends {
	list := make(lastSends, len(row.GetLastSends()))
	for i, d := range row.GetLastSends() {
		list[i] = sendNumber{d.GetPartition(), d.GetSequence()}
	}
	return list
}

// LastSend returns the newest number of the stream to a partition as of Base; 0 if there is none.
func (pt *Partition) LastSend(to uint64) uint64 {
	i, found := slices.BinarySearchFunc(pt.lastSends, to, func(n sendNumber, to uint64) int { return cmp.Compare(n.to, to) })
	if !found {
		return 0
	}
	return pt.lastSends[i].sequence
}

// HasSent reports whether the partition has any stream as of Base.
func (pt *Partition) HasSent() bool { return len(pt.lastSends) > 0 }

// SentTo yields the receiving partitions of those streams.
func (pt *Partition) SentTo(yield func(uint64) bool) {
	for _, n := range pt.lastSends {
		if !yield(n.to) {
			return
		}
	}
}

// Standalone returns the applied row that the partition would have in a group of its own. group must be as new as Base.
func (pt *Partition) Standalone(group *messages.AppliedRow) *messages.AppliedRow {
	row := rows.Standalone(group, pt.Base)
	row.LastSends = pt.lastSends.messages()
	return row
}

// with returns the list after some sends, which are sorted. Both stay unchanged.
func (l lastSends) with(sent []sendNumber) lastSends {
	merged := make(lastSends, 0, len(l)+l.lacking(sent))
	for i, n := range sent {
		if i+1 < len(sent) && sent[i+1].to == n.to {
			continue
		}
		for ; len(l) > 0 && l[0].to <= n.to; l = l[1:] {
			if l[0].to < n.to {
				merged = append(merged, l[0])
			} else {
				n.sequence = max(n.sequence, l[0].sequence)
			}
		}
		merged = append(merged, n)
	}
	return append(merged, l...)
}

// lacking counts the new streams of some sends, which are sorted.
func (l lastSends) lacking(sent []sendNumber) (count int) {
	for i, n := range sent {
		for len(l) > 0 && l[0].to < n.to {
			l = l[1:]
		}
		repeated := i > 0 && sent[i-1].to == n.to
		if !repeated && (len(l) == 0 || l[0].to > n.to) {
			count++
		}
	}
	return count
}

func (l lastSends) messages() []*messages.Delivered {
	if len(l) == 0 {
		return nil
	}
	list := make([]*messages.Delivered, len(l))
	values := make([]messages.Delivered, len(l))
	for i, n := range l {
		list[i] = &values[i]
		list[i].Partition, list[i].Sequence = n.to, n.sequence
	}
	return list
}

// lastSendsField is the number of AppliedRow.last_sends. lastSendBytes is the usual size of one element with its tag.
const lastSendsField, lastSendBytes = 11, 14

// encodeIn returns what protobuf makes of a part of an applied row with these numbers. part must have none.
func (l lastSends) encodeIn(part *messages.AppliedRow) []byte {
	rest := rows.PutMessage(nil, part).Value
	if len(l) == 0 {
		return rest
	}
	b := make([]byte, 0, len(rest)+len(l)*lastSendBytes)
	for len(rest) > 0 {
		field, _, size := protowire.ConsumeField(rest)
		if field > lastSendsField {
			break
		}
		b = append(b, rest[:size]...)
		rest = rest[size:]
	}
	for _, n := range l {
		b = append(b, lastSendsField<<3|byte(protowire.BytesType), 0) // the length always fits into one byte
		start := len(b)
		b = shared.AppendNumber(shared.AppendNumber(b, 1, n.to), 2, n.sequence)
		b[start-1] = byte(len(b) - start)
	}
	return append(b, rest...)
}

// cloneApplied copies a group's applied row. The copy shares last_sends and the bytes of the other parts, which
// can have a number for each pair of partitions.
func cloneApplied(row *messages.AppliedRow) *messages.AppliedRow {
	shallow := &messages.AppliedRow{}
	for field, value := range row.ProtoReflect().Range {
		shallow.ProtoReflect().Set(field, value)
	}
	shallow.ProtoReflect().SetUnknown(row.ProtoReflect().GetUnknown())
	shallow.LastSends, shallow.Others = nil, nil
	clone := proto.CloneOf(shallow)
	clone.LastSends = row.GetLastSends()
	clone.Others = slices.Clone(row.GetOthers())
	return clone
}
