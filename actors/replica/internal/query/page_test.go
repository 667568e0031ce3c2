package query

import (
	"cmp"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/index"
	"github.com/ringmaster/ringmaster/actors/internal/call"
	"github.com/ringmaster/ringmaster/actors/replica/internal/apply"
	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/internal/dev/testkit"
	"github.com/ringmaster/ringmaster/messages"
)

// The states of these tests are replies, with an index on three fields. A record has their values
// as numbers; that of message selects one of the ascending texts.
var (
	indexedFields = []string{"message", "term", "index"}
	texts         = []string{"", "a", "a\x00", "ab", "b"}
)

type record struct {
	values [3]int
	row    *messages.ActorRow
}

// table is a partition with an index, and a model of it.
type table struct {
	*fixture
	rng     *rand.Rand
	x       *index.Index
	records map[string]record
	// others is the number of further partitions with actors.
	others uint32
	// positionsOnly is an option of the questions that merged asks.
	positionsOnly bool
}

func (tb *table) offsetOf(key string) uint32 { return uint32(key[0]-'0') % (tb.others + 1) }

func newTable(t *testing.T, seed uint64, limits shared.Limits) *table {
	b := actors.Define("k", actors.Version(2), actors.Index(indexedFields[0], indexedFields[1:]...),
		actors.On(actors.NewCommand[*messages.Reply, *messages.Reply]("k", "Set"),
			func(*actors.Tx[*messages.Reply], *messages.Reply) (*messages.Reply, error) { return nil, nil }))
	tb := &table{fixture: newFixture(t, limits), rng: rand.New(rand.NewPCG(seed, 0)), x: b.Indexes()[0], records: map[string]record{}}
	tb.env.Cfg.Behaviors = map[string]*actors.Behavior{"k": b}
	ready, _ := proto.Marshal(&messages.IndexRow{Kind: "k", Fields: tb.x.Fields, Ready: true})
	tb.commitIndexed([]*messages.IndexChange{{Key: rows.IndexKey("k", tb.x.ID), Value: ready}})
	return tb
}

// set commits the values of an actor; nil deletes it.
func (tb *table) set(key string, values *[3]int) {
	var changes []*messages.IndexChange
	change := func(operation messages.IndexOperation, row *messages.ActorRow) {
		changes = append(changes, &messages.IndexChange{
			Operation: operation, Key: rows.IndexEntryKey("k", index.Entry(tb.x.ID, tb.x.Fields, key, row.GetState())),
			Offset: tb.offsetOf(key),
		})
	}
	before := tb.records[key].row
	delete(tb.records, key)
	if before != nil {
		change(apply.IndexDelete, before)
	}
	turn := &messages.Turn{Kind: "k", Key: key, State: &messages.StateChange{Change: &messages.StateChange_Deleted{Deleted: true}}}
	if values != nil {
		state, _ := proto.Marshal(&messages.Reply{Message: texts[values[0]], Term: uint64(values[1]), Index: uint64(values[2])})
		turn.Version = before.GetVersion() + 1
		turn.BehaviorVersion = uint64(tb.rng.IntN(4))
		turn.State = &messages.StateChange{Change: &messages.StateChange_Whole{Whole: state}}
		tb.records[key] = record{
			*values, &messages.ActorRow{State: state, Version: turn.GetVersion(), BehaviorVersion: turn.GetBehaviorVersion()},
		}
		change(apply.IndexPut, tb.records[key].row)
	}
	turn.Offset = tb.offsetOf(key)
	tb.commitIndexed(changes, turn)
}

// modelFilter is a filter as text, and as functions.
type modelFilter struct {
	conditions []string
	tests      []func(record) bool
	// fixed is the number of fields that don't count for the order.
	fixed int
}

