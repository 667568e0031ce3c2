package sim

import (
	"bytes"
	"fmt"
	"strings"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/sim/internal/virtual"
	"github.com/ringmaster/ringmaster/cluster/sim/testdata/trialpb"
)

// The contract of the shelf; see trial.proto.
var (
	shelfPut   = actors.NewCommand[*trialpb.PutRequest, *trialpb.Entries]("shelf", "Put")
	shelfClear = actors.NewCommand[*trialpb.ClearRequest, *trialpb.Entries]("shelf", "Clear")
	shelfRange = actors.NewQuery[*trialpb.RangeRequest, *trialpb.Entries]("shelf", "Range")
	items      = actors.NewBucket[*trialpb.Item]("items")
)

type shelfTx = *actors.Tx[*trialpb.Shelf]

// shelf is a behavior with a bucket, which reads its own writes in the same turn, and a
// state large enough to be replicated as deltas.
func shelf() *actors.Behavior {
	return actors.Define("shelf",
		actors.On(shelfPut, func(tx shelfTx, m *trialpb.PutRequest) (*trialpb.Entries, error) {
			if before, _ := items.Get(tx, m.GetKey()); m.GetExpected() != "" && before.GetValue() != m.GetExpected() {
				return nil, actors.Reject("changed", "%s is %q", m.GetKey(), before.GetValue())
			}
			items.Put(tx, m.GetKey(), &trialpb.Item{Key: m.GetKey(), Value: m.GetValue()})
			tx.State.Changes++
			if n := int(m.GetBallast()); n > 0 {
				b := bytes.Repeat([]byte(m.GetKey()), n)
				copy(b[len(b)/2:], m.GetValue())
				tx.State.Ballast = b
			} else if n := len(tx.State.GetBallast()); n > 0 {
				tx.State.Ballast[n/3] ^= byte(tx.State.GetChanges())
			}
			return entriesOf(tx, tx.State, &trialpb.RangeRequest{Limit: 3}), nil
		}),
		actors.On(shelfClear, func(tx shelfTx, m *trialpb.ClearRequest) (*trialpb.Entries, error) {
			gone := &trialpb.Entries{}
			for key, e := range items.Range(tx, m.GetLow(), m.GetHigh()) {
				gone.Entries = append(gone.Entries, e)
				items.Delete(tx, key)
			}
			tx.State.Changes++
			if m.GetDeleteActor() {
				tx.Delete()
				return gone, nil
			}
			return gone, nil
		}),
		actors.Read(shelfRange, func(v actors.View[*trialpb.Shelf], m *trialpb.RangeRequest) (*trialpb.Entries, error) {
			return entriesOf(v, v.State, m), nil
		}),
	)
}

func entriesOf(from actors.Reader, s *trialpb.Shelf, m *trialpb.RangeRequest) *trialpb.Entries {
	found := &trialpb.Entries{Changes: s.GetChanges()}
	scan := items.Range
	if m.GetBackward() {
		scan = items.Backward
	}
	for _, e := range scan(from, m.GetLow(), m.GetHigh()) {
		found.Entries = append(found.Entries, e)
		if m.GetLimit() > 0 && len(found.GetEntries()) >= int(m.GetLimit()) {
			break
		}
	}
	return found
}

// shelving is a client that writes, reads, also stale data, and deletes.
func shelving(c *Client) {
	for c.Running() {
		id := c.Pick("shelf", 8)
		low := word(c.rng)
		switch c.rng.IntN(10) {
		case 0, 1, 2, 3:
			m := &trialpb.PutRequest{Key: word(c.rng), Value: fmt.Sprint(c.rng.IntN(100))}
			if c.rng.IntN(4) == 0 {
				m.Expected = fmt.Sprint(c.rng.IntN(100))
			}
			if c.rng.IntN(4) == 0 {
				// Its reply may be too large to be kept for a retry.
				m.Value = strings.Repeat(m.GetValue(), 1+c.rng.IntN(40))
			}
			if c.rng.IntN(6) == 0 {
				m.Ballast = uint32(1 + c.rng.IntN(2000))
			}
			// The history has it, whatever comes of it.
			_, _ = shelfPut.Call(c.Context(), c, id.Key, m)
		case 4:
			_, _ = shelfClear.Call(c.Context(), c, id.Key,
				&trialpb.ClearRequest{Low: low, High: low + "m", DeleteActor: c.rng.IntN(6) == 0})
		case 5:
			if c.rng.IntN(5) == 0 {
				_ = c.Delete(id)
			}
		case 6:
			// The master caches a scan that is repeated. Put makes the same one.
			m := &trialpb.RangeRequest{Backward: c.rng.IntN(2) == 0}
			for range 3 {
				m.Limit = uint32(c.rng.IntN(4))
				_, _ = shelfRange.Call(c.Context(), c, id.Key, m)
			}
		case 7:
			_, _ = shelfRange.Call(c.Context(), c, id.Key,
				&trialpb.RangeRequest{Low: low, Backward: c.rng.IntN(2) == 0, Limit: uint32(c.rng.IntN(4))})
		default:
			lag := virtual.Between(c.rng, 10*time.Millisecond, 3*time.Second)
			_, _ = shelfRange.Call(c.Context(), c, id.Key, &trialpb.RangeRequest{}, actors.MaxLag(lag))
		}
		c.Think()
	}
}
