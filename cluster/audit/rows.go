package audit

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"iter"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors/replica"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/messages"
)

// row is one row of a partition; its key has no partition prefix.
type row struct {
	partition  uint64
	key, value []byte
}

// String describes the row.
func (r *row) String() string {
	p, err := rows.Parse(&messages.Row{Key: r.key, Value: r.value})
	switch {
	case err != nil:
		return err.Error()
	case p.Sort == "session":
		return fmt.Sprintf("the session %x", p.Client)
	case p.Sort == "reply":
		return fmt.Sprintf("a reply of the session %x", p.Client)
	case p.Kind != "" && p.Name != "":
		return fmt.Sprintf("the %s %s of %s/%s", p.Sort, p.Name, p.Kind, p.Key)
	case p.Kind != "":
		return fmt.Sprintf("the %s %s/%s", p.Sort, p.Kind, p.Key)
	}
	return fmt.Sprintf("the %s %x", p.Sort, r.key[1:])
}

// rowReader iterates over the rows of one replica, with some entries applied.
type rowReader struct {
	of      *storedReplica
	entries []*replica.ShelvedEntry
	pull    func() (*row, bool)
	stop    func()
	// applied and err are set after next has returned nil.
	applied *messages.AppliedRow
	err     error
}

var errStopped = errors.New("no more rows needed")

func (g *group) newRowReader(of *storedReplica, entries []*replica.ShelvedEntry) *rowReader {
	r := &rowReader{of: of, entries: entries}
	r.pull, r.stop = iter.Pull(func(yield func(*row) bool) {
		r.applied, r.err = of.GroupRows(entries, g.count, func(partition uint64, key, value []byte) error {
			if !yield(&row{partition, bytes.Clone(key), bytes.Clone(value)}) {
				return errStopped
			}
			return nil
		})
	})
	return r
}

// next returns the next row; nil after the last one, and after an error.
func (r *rowReader) next() *row {
	one, _ := r.pull()
	return one
}

// compareRows orders rows; nil, the end, comes last.
func compareRows(x, y *row) int {
	switch {
	case y == nil:
		return -1
	case x == nil:
		return 1
	}
	return cmp.Or(cmp.Compare(x.partition, y.partition), bytes.Compare(x.key, y.key))
}

// sameValue compares two values, which may be encoded differently.
func sameValue(x, y *row) bool {
	if bytes.Equal(x.value, y.value) {
		return true
	}
	a, errA := rows.Parse(&messages.Row{Key: x.key, Value: x.value})
	b, errB := rows.Parse(&messages.Row{Key: y.key, Value: y.value})
	if errA != nil || errB != nil || a.Value == nil {
		return false
	}
	if s, ok := a.Value.(*messages.SessionRow); ok {
		alignMethods(s.GetAnswers(), b.Value.(*messages.SessionRow).GetAnswers())
	}
	return proto.Equal(a.Value, b.Value)
}

// alignMethods clears the methods that only one replica has: earlier releases do not store them.
func alignMethods(a, b []*messages.Answer) {
	for i := range min(len(a), len(b)) {
		if a[i].GetMethod() == "" || b[i].GetMethod() == "" {
			a[i].Method, b[i].Method = "", ""
		}
	}
}
