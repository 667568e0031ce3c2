package compat

import (
	"slices"

	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/ringmaster/ringmaster/internal/schema"
)

// A scanner finds the changes that affect an encoded message.
type scanner interface {
	// scan appends them to found, unless it has them already.
	scan(data []byte, depth int, found []*change) []*change
}

// diff lists the changes between two messages, keyed by the field numbers that reveal them.
type diff struct {
	fields map[protowire.Number]*fieldDiff
	// implied are the changes that affect a message without a field, such as a change of an enum's zero value.
	implied []impliedChange
	// own are the changes of the message's fields and enums. all adds the changes of the nested messages.
	own, all []*change
}

// fieldDiff lists the changes that affect the values of one field number.
type fieldDiff struct {
	always []*change
	values enumDiff
	nested *diff
}

type impliedChange struct {
	without protowire.Number
	change  *change
}

// enumDiff maps a stored number of an enum to the changes that affect that number.
type enumDiff map[protoreflect.EnumNumber][]*change

// differ compares types. It returns the same changes each time that it meets a pair.
type differ struct {
	messages map[[2]protoreflect.MessageDescriptor]*diff
	enums    map[[2]protoreflect.EnumDescriptor]enumDiff
	// fresh are the diffs whose field all is not set yet.
	fresh []*diff
}

func newDiffer() *differ {
	return &differ{messages: map[[2]protoreflect.MessageDescriptor]*diff{}, enums: map[[2]protoreflect.EnumDescriptor]enumDiff{}}
}

// compare returns the diff of two messages. Later calls do not modify it.
func (r *differ) compare(old, now protoreflect.MessageDescriptor) *diff {
	root := r.message(old, now)
	for _, d := range r.fresh {
		d.all = d.collect(map[*diff]bool{}, nil)
	}
	r.fresh = nil
	return root
}

func (r *differ) message(old, now protoreflect.MessageDescriptor) *diff {
	pair := [2]protoreflect.MessageDescriptor{old, now}
	if d := r.messages[pair]; d != nil {
		return d
	}
	d := &diff{fields: map[protowire.Number]*fieldDiff{}}
	r.messages[pair] = d
	r.fresh = append(r.fresh, d)
	if schema.OfEngine(old) && old.FullName() == now.FullName() {
		return d
	}
	changes, kept := schema.CompareFields(old, now)
	for _, c := range changes {
		switch described := fieldChange(c, old, now); {
		case c.Type == schema.Removed && now.Fields().ByName(c.Old.Name()) != nil: // it is renumbered
		case c.Type == schema.Renamed &&
			(now.Fields().ByName(c.Old.Name()) != nil || !slices.Contains(kept, schema.KeptField{Old: c.Old, New: c.New})):
		case c.Type == schema.MadeRequired || c.Type == schema.DefaultChanged:
			d.own = append(d.own, described)
			d.implied = append(d.implied, impliedChange{c.New.Number(), described})
		case c.Old == nil:
			d.watch(c.New.Number(), described)
		default:
			d.watch(c.Old.Number(), described)
		}
	}
	for i := range now.Fields().Len() {
		f := now.Fields().Get(i)
		if old.Fields().ByNumber(f.Number()) == nil && old.Fields().ByName(f.Name()) == nil && !old.ReservedRanges().Has(f.Number()) {
			d.watch(f.Number(), addedField(f))
		}
	}
	for _, k := range kept {
		r.descend(d, k.Old, k.New)
	}
	return d
}

// descend compares the types of a field.
func (r *differ) descend(d *diff, old, now protoreflect.FieldDescriptor) {
	switch {
	case old.Message() != nil && now.Message() != nil && !old.Message().IsPlaceholder() && !now.Message().IsPlaceholder():
		d.field(old.Number()).nested = r.message(old.Message(), now.Message())
	case old.Enum() != nil && now.Enum() != nil && !old.Enum().IsPlaceholder() && !now.Enum().IsPlaceholder():
		values := r.enum(old.Enum(), now.Enum())
		d.field(old.Number()).values = values
		for _, changes := range values {
			d.own = append(d.own, changes...)
		}
		if !old.HasPresence() && !old.IsList() {
			for _, c := range values[0] {
				d.implied = append(d.implied, impliedChange{old.Number(), c})
			}
		}
	}
}

func (r *differ) enum(old, now protoreflect.EnumDescriptor) enumDiff {
	pair := [2]protoreflect.EnumDescriptor{old, now}
	if r.enums[pair] == nil {
		values := enumDiff{}
		for _, c := range schema.CompareValues(old, now) {
			switch {
			case c.Old == nil:
				values[c.New.Number()] = append(values[c.New.Number()], valueChange(c, now))
			case c.Type != schema.Removed || now.Values().ByName(c.Old.Name()) == nil:
				values[c.Old.Number()] = append(values[c.Old.Number()], valueChange(c, now))
			}
		}
		r.enums[pair] = values
	}
	return r.enums[pair]
}

func (d *diff) field(number protowire.Number) *fieldDiff {
	if d.fields[number] == nil {
		d.fields[number] = &fieldDiff{}
	}
	return d.fields[number]
}

// watch adds a change that affects all values of a field number.
func (d *diff) watch(number protowire.Number, c *change) {
	f := d.field(number)
	d.own = append(d.own, c)
	f.always = append(f.always, c)
}

func (d *diff) collect(seen map[*diff]bool, all []*change) []*change {
	if d == nil || seen[d] {
		return all
	}
	seen[d] = true
	all = including(all, d.own...)
	for _, f := range d.fields {
		all = f.nested.collect(seen, all)
	}
	return all
}

func (d *diff) scan(data []byte, depth int, found []*change) []*change {
	if len(d.all) == 0 || depth > protowire.DefaultRecursionLimit {
		return found
	}
	for v := range valuesOf(data) {
		f := d.fields[v.number]
		if f == nil {
			continue
		}
		found = including(found, f.always...)
		if f.nested != nil {
			found = f.nested.scan(v.content, depth+1, found)
		} else if len(f.values) > 0 {
			for n := range varintsOf(v.content) {
				found = including(found, f.values[protoreflect.EnumNumber(n)]...)
			}
		}
	}
	for _, i := range d.implied {
		if !has(data, i.without) {
			found = including(found, i.change)
		}
	}
	return found
}

// including appends the changes that a list lacks.
func including(list []*change, changes ...*change) []*change {
	for _, c := range changes {
		if !slices.Contains(list, c) {
			list = append(list, c)
		}
	}
	return list
}
