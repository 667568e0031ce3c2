package protocol

import (
	"cmp"
	"maps"
	"slices"

	"github.com/cespare/xxhash/v2"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/ringmaster/ringmaster/messages"
)

// DiffTables returns the change that turns base into next. It shares the members and assignments of next.
func DiffTables(base, next *messages.Table) *messages.TableChange {
	c := &messages.TableChange{BaseEpoch: base.GetEpoch(), Table: shallowCopy(next), Checksum: checksumOf(next)}
	c.Table.Members, c.RemovedMembers = diffByNode(base.GetMembers(), next.GetMembers())
	c.Table.Standings, c.RemovedStandings = diffByNode(base.GetStandings(), next.GetStandings())
	c.Table.Former, c.RemovedFormer = diffByNode(base.GetFormer(), next.GetFormer())
	c.Table.Assignments = nil
	for i, a := range next.GetAssignments() {
		if i >= len(base.GetAssignments()) || !proto.Equal(a, base.GetAssignments()[i]) {
			c.Table.Assignments = append(c.Table.Assignments, a)
		}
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
	next.Members = sortedByNode(patchByNode(base.GetMembers(), next.GetMembers(), c.GetRemovedMembers()))
	next.Standings = sortedByNode(patchByNode(base.GetStandings(), next.GetStandings(), c.GetRemovedStandings()))
	next.Former = patchByNode(base.GetFormer(), next.GetFormer(), c.GetRemovedFormer())
	next.Assignments = slices.Clone(base.GetAssignments())
	for _, a := range c.GetTable().GetAssignments() {
		if a.GetPartition() < uint64(len(next.GetAssignments())) {
			next.Assignments[a.GetPartition()] = a
		}
	}
	if c.GetSameApproved() {
		next.Approved = base.GetApproved()
	}
	if checksumOf(next) != c.GetChecksum() {
		return nil
	}
	return next
}

// nodeEntry is an element of a list that has each node once.
type nodeEntry interface {
	proto.Message
	GetNodeId() string
}

// diffByNode returns the entries of next that base lacks or has in another form, and the nodes that only base has.
func diffByNode[E nodeEntry](base, next []E) (changed []E, removed []string) {
	before := make(map[string]E, len(base))
	for _, e := range base {
		before[e.GetNodeId()] = e
	}
	for _, e := range next {
		if old, had := before[e.GetNodeId()]; !had || !proto.Equal(e, old) {
			changed = append(changed, e)
		}
		delete(before, e.GetNodeId())
	}
	return changed, slices.Sorted(maps.Keys(before))
}

// patchByNode reverses diffByNode. The changed entries come last.
func patchByNode[E nodeEntry](base, changed []E, removed []string) []E {
	outdated := map[string]bool{}
	for _, id := range removed {
		outdated[id] = true
	}
	for _, e := range changed {
		outdated[e.GetNodeId()] = true
	}
	return append(slices.DeleteFunc(slices.Clone(base), func(e E) bool { return outdated[e.GetNodeId()] }), changed...)
}

func sortedByNode[E nodeEntry](list []E) []E {
	slices.SortFunc(list, func(a, b E) int { return cmp.Compare(a.GetNodeId(), b.GetNodeId()) })
	return list
}

// shallowCopy returns a table with the fields of another, including those that this program does not know.
func shallowCopy(table *messages.Table) *messages.Table {
	from := table.ProtoReflect()
	to := (&messages.Table{}).ProtoReflect()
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

// Destination returns a group's target, or its current replicas if it is not moving.
func Destination(a *messages.Assignment) []*messages.ReplicaAddress {
	if len(a.GetTarget()) > 0 {
		return a.GetTarget()
	}
	return a.GetReplicas()
}
