package actors

import (
	"cmp"
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"iter"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/ringmaster/ringmaster/actors/index"
	"github.com/ringmaster/ringmaster/messages"
)

// IndexesMax limits the indexes of a behavior.
const IndexesMax = 16

// Index declares an index on up to four fields of the state, for [Find]. A field is a scalar,
// an enum or a google.protobuf.Timestamp, and may be inside other messages. The first field may also be a
// list of strings: a filter then finds the actors that have one element among the first 100 of their lists.
//
//	actors.Index("email"),
//	actors.Index("address.country", "age"),
//	actors.Index("tags", "age"),
//
// A running cluster builds a new index for its existing actors.
func Index(field string, more ...string) Option {
	return option(func(b *Behavior) { b.indexed = append(b.indexed, append([]string{field}, more...)) })
}

// defineIndexes resolves the fields of the indexes, once the state's type is known.
func (b *Behavior) defineIndexes() {
	if len(b.indexed) > IndexesMax {
		programmerError(b.kind, "it has %d indexes, and the limit is %d", len(b.indexed), IndexesMax)
	}
	for _, fields := range b.indexed {
		x, err := index.New(b.state.Descriptor(), fields...)
		if err != nil {
			programmerError(b.kind, "the index on %s: %v", strings.Join(fields, ","), err)
		}
		if slices.ContainsFunc(b.indexes, func(other *index.Index) bool { return other.ID == x.ID }) {
			programmerError(b.kind, "the index on %s is declared twice", x.Name)
		}
		b.indexes = append(b.indexes, x)
	}
}

// Indexes is for the engine: it returns the indexes in the order of their declaration.
func (b *Behavior) Indexes() []*index.Index { return slices.Clone(b.indexes) }

// Plan is for the engine: it is [Behavior.Select] for an ascending lookup whose entries are adjacent.
func (b *Behavior) Plan(ask *messages.FindActors) (*index.Range, error) {
	r, err := index.Plan(b.state.Descriptor(), b.indexes, ask.GetWhere(), ask.GetAfter())
	return r, b.lookupError(err)
}

// Select is for the engine: it returns the index entries that answer a lookup. Its errors are [*Error]s.
func (b *Behavior) Select(ask *messages.FindActors, descending bool) (*index.Selection, error) {
	s, err := index.Select(b.state.Descriptor(), b.indexes, ask, descending)
	return s, b.lookupError(err)
}

func (b *Behavior) lookupError(err error) error {
	switch {
	case errors.Is(err, index.ErrNoIndex):
		return &Error{
			Code:    CodeNotFound,
			Message: fmt.Sprintf("%s: %v. A new index works once every node runs the program that declares it", b.kind, err),
		}
	case err != nil:
		return invalidf("%v", err)
	}
	return nil
}

// UsesIndex is for the engine: it reports whether an index answers the query.
func (q ListQuery) UsesIndex() bool { return q.Where != "" || q.OrderBy != "" }

// Lookup is for the engine: it checks a query that uses an index, and converts it to the request that partitions receive.
// Implementations of [Directory] call it. Its errors are [*Error]s.
func (q ListQuery) Lookup() (*messages.FindActors, error) {
	switch {
	case q.Prefix != "" && q.Where != "":
		return nil, invalidf(`a filter cannot be combined with a key prefix; for the prefix of a field, write FIELD starts with "text"`)
	case q.Prefix != "" || q.First != "" || q.Last != "":
		return nil, invalidf("a list by an index cannot select keys by a prefix, a first or a last key; compare a field in the filter")
	}
	after, bound, err := index.ParseBoundedCursor(q.After)
	if bound != nil && q.CountOnly {
		return nil, invalidf("a count cannot start at this cursor; leave out after")
	}
	if err == nil && (q.Where != "" || q.OrderBy == "") {
		err = index.CheckFilter(q.Where)
	}
	if err != nil {
		return nil, invalidf("%v", err)
	}
	if len(q.OrderBy) > index.TextBytesMax || !utf8.ValidString(q.OrderBy) {
		return nil, invalidf("%.40q is not an order; name indexed fields, separated by commas", q.OrderBy)
	}
	return &messages.FindActors{
		Kind: q.Kind, Where: q.Where, OrderBy: q.OrderBy, After: after, Limit: q.pageSize(), Count: q.CountOnly,
	}, nil
}

// Question is for the engine: it is like [ListQuery.Lookup], but takes any query. The question leaves Offset and
// WithTotal to its caller.
func (q ListQuery) Question() (*messages.ReadPage, error) {
	if err := q.checkOptions(); err != nil {
		return nil, err
	}
	ask := &messages.ReadPage{Descending: q.Descending, States: q.States}
	if !q.UsesIndex() {
		ask.Selection = &messages.ReadPage_List{List: &messages.ListActors{
			Kind: q.Kind, Prefix: q.Prefix, First: q.First, Last: q.Last, After: q.After, Limit: q.pageSize(), Count: q.CountOnly,
		}}
		return ask, nil
	}
	find, err := q.Lookup()
	if err != nil {
		return nil, err
	}
	ask.Selection = &messages.ReadPage_Find{Find: find}
	return ask, nil
}

