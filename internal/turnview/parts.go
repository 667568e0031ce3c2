package turnview

import (
	"cmp"
	"errors"
	"fmt"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// PartsPath is the path of a PartPage. Its parameters are group and from.
const PartsPath = "/v1/recover/transactions"

// Part is a turn that belongs to a transaction, without its request and effects.
type Part struct {
	Index uint64 `json:"index"`
	Time  int64  `json:"time"`
	// ID is that of apitypes.TransactionView. The decision of the first actor has one only if its entry has the second actor's too.
	ID string `json:"id,omitempty"`
	// Actors are those of apitypes.TransactionView. Place is the position of the turn's own actor.
	Actors []string `json:"actors"`
	Place  int      `json:"place,omitempty"`
	// The turns of the last segment are neither prepared, nor do they decide prepared turns.
	Prepared bool `json:"prepared,omitempty"`
	Decides  bool `json:"decides,omitempty"`
	Rejected bool `json:"rejected,omitempty"`
	// After is the index of messages.Turn.After. It is 0 within a segment, whose turns a recovery keeps or loses together.
	After uint64 `json:"after,omitempty"`
	// Session, Number and LowWater identify the atomic send that caused the turn.
	Session  []byte `json:"session,omitempty"`
	Number   uint64 `json:"number,omitempty"`
	LowWater uint64 `json:"low_water,omitempty"`
}

// PartPage has the parts in consecutive entries of a group's log.
type PartPage struct {
	Parts []Part `json:"parts"`
	// First is the first entry that was read, and FirstTime the first time in an entry; 0: there is none.
	First     uint64 `json:"first"`
	FirstTime int64  `json:"first_time"`
	// Next is the first entry of the next page; 0: the log ends here.
	Next uint64 `json:"next,omitempty"`
}

// pageBytes is how much of a log one page reads.
const pageBytes = 2 << 20

// ReadParts reads a page of a group's log, from an index on. It includes uncommitted entries, as a recovery does.
func ReadParts(store rows.Store, group, from uint64) (*PartPage, error) {
	page, read := &PartPage{}, 0
	_, end := rows.LogSpan(group)
	err := store.Scan(rows.LogKey(group, from), end, func(key, value []byte) error {
		index := rows.LogIndex(key)
		if read >= pageBytes {
			page.Next = index
			return rows.ErrStop
		}
		read += len(value)
		e, err := DecodeEntry(value)
		if err != nil {
			return fmt.Errorf("entry %d: %w", index, err)
		}
		page.add(index, e)
		return nil
	})
	if err != nil && !errors.Is(err, rows.ErrStop) {
		return nil, fmt.Errorf("read the log of group %d: %w", group, err)
	}
	return page, nil
}

func (p *PartPage) add(index uint64, e *messages.Entry) {
	p.First = cmp.Or(p.First, index)
	p.FirstTime = cmp.Or(p.FirstTime, e.GetTime())
	for _, logged := range e.GetTurns() {
		t := cmp.Or(logged.GetPrepared().GetTurn(), logged)
		view := transactionOf(t, logged.GetPrepared())
		if view == nil || isLocal(t) { // no recovery splits an entry
			continue
		}
		part := Part{
			Index: index, Time: e.GetTime(), ID: view.ID, Actors: view.Actors, Place: len(t.GetCause().GetAtomic().GetLocked()),
			Prepared: logged.GetPrepared() != nil, Decides: logged.GetDecides(), Rejected: t.GetRejection() != nil,
			After: logged.GetAfter().GetIndex(),
		}
		if id := protocol.RequestOf(t); part.Place > 0 {
			part.Session = id.GetClient()
			part.Number = id.GetSequence()
			part.LowWater = id.GetLowWater()
		} else if n := len(p.Parts); part.Decides && n > 0 && p.Parts[n-1].answers(&part) {
			part.ID = p.Parts[n-1].ID // both prepared turns may have left the log
		}
		p.Parts = append(p.Parts, part)
	}
}

// answers reports whether a part is the second actor's decision, in the entry of the first actor's.
func (p *Part) answers(first *Part) bool {
	return p.Index == first.Index && p.Decides && p.Place == 1 && p.Actors[0] == first.Actors[0]
}

// DecodeEntry decodes a log entry. It returns nil if the entry has no turns that took effect.
func DecodeEntry(value []byte) (*messages.Entry, error) {
	term, kind, data, err := rows.DecodeLogEntry(value)
	if err != nil || kind != 0 || len(data) == 0 { // another kind changes the configuration
		return nil, err
	}
	e := &messages.Entry{}
	if err := proto.Unmarshal(data, e); err != nil {
		return nil, err
	}
	if e.GetTerm() != term {
		return nil, nil
	}
	return e, nil
}
