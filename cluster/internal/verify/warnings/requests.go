package warnings

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"time"

	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/ringmaster/ringmaster/internal/schema"
)

// change is a field that differs between two requests.
type change struct {
	field         string
	before, after any
}

func (c *change) String() string { return valueText(c.before) + " -> " + valueText(c.after) }

func valueText(v any) string {
	switch v := v.(type) {
	case nil:
		return "unset"
	case string:
		return fmt.Sprintf("%q", schema.Clip(v, detailMax))
	case time.Time:
		return v.Format(time.RFC3339Nano)
	}
	return fmt.Sprint(v)
}

var (
	// isKey and isAboutRetry judge a field by its name.
	isKey        = regexp.MustCompile(`(?i)(key|nonce|idempoten)[^.]*$`).MatchString
	isAboutRetry = regexp.MustCompile(`(?i)(^|[._])(attempts?|(re)?tr(y|ies)|errors?|failures?)($|[._])`).MatchString

	listIndex = regexp.MustCompile(`\[[0-9]+\]`)
)

// newValue returns a field of the second request whose value the actor has generated: from random
// numbers, the time or a counter. It returns nil if there is none, or if another difference shows
// that the second request asks for something else.
func newValue(request protoreflect.MessageType, first, second []byte, received func() *inputs) (found *change) {
	before := fieldsOf(request, first)
	after := fieldsOf(request, second)
	all := maps.Clone(before)
	maps.Copy(all, after)
	for _, path := range slices.Sorted(maps.Keys(all)) {
		c := &change{listIndex.ReplaceAllString(path, ""), before[path], after[path]}
		switch {
		case c.before == c.after, isAboutRetry(c.field) && !isKey(c.field):
		case !c.looksGenerated() || received().explain(c):
			return nil
		case found == nil || isKey(c.field):
			found = c
		}
	}
	return found
}

// largeNumber is more than most amounts and counts, and less than times and most random numbers.
const largeNumber = 1_000_000_000

func (c *change) looksGenerated() bool {
	switch after := c.after.(type) {
	case time.Time:
		return true
	case uint64:
		return isKey(c.field) || after >= largeNumber
	case int64:
		return isKey(c.field) || after >= largeNumber
	case string:
		before, _ := c.before.(string)
		return isKey(c.field) ||
			(!slices.Equal(digits.FindAllString(before, -1), digits.FindAllString(after, -1)) && !strings.Contains(after, " "))
	}
	return false
}

// fieldsOf returns the scalars and times of an encoded message, by path.
func fieldsOf(t protoreflect.MessageType, encoded []byte) map[string]any {
	m := t.New()
	fields := map[string]any{}
	if proto.Unmarshal(encoded, m.Interface()) == nil {
		addFields(fields, "", m)
	}
	return fields
}

func addFields(fields map[string]any, prefix string, m protoreflect.Message) {
	for f, v := range m.Range {
		switch path := prefix + string(f.Name()); {
		case f.IsMap():
			for key, element := range v.Map().Range {
				addValue(fields, path+"."+key.String(), element)
			}
		case f.IsList():
			for i := range v.List().Len() {
				addValue(fields, fmt.Sprintf("%s[%d]", path, i), v.List().Get(i))
			}
		default:
			addValue(fields, path, v)
		}
	}
}

func addValue(fields map[string]any, path string, value protoreflect.Value) {
	switch v := value.Interface().(type) {
	case protoreflect.Message:
		if t, ok := v.Interface().(*timestamppb.Timestamp); ok {
			fields[path] = t.AsTime()
		} else {
			addFields(fields, path+".", v)
		}
	case []byte:
		fields[path] = string(v)
	case int32:
		fields[path] = int64(v)
	case uint32:
		fields[path] = uint64(v)
	default:
		fields[path] = v
	}
}

// inputs are the values in the messages that an actor has received.
type inputs struct {
	texts   map[string]bool
	numbers map[uint64]bool
}

// add reads a message without its type, which a bucket or a packed message does not have. A text that
// happens to decode adds values that do no harm.
func (in *inputs) add(encoded []byte, depth int) {
	const depthMax = 8
	for len(encoded) > 0 && depth < depthMax {
		_, wireType, n := protowire.ConsumeField(encoded)
		if n < 0 {
			return
		}
		_, _, tag := protowire.ConsumeTag(encoded)
		switch value := encoded[tag:n]; wireType {
		case protowire.BytesType:
			text, _ := protowire.ConsumeBytes(value)
			in.texts[string(text)] = true
			in.add(text, depth+1)
		case protowire.VarintType:
			number, _ := protowire.ConsumeVarint(value)
			in.numbers[number] = true
		default:
		}
		encoded = encoded[n:]
	}
}

// explain reports whether the new value is an input, or has one in it that the old value lacks.
func (in *inputs) explain(c *change) bool {
	switch after := c.after.(type) {
	case time.Time:
		return in.numbers[uint64(after.Unix())]
	case uint64:
		return in.numbers[after]
	case int64:
		return in.numbers[uint64(after)]
	case string:
		before, _ := c.before.(string)
		for text := range in.texts {
			if text == after || (len(text) > 1 && hasWord(after, text) && !hasWord(before, text)) {
				return true
			}
		}
	}
	return false
}

// hasWord reports whether text contains word, with no letter or digit next to it.
func hasWord(text, word string) bool {
	return strings.Contains(text, word) &&
		regexp.MustCompile(`(^|[^\pL\pN])`+regexp.QuoteMeta(strings.ToValidUTF8(word, "?"))+`($|[^\pL\pN])`).MatchString(text)
}
