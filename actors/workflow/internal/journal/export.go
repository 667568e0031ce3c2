package journal

import (
	"google.golang.org/protobuf/types/known/emptypb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/messages/runpb"
)

// The parts of an export.
const (
	// StepsPart has the rows of the steps.
	StepsPart = iota
	// ItemsPart has the outcomes of items.
	ItemsPart
)

// Parts returns the names of the buckets, by their parts in an export.
func Parts() []string { return []string{rows.String(), items.String(), signals.String()} }

// encoded returns a bucket whose values stay encoded: an Empty keeps what it decodes as unknown fields.
func encoded(name string) actors.Bucket[*emptypb.Empty] {
	return actors.NewBucket[*emptypb.Empty](name)
}

// Export returns entries until they have reached a size, and the request for the following ones, or nil.
func Export(
	from actors.Reader, state *runpb.Run, request *runpb.JournalRequest, size int,
) (entries []*runpb.JournalEntry, next *runpb.JournalRequest) {
	parts := Parts()
	low := string(request.GetFrom())
	for part := request.GetPart(); part < uint32(len(parts)); part, low = part+1, "" {
		high := string(request.GetTo())
		if part == StepsPart && high == "" {
			high = key(int(state.GetInfo().GetSteps())) // rows of earlier rounds may follow
		}
		for k, value := range encoded(parts[part]).Range(from, low, high) {
			if size <= 0 {
				return entries, &runpb.JournalRequest{Part: part, From: []byte(k), To: request.GetTo()}
			}
			e := &runpb.JournalEntry{Part: part, Key: []byte(k), Value: value.ProtoReflect().GetUnknown()}
			entries = append(entries, e)
			size = size - stepBytes - len(k) - len(e.GetValue())
		}
		if len(request.GetTo()) > 0 {
			break
		}
	}
	return entries, nil
}

// FirstEntries returns the request for the first n steps or items. n is not 0.
func FirstEntries(part uint32, n uint64) *runpb.JournalRequest {
	return &runpb.JournalRequest{Part: part, To: []byte(actors.OrderedKey(n))}
}

// CopyStep appends a step of another run. The step keeps its ID, and loses its compensation.
func (j *Journal) CopyStep(s *runpb.Step) {
	s.Copied, s.Undo = true, nil
	j.append(s)
	j.use(j.Len()-1, s)
}

// CopyItem stores an exported item of another run. The copied row of its map already counts it.
func CopyItem(tx Tx, e *runpb.JournalEntry) {
	item := &emptypb.Empty{}
	item.ProtoReflect().SetUnknown(e.GetValue())
	encoded(items.String()).Put(tx, string(e.GetKey()), item)
}

// HideCompensations shortens the journal in a run's state to the steps of the function.
func HideCompensations(tx Tx) {
	for info := tx.State.GetInfo(); info.GetSteps() > 0; info.Steps-- {
		if s, _ := rows.Get(tx, key(int(info.GetSteps())-1)); s.GetCompensates() == "" {
			return
		}
	}
}
