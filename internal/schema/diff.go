package schema

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"unicode/utf8"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"

	"github.com/ringmaster/ringmaster/internal/protocol"
)

// This file describes protobuf messages, and the differences between two of them, in short lines.
// It quotes strings, so the lines are safe to print on a terminal.

// Difference is one value that differs.
type Difference struct {
	// Path leads to the value, such as seats["a3"].holder. It is empty for the whole message.
	Path string
	// Before and After are the clipped values. One is empty if the value was added or removed.
	Before, After string
}

// String returns a line such as `seats["a3"].state: HELD -> SOLD`.
func (c Difference) String() string {
	text := c.Before + " -> " + c.After
	if c.Before == "" {
		text = "added " + c.After
	} else if c.After == "" {
		text = "removed " + c.Before
	}
	if c.Path == "" {
		return text
	}
	return c.Path + ": " + text
}

// changesShown limits the changes in one line, and the changes of one field in a list that is cut.
const changesShown = 3

// Differences are the differences between two messages, in the order of their fields.
type Differences []Difference

// Under returns the changes with a prefix before their paths.
func (cs Differences) Under(prefix string) Differences {
	cs = slices.Clone(cs)
	for i := range cs {
		cs[i].Path = join(prefix, cs[i].Path)
	}
	return cs
}

// Lines returns a line for each change. If there are more than most, it leaves out changes of the fields with
// the most changes, and adds a line that counts the omitted changes.
func (cs Differences) Lines(most int) (lines []string) {
	// A change's rank is its position among the changes of its top-level field.
	ranks := make([]int, len(cs))
	counts := map[string]int{}
	order := make([]int, len(cs))
	for i, c := range cs {
		field := c.Path[:strings.IndexAny(c.Path+".", ".[")]
		order[i], ranks[i] = i, counts[field]
		counts[field]++
	}
	slices.SortStableFunc(order, func(a, b int) int { return ranks[a] - ranks[b] })
	if len(order) > most {
		order = slices.DeleteFunc(order[:most], func(i int) bool { return ranks[i] >= changesShown })
	}
	for _, i := range slices.Sorted(slices.Values(order)) {
		lines = append(lines, cs[i].String())
	}
	if left := len(cs) - len(lines); left > 0 {
		lines = append(lines, fmt.Sprintf("and %d more", left))
	}
	return lines
}

// String returns the first changes on one line.
func (cs Differences) String() string {
	const lineMax = 200
	for most := changesShown; ; most-- {
		if line := strings.Join(cs.Lines(most), ", "); len(line) <= lineMax || most == 1 {
			return line
		}
	}
}

// Resolver finds the types in fields of type Any.
type Resolver interface {
	FindMessageByURL(url string) (protoreflect.MessageType, error)
}

// Diff returns the differences between two messages of one type.
func Diff(before, after proto.Message) Differences {
	return DiffWith(protoregistry.GlobalTypes, before, after)
}

// DiffWith is [Diff] for messages whose types this program may lack.
func DiffWith(types Resolver, before, after proto.Message) Differences {
	d := &differ{types: types}
	d.messages("", before.ProtoReflect(), after.ProtoReflect())
	return d.changes
}

// DiffEncoded is [Diff] for encoded messages. It compares their bytes if the type is nil, or if one
// of them does not decode.
func DiffEncoded(t protoreflect.MessageType, before, after []byte) Differences {
	if protocol.SameUntyped(before, after) {
		return nil
	}
	a := decode(t, before)
	if b := decode(t, after); a != nil && b != nil {
		return Diff(a, b)
	}
	return Differences{textChange("", string(before), string(after))}
}

type differ struct {
	types   Resolver
	changes Differences
}

func join(path, field string) string {
	if path == "" || field == "" {
		return path + field
	}
	return path + "." + field
}

func (d *differ) messages(path string, a, b protoreflect.Message) {
	a = unpack(d.types, a)
	b = unpack(d.types, b)
	if otherType := a.Descriptor() != b.Descriptor(); otherType || timeText(a) != "" {
		text := func(m protoreflect.Message) string {
			text := fit(d.types, valueMax, func(p printer) string { return p.message(m) })
			if otherType {
				return string(m.Descriptor().FullName()) + text
			}
			return text
		}
		if c := (Difference{path, text(a), text(b)}); c.Before != c.After {
			d.changes = append(d.changes, c)
		}
		return
	}
	for _, f := range setFields(a, b) {
		path := join(path, f.TextName())
		switch {
		case f.IsList():
			d.lists(path, f, a.Get(f).List(), b.Get(f).List())
		case f.IsMap():
			x := a.Get(f).Map()
			y := b.Get(f).Map()
			for _, key := range sortedKeys(x, y) {
				if !x.Get(key).Equal(y.Get(key)) {
					d.values(path+"["+d.text(f.MapKey(), key.Value())+"]", f.MapValue(), x.Get(key), y.Get(key))
				}
			}
		default:
			d.values(path, f, present(a, f), present(b, f))
		}
	}
	x := a.GetUnknown()
	if y := b.GetUnknown(); !bytes.Equal(x, y) {
		d.changes = append(d.changes, textChange(join(path, "(unknown fields)"), string(x), string(y)))
	}
}

