package apply

import (
	"maps"
	"math/rand/v2"
	"testing"

	"github.com/ringmaster/ringmaster/actors/replica/rows"
)

// model is a store.
type model map[string]string

func (m model) apply(o rows.Op) {
	switch o.Kind {
	case rows.Put:
		m[string(o.Key)] = string(o.Value)
	case rows.Delete:
		delete(m, string(o.Key))
	case rows.DeleteRange:
		maps.DeleteFunc(m, func(key, _ string) bool { return key >= string(o.Key) && key < string(o.Value) })
	}
}

func (m model) keys(from, to []byte) (keys [][]byte) {
	for key := range m {
		if key >= string(from) && key < string(to) {
			keys = append(keys, []byte(key))
		}
	}
	return keys
}

func TestOpListHasTheEffectOfAllOperations(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	key := func() []byte { return []byte{'a' + byte(random.IntN(8))} }
	want, got := model{}, model{}
	for write := range 5000 {
		var l opList
		for range random.IntN(12) {
			o := rows.Op{Kind: rows.Put, Key: key(), Value: key()}
			switch _, exists := want[string(o.Key)]; random.IntN(6) {
			case 0:
				o.Kind = rows.DeleteRange
				if random.IntN(2) == 0 {
					l.removeRange(o.Key, o.Value)
				} else {
					l.removeListed(o.Key, o.Value, got.keys(o.Key, o.Value))
				}
			case 1, 2:
				o.Kind = rows.Delete
				l.remove(o.Key)
			default:
				if exists || random.IntN(2) == 0 {
					l.add(o)
				} else {
					l.create(o)
				}
			}
			want.apply(o)
		}
		before := ""
		for _, o := range l.appendPoints(l.appendRanges(nil)) {
			got.apply(o)
			if o.Kind == rows.DeleteRange {
				continue
			}
			if string(o.Key) <= before {
				t.Fatalf("write %d: key %s follows %s", write, o.Key, before)
			}
			before = string(o.Key)
		}
		if !maps.Equal(got, want) {
			t.Fatalf("write %d: the store has %v, want %v", write, got, want)
		}
	}
}

func TestOpListLeavesOutRowsThatWereNeverWritten(t *testing.T) {
	var l opList
	l.create(rows.Op{Kind: rows.Put, Key: []byte("a")})
	l.remove([]byte("a"))
	if ops := l.appendPoints(l.appendRanges(nil)); len(ops) > 0 {
		t.Errorf("got %v, want no operation", ops)
	}
}
