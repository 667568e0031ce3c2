package runlist

import (
	"context"
	"crypto/sha256"
	"fmt"
	"maps"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/messages/runpb"
)

const (
	// AttributesMax limits the attributes of a run, and of a query.
	AttributesMax = 16
	// nameBytesMax and valueBytesMax keep NAME=VALUE within the limit of a filter's value.
	nameBytesMax, valueBytesMax = 64, 256
	// joinPageSize is the least size of a lookup for one of several attributes. Most of its runs may lack the others.
	joinPageSize = 200
)

// CheckAttributeName returns an error unless a run can have an attribute with this name.
func CheckAttributeName(name string) error {
	if len(name) > nameBytesMax || strings.Contains(name, "=") || actors.ValidateKey(name) != nil {
		return invalid("the attribute name %.80q is not 1 to %d bytes of printable UTF-8 without =", name, nameBytesMax)
	}
	return nil
}

// AttributeValue returns the stored form of a value. A value that is too long or not UTF-8 becomes its start and a
// digest, so a query finds it by either form, and finds no other value.
func AttributeValue(value string) string {
	if len(value) <= valueBytesMax && utf8.ValidString(value) {
		return value
	}
	digest := sha256.Sum256([]byte(value))
	end := fmt.Sprintf("…%x", digest[:16])
	return actors.ErrorText(value, valueBytesMax-len(end)) + end
}

// AttributePairs returns attributes as the index has them: as NAME=VALUE, sorted by name.
func AttributePairs(attributes map[string]string) (pairs []string) {
	for _, name := range slices.Sorted(maps.Keys(attributes)) {
		pairs = append(pairs, name+"="+AttributeValue(attributes[name]))
	}
	return pairs
}

// ParseAttributes reads and checks the attributes of a query, each given as NAME=VALUE.
func ParseAttributes(pairs []string) (map[string]string, error) {
	attributes := map[string]string{}
	for _, pair := range pairs {
		name, value, found := strings.Cut(pair, "=")
		if !found {
			return nil, invalid("the attribute %.80q has no value; write NAME=VALUE", pair)
		}
		if earlier, given := attributes[name]; given && earlier != value {
			return nil, invalid("the attribute %.80q is given with two values; a run has only one", name)
		}
		attributes[name] = value
	}
	return attributes, checkAttributes(attributes)
}

func checkAttributes(attributes map[string]string) error {
	if len(attributes) > AttributesMax {
		return invalid("%d attributes are given; a run has at most %d", len(attributes), AttributesMax)
	}
	for _, name := range slices.Sorted(maps.Keys(attributes)) {
		if err := CheckAttributeName(name); err != nil {
			return err
		}
		if attributes[name] == "" {
			return invalid("the attribute %q has an empty value, which no run has", name)
		}
	}
	return nil
}

// hasAttributes reports whether a run has all attributes of the query.
func (q Query) hasAttributes(info *runpb.Info) bool {
	for name, value := range q.Attributes {
		if info.GetAttributes()[name] != AttributeValue(value) {
			return false
		}
	}
	return true
}

// attributeRanges returns one range for each attribute, with the runs of these statuses and reverse start times.
func (q Query) attributeRanges(statuses []string, from, to int64) (ranges []*runRange) {
	size := q.PageSize
	if len(q.Attributes) > 1 {
		size = max(size, joinPageSize)
	}
	for _, pair := range AttributePairs(q.Attributes) {
		filter := fmt.Sprintf("attribute_pairs = %q and info.status in (%s)", pair, strings.Join(statuses, ", "))
		r := &runRange{filter: filter, statusColumn: 1, to: to, next: actors.ListQuery{Kind: q.Kind, Limit: size}}
		r.startAt(from)
		ranges = append(ranges, r)
	}
	return ranges
}

// intersect moves all ranges past an entry, and on to the newest run that they all have. It returns one of them; nil
// at the end. Each range jumps to the run that another has reached, so the rarest attribute bounds the lookups.
func intersect(ctx context.Context, lookup Lookup, ranges []*runRange, past Entry) (*runRange, error) {
	var candidate Entry
	for i, agreeing := 0, 0; agreeing < len(ranges); i = (i + 1) % len(ranges) {
		r := ranges[i]
		if n := len(r.entries); n > 0 && r.next.After != "" && r.entries[n-1].reverseStart < past.reverseStart {
			r.startAt(past.reverseStart)
		}
		if err := r.skip(ctx, lookup, past); err != nil || len(r.entries) == 0 {
			return nil, err
		}
		if r.entries[0].compare(candidate) != 0 {
			candidate, agreeing = r.entries[0], 0
			past = candidate.predecessor()
		}
		agreeing++
	}
	return ranges[0], nil
}

// predecessor returns a position after all runs that precede the entry. IDs are UTF-8, so they have no byte 255, and
// they are neither empty nor have a zero byte.
func (e Entry) predecessor() Entry {
	id := []byte(e.ID)
	id[len(id)-1]--
	return Entry{ID: string(append(id, 0xff)), reverseStart: e.reverseStart}
}
