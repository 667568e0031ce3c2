package protocol

import (
	"cmp"
	"slices"

	"github.com/cespare/xxhash/v2"
	"google.golang.org/protobuf/proto"

	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/ringmaster/ringmaster/messages"
)

// DiffTables returns the change that turns base into next. It shares the members and assignments of next.
func DiffTables(base, next *messages.Table) *messages.TableChange {
	c := &messages.TableChange{BaseEpoch: base.GetEpoch(), Table: shallowCopy(next), Checksum: checksumOf(next)}
	gone := map[string]*messages.Member{}
	for _, m := range base.GetMembers() {
		gone[m.GetNodeId()] = m
	}
	c.Table.Members, c.Table.Assignments = nil, nil
	for _, m := range next.GetMembers() {
		if !proto.Equal(m, gone[m.GetNodeId()]) {
			c.Table.Members = append(c.Table.Members, m)
		}
		delete(gone, m.GetNodeId())
	}
	for _, m := range base.GetMembers() {
		if gone[m.GetNodeId()] != nil {
			c.RemovedMembers = append(c.RemovedMembers, m.GetNodeId())
		}
	}
	for i, a := range next.GetAssignments() {
		if i >= len(base.GetAssignments()) || !proto.Equal(a, base.GetAssignments()[i]) {
			c.Table.Assignments = append(c.Table.Assignments, a)
		}
	}
	if slices.EqualFunc(base.GetFormer(), next.GetFormer(), func(a, b *messages.FormerMember) bool { return proto.Equal(a, b) }) {
		c.SameFormer, c.Table.Former = true, nil
	}
	if proto.Equal(base.GetApproved(), next.GetApproved()) {
		c.SameApproved, c.Table.Approved = true, nil
	}
	return c
}

// PatchTable returns the table that a change makes of base, or nil if the change was made for another table. The result
// shares the unchanged parts with base.
func PatchTable(base *messages.Table, c *messages.TableChange) *messages.Table {
	if base == nil || c.GetTable() == nil || base.GetEpoch() != c.GetBaseEpoch() {
		return nil
	}
	next := shallowCopy(c.GetTable())
	next.Members = slices.Concat(next.GetMembers(), base.GetMembers())
	byID := func(a, b *messages.Member) int { return cmp.Compare(a.GetNodeId(), b.GetNodeId()) }
	slices.SortStableFunc(next.Members, byID)
	next.Members = slices.CompactFunc(next.Members, func(a, b *messages.Member) bool { return byID(a, b) == 0 })
	next.Members = slices.DeleteFunc(next.Members, func(m *messages.Member) bool { return slices.Contains(c.GetRemovedMembers(), m.GetNodeId()) })
	next.Assignments = slices.Clone(base.GetAssignments())
	for _, a := range c.GetTable().GetAssignments() {
		if a.GetPartition() < uint64(len(next.GetAssignments())) {
			next.Assignments[a.GetPartition()] = a
		}
	}
	if c.GetSameFormer() {
		next.Former = base.GetFormer()
	}
	if c.GetSameApproved() {
		next.Approved = base.GetApproved()
	}
	if checksumOf(next) != c.GetChecksum() {
		return nil
	}
	return next
}

// shallowCopy returns a table with the fields of another, including those that this program does not know.
func shallowCopy(table *messages.Table) *messages.Table {
	from, to := table.ProtoReflect(), (&messages.Table{}).ProtoReflect()
	from.Range(func(field protoreflect.FieldDescriptor, value protoreflect.Value) bool {
		to.Set(field, value)
		return true
	})
	to.SetUnknown(from.GetUnknown())
	return to.Interface().(*messages.Table)
}

func checksumOf(table *messages.Table) uint64 {
	b, _ := proto.MarshalOptions{Deterministic: true}.Marshal(table) // it was decoded, so it can be encoded
	return xxhash.Sum64(b)
}