// present returns an invalid value for a field that is not set, unless that is the same as zero.
func present(m protoreflect.Message, f protoreflect.FieldDescriptor) protoreflect.Value {
	if f.HasPresence() && !m.Has(f) {
		return protoreflect.Value{}
	}
	return m.Get(f)
}

// values compares singular fields or items. An invalid value is absent.
func (d *differ) values(path string, f protoreflect.FieldDescriptor, a, b protoreflect.Value) {
	both := a.IsValid() && b.IsValid()
	switch {
	case a.Equal(b):
	case both && f.Message() != nil:
		d.messages(path, a.Message(), b.Message())
	case both && f.Kind() == protoreflect.StringKind:
		d.changes = append(d.changes, textChange(path, a.String(), b.String()))
	case both && f.Kind() == protoreflect.BytesKind:
		d.changes = append(d.changes, textChange(path, string(a.Bytes()), string(b.Bytes())))
	default:
		d.changes = append(d.changes, Difference{path, d.text(f, a), d.text(f, b)})
	}
}

func (d *differ) text(f protoreflect.FieldDescriptor, v protoreflect.Value) string {
	if !v.IsValid() {
		return ""
	}
	return fit(d.types, valueMax, func(p printer) string { return p.value(f, v) })
}

// lists compares the items between the common start and the common end of two lists. Removed items have
// their old index, the others their new one.
func (d *differ) lists(path string, f protoreflect.FieldDescriptor, a, b protoreflect.List) {
	from := 0
	endA := a.Len()
	endB := b.Len()
	for from < min(endA, endB) && a.Get(from).Equal(b.Get(from)) {
		from++
	}
	for from < min(endA, endB) && a.Get(endA-1).Equal(b.Get(endB-1)) {
		endA, endB = endA-1, endB-1
	}
	item := func(i int) string { return fmt.Sprintf("%s[%d]", path, i) }
	i, j := from, from
	for gone := dropped(a, b, from, endA, endB); i < from+gone; i++ {
		d.values(item(i), f, a.Get(i), protoreflect.Value{})
	}
	for ; i < endA && j < endB; i, j = i+1, j+1 {
		d.values(item(j), f, a.Get(i), b.Get(j))
	}
	for ; i < endA; i++ {
		d.values(item(i), f, a.Get(i), protoreflect.Value{})
	}
	for ; j < endB; j++ {
		d.values(item(j), f, protoreflect.Value{}, b.Get(j))
	}
}

// dropped returns how many items a queue has lost at its front; 0 if the lists don't look like one.
func dropped(a, b protoreflect.List, from, endA, endB int) int {
	const droppedMax = 16
	for n := 1; n <= droppedMax && from+2*n <= endA; n++ {
		i := from
		for i+n < endA && i < endB && a.Get(i+n).Equal(b.Get(i)) {
			i++
		}
		if i+n == endA {
			return n
		}
	}
	return 0
}

// textChange shows long strings from shortly before their first difference.
func textChange(path, a, b string) Difference {
	const context, shown = 12, 40
	same := 0
	for same < min(len(a), len(b)) && a[same] == b[same] {
		same++
	}
	if p := (printer{bytes: shown}); same < shown {
		return Difference{path, p.text(a), p.text(b)}
	}
	from := runeStart(a, same-context)
	window := func(s string) string {
		return fmt.Sprintf("...%q (at byte %d of %d)", s[from:runeStart(s, from+shown)], from, len(s))
	}
	return Difference{path, window(a), window(b)}
}

// runeStart returns the start of the character at a byte of a string, or the string's length.
func runeStart(s string, at int) int {
	if at >= len(s) {
		return len(s)
	}
	for i := at; i >= 0 && i > at-utf8.UTFMax; i-- {
		if utf8.RuneStart(s[i]) {
			return i
		}
	}
	return at
}