func (q ListQuery) checkOptions() error {
	switch {
	case q.CountOnly && q.States:
		return invalidf("a count has no states; request either the count or the states")
	case q.Limit < 0 || q.Limit > ListLimitMax:
		return invalidf("the limit is %d; a page has at most %d actors, so continue with the next page for more", q.Limit, ListLimitMax)
	case q.Offset < 0:
		return invalidf("the offset %d is negative", q.Offset)
	case q.Offset > 0 && q.CountOnly:
		return invalidf("a count has no offset; to get a page and the count together, request the total")
	case q.Offset > 0 && q.After != "":
		return invalidf("an offset cannot be combined with after; to continue from the previous page, leave out the offset")
	case q.Last != "" && q.First > q.Last:
		return invalidf("the first key %.40q sorts after the last key %.40q; the first is the lower one, also in descending order",
			q.First, q.Last)
	case strings.Contains(q.First+q.Last, "\x00") || !utf8.ValidString(q.First) || !utf8.ValidString(q.Last):
		return invalidf("the first or last key has a zero byte or is not valid UTF-8, unlike all keys of actors")
	case !utf8.ValidString(q.Prefix) || !utf8.ValidString(q.After):
		return invalidf("the prefix or the position of the page is not valid UTF-8, unlike all keys of actors")
	}
	return nil
}

func (q ListQuery) pageSize() uint32 { return uint32(cmp.Or(q.Limit, ListLimitMax)) }

// Find iterates over the actors of a kind that match a filter, in the order of the [Index] that serves
// the filter. Find activates no actor. A filter compares fields with =, !=, <, <=, >, >=, "in" or
// "starts with", and joins conditions with "and". Each ? stands for one of the values; see [Where].
// Fields that are compared with "in" don't count for the order.
//
//	actors.Find(ctx, client, "user", "country = ? and age >= ?", country, 18)
//
// A string is written as NZ, as 'a b', or in double quotes with Go's escapes, and is compared by its bytes. Bytes are written
// in base64, an enum as its name or number, and a time in RFC 3339, or as a date for midnight UTC. A field without presence
// matches its zero value. An empty list after "in" matches nothing. For a list of strings, a filter names exactly one element;
// an actor whose list is empty has no entry in that index.
//
// A value in a filter has up to 512 bytes. Longer values in states are found by prefix or range, and ordered by their first
// 32 KiB. A filter selects up to 1,000 ranges of the index: "country in (NZ, AU)" selects two, and adding "and age != 18"
// splits each, which makes four.
//
// An actor whose indexed values change during the iteration may be missing or appear twice. An
// error is the last element; it has [CodeUnavailable] while the index is being built.
func Find(ctx context.Context, d Directory, kind, filter string, values ...any) iter.Seq2[*messages.ListedActor, error] {
	where, err := Where(filter, values...)
	if err != nil {
		return func(yield func(*messages.ListedActor, error) bool) { yield(nil, err) }
	}
	return listPages(ctx, d, ListQuery{Kind: kind, Where: where})
}

// Where returns a filter for [ListQuery]. If there are values, Where replaces each ? with the next
// value, quoted so that user input cannot change the filter. A value is a string, []byte, bool, number,
// enum or time.Time. After "in", a value can also be a slice of these types.
//
//	actors.Where("customer = ? and status in ?", customer, []pb.Status{pb.Status_OPEN, pb.Status_PAID})
func Where(filter string, values ...any) (string, error) {
	if len(values) > 0 {
		parts := strings.Split(filter, "?")
		if len(parts)-1 != len(values) {
			return "", invalidf("the filter %.80q has %d placeholders for %d values", filter, len(parts)-1, len(values))
		}
		for i, v := range values {
			text, err := placeholderText(parts[i], v)
			if err != nil {
				return "", invalidf("value %d of the filter %v", i+1, err)
			}
			parts[i] += text
		}
		filter = strings.Join(parts, "")
	}
	if err := index.CheckFilter(filter); err != nil {
		return "", invalidf("%v", err)
	}
	return filter, nil
}

// placeholderText returns the quoted form of a value whose placeholder follows a text.
func placeholderText(before string, value any) (string, error) {
	if text, ok := filterText(value); ok {
		return strconv.Quote(text), nil
	}
	const types = `a string, []byte, bool, number, enum or time.Time, or a slice of them after "in"`
	// Elsewhere, a list would be read as a value without quotes, and its elements as conditions.
	before, opened := strings.CutSuffix(strings.TrimSpace(before), "(")
	slice := reflect.ValueOf(value)
	words := strings.Fields(before)
	if n := len(words); slice.Kind() != reflect.Slice || n < 2 || !strings.EqualFold(words[n-1], "in") {
		return "", fmt.Errorf("is a %T; use %s", value, types)
	}
	texts := make([]string, slice.Len())
	for i := range texts {
		text, ok := filterText(slice.Index(i).Interface())
		if !ok {
			return "", fmt.Errorf("contains a %T; use %s", slice.Index(i).Interface(), types)
		}
		texts[i] = strconv.Quote(text)
	}
	if opened {
		return strings.Join(texts, ", "), nil
	}
	return "(" + strings.Join(texts, ", ") + ")", nil
}

func filterText(value any) (text string, ok bool) {
	switch v := value.(type) {
	case []byte:
		return base64.StdEncoding.EncodeToString(v), true
	case time.Time:
		return v.Format(time.RFC3339Nano), true
	case string, bool, int, int8, int16, int32, int64, uint, uint8, uint16, uint32, uint64, float32, float64, protoreflect.Enum:
		return fmt.Sprint(v), true
	}
	return "", false
}