func (tb *table) drawFilter() (f modelFilter) {
	operators := []string{"=", "in", "in", "!=", "!=", "<", "<=", ">", ">="}
	fields := 1 + tb.rng.IntN(3)
	for field := range fields {
		for i := range 1 + tb.rng.IntN(3)/2 {
			operator := operators[tb.rng.IntN(len(operators))]
			if i == 0 && field < fields-1 {
				operator = operators[tb.rng.IntN(3)]
			}
			values := []int{tb.rng.IntN(5)}
			if operator == "in" {
				values = tb.rng.Perm(5)[:(2+tb.rng.IntN(12))/3]
			}
			f.add(field, operator, values)
		}
	}
	tb.rng.Shuffle(len(f.conditions), func(i, j int) { f.conditions[i], f.conditions[j] = f.conditions[j], f.conditions[i] })
	return f
}

func (f *modelFilter) add(field int, operator string, values []int) {
	var operands []string
	for _, v := range values {
		if field == 0 {
			operands = append(operands, fmt.Sprintf("%q", texts[v]))
		} else {
			operands = append(operands, fmt.Sprint(v))
		}
	}
	operand := strings.Join(operands, ", ")
	if operator == "in" {
		operand = "(" + operand + ")"
	}
	if operator == "in" || operator == "=" {
		f.fixed = field + 1
	}
	f.conditions = append(f.conditions, indexedFields[field]+" "+operator+" "+operand)
	f.tests = append(f.tests, func(r record) bool {
		have := r.values[field]
		return slices.ContainsFunc(values, func(v int) bool {
			return map[string]bool{
				"in": have == v, "=": have == v, "!=": have != v, "<": have < v, "<=": have <= v, ">": have > v, ">=": have >= v,
			}[operator]
		})
	})
}

// want returns the keys that a filter selects, in ascending order.
func (tb *table) want(f modelFilter) []string {
	keys := slices.DeleteFunc(slices.Collect(maps.Keys(tb.records)), func(key string) bool {
		return slices.ContainsFunc(f.tests, func(test func(record) bool) bool { return !test(tb.records[key]) })
	})
	slices.SortFunc(keys, func(a, b string) int {
		x, y := tb.records[a].values, tb.records[b].values
		return cmp.Or(slices.Compare(x[f.fixed:], y[f.fixed:]), cmp.Compare(a, b))
	})
	return keys
}

// ask returns the actors and the count of one answer, and moves the question past it.
func (tb *table) ask(page *messages.ReadPage) (listed []*messages.ListedActor, count uint64, more bool) {
	tb.t.Helper()
	reply := tb.Answer(&call.Request{
		Partition: 7, Call: &messages.Call{Question: &messages.Question{Question: &messages.Question_Page{Page: page}}},
	})
	if err := actors.FromReply(reply); err != nil {
		tb.t.Fatalf("%v: %v", page, err)
	}
	if ask := page.GetList(); ask != nil {
		list := &messages.ActorList{}
		_ = proto.Unmarshal(reply.GetPayload(), list)
		ask.After = list.GetNextAfter()
		return list.GetActors(), list.GetCount(), list.GetMore()
	}
	found := &messages.FoundActors{}
	_ = proto.Unmarshal(reply.GetPayload(), found)
	for _, f := range found.GetActors() {
		listed = append(listed, f.GetActor())
	}
	page.GetFind().After = found.GetNext()
	return listed, found.GetCount(), len(found.GetNext()) > 0
}

// check reads all answers to a query in a random direction, and compares them with the model.
func (tb *table) check(q actors.ListQuery, want []string) {
	tb.t.Helper()
	q.Kind = "k"
	q.Limit = 1 + tb.rng.IntN(6)
	q.Descending = tb.rng.IntN(2) == 0
	q.CountOnly = tb.rng.IntN(4) == 0
	q.States = !q.CountOnly && tb.rng.IntN(2) == 0
	page, err := q.Question()
	if err != nil {
		tb.t.Fatal(err)
	}
	page.StateBytes = uint32(tb.rng.IntN(40))
	var got []string
	total := uint64(0)
	for answers, more := 0, true; more; answers++ {
		var listed []*messages.ListedActor
		var count uint64
		listed, count, more = tb.ask(page)
		if len(listed) > q.Limit || answers > 200 {
			tb.t.Fatalf("%+v: answer %d has %d actors", q, answers, len(listed))
		}
		total += count
		room := int(page.GetStateBytes())
		for _, a := range listed {
			row := tb.records[a.GetKey()].row
			state, outdated := "", false
			if q.States && len(row.GetState()) <= room {
				state = string(row.GetState())
				outdated = row.GetBehaviorVersion() < 2
				room -= len(row.GetState())
			}
			if string(a.GetState()) != state || a.GetOutdated() != outdated || a.GetVersion() != row.GetVersion() {
				tb.t.Fatalf("%+v: listed %v for the row %v", q, a, row)
			}
			got = append(got, a.GetKey())
		}
	}
	if q.Descending {
		slices.Reverse(got)
	}
	if (q.CountOnly && total != uint64(len(want))) || (!q.CountOnly && !slices.Equal(got, want)) {
		tb.t.Fatalf("%+v: got %v and the count %d, want %v", q, got, total, want)
	}
}

// The rows are partly written and partly in the log, and the budgets end answers anywhere.
func TestPagesMatchAModel(t *testing.T) {
	testkit.Slow(t)
	for seed := range uint64(24) {
		tb := newTable(t, seed, shared.Limits{ScanRows: []int{1, 7, 40, 0}[seed%4], AnswerBytes: []int{150, 0, 0}[seed%3]})
		for range 150 {
			switch key := fmt.Sprintf("%c%d", 'a'+tb.rng.IntN(3), tb.rng.IntN(20)); tb.rng.IntN(10) {
			case 0, 1:
				tb.step()
			case 2:
				tb.set(key, nil)
			default:
				tb.set(key, &[3]int{tb.rng.IntN(5), tb.rng.IntN(5), tb.rng.IntN(5)})
			}
			f := tb.drawFilter()
			tb.check(actors.ListQuery{Where: strings.Join(f.conditions, " and ")}, tb.want(f))
			prefix := []string{"", "a", "b1", "d"}[tb.rng.IntN(4)]
			keys := slices.DeleteFunc(slices.Sorted(maps.Keys(tb.records)), func(key string) bool {
				return !strings.HasPrefix(key, prefix)
			})
			tb.check(actors.ListQuery{Prefix: prefix}, keys)
		}
	}
}

// countingStore counts the rows that scans visit.
type countingStore struct {
	rows.Store
	visited int
}

func (s *countingStore) counting(visit func(key, value []byte) error) func(key, value []byte) error {
	return func(key, value []byte) error {
		s.visited++
		return visit(key, value)
	}
}

func (s *countingStore) Scan(from, to []byte, visit func(key, value []byte) error) error {
	return s.Store.Scan(from, to, s.counting(visit))
}

func (s *countingStore) ScanBack(from, to []byte, visit func(key, value []byte) error) error {
	return s.Store.ScanBack(from, to, s.counting(visit))
}

func TestPagesReadFewRows(t *testing.T) {
	tb := newTable(t, 0, shared.Limits{})
	for i := range 600 {
		tb.set(fmt.Sprintf("k%03d", i), &[3]int{1 + i%3, i, 0})
	}
	tb.flush()
	store := &countingStore{Store: tb.store}
	tb.env.Cfg.Store = store
	// A range costs its actors and a row that shows its end, and a lookup the row of its index.
	for where, most := range map[string]int{"": 21, "message = a": 22, "message != ab": 22, "message in (a, b)": 43} {
		for _, descending := range []bool{false, true} {
			page, _ := actors.ListQuery{Kind: "k", Where: where, Limit: 20, Descending: descending}.Question()
			for range 3 {
				store.visited = 0
				if listed, _, _ := tb.ask(page); len(listed) != 20 || store.visited == 0 || store.visited > most {
					t.Errorf("%v: %d actors cost %d rows, want at most %d", page, len(listed), store.visited, most)
				}
			}
		}
	}
}
