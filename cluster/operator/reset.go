package operator

import (
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/messages"
)

// findEmpty finds the partitions that Reset would recreate, and the text that confirms the reset.
func (p *RecoverPlan) findEmpty() {
	lost := ring.Lost(p.Table)
	if len(p.Partitions) == 0 || slices.ContainsFunc(p.Partitions, func(r PartitionRecovery) bool {
		return r.Best() != nil || !slices.Contains(lost, r.Partition)
	}) {
		return // Recover comes first
	}
	h := sha256.New()
	for _, r := range p.Partitions {
		p.Empty = append(p.Empty, r.Partition)
		fmt.Fprintln(h, p.ClusterID, r.Partition, ring.PreferredMaster(p.Table, r.Partition).GetReplicaId())
	}
	p.ConfirmReset = fmt.Sprintf("empty-%d-partitions-%x", len(p.Empty), h.Sum(nil)[:4])
}

// Reset makes the partitions that lost all their replicas serve again, without actors. Recover
// must have removed their nodes before. confirm must be RecoverPlan.ConfirmReset of the current
// plan. After an interruption, a new plan lists the remaining partitions.
func (o *Operator) Reset(ctx context.Context, confirm string) (*RecoverPlan, error) {
	p, err := o.PlanRecovery(ctx)
	switch {
	case err != nil:
		return nil, err
	case len(p.Partitions) == 0:
		return p, errors.New("every partition has a majority; nothing to reset")
	case len(p.Obstacles) > 0:
		return p, fmt.Errorf("the plan is blocked: %s", strings.Join(p.Obstacles, "; "))
	case len(p.Empty) == 0:
		return p, errors.New("the recovery is not complete; see 'ringmaster recover plan' and apply it first")
	case p.ConfirmReset != confirm:
		return p, errors.New("the confirmation text does not match the current plan; review 'ringmaster recover plan' again")
	}
	receivers, err := o.receivers(ctx, p)
	if err != nil {
		return p, fmt.Errorf("%w; nothing was changed", err)
	}
	// Members that are down now stay members: only Recover removes nodes.
	record := &messages.RecoverRequest{Epoch: p.epoch, NextReplicaId: p.nextID}
	for _, first := range p.Empty {
		if ring.GroupOf(p.Table, first) != first {
			continue
		}
		replica, err := o.createEmpty(ctx, p, first, p.nextID+uint64(len(record.GetAssignments())), receivers)
		if err != nil {
			return p, fmt.Errorf("reset %s: %w\nthe reset is incomplete; make a new plan and continue", ring.Describe(p.Table, first), err)
		}
		record.Assignments = append(record.Assignments,
			&messages.Assignment{Partition: first, Replicas: []*messages.ReplicaAddress{replica}})
	}
	return p, o.updateTable(ctx, p, record)
}

// receivers returns, for each lost partition, the other partitions that may remember its sends. These
// receivers would drop new sends with the same numbers.
func (o *Operator) receivers(ctx context.Context, p *RecoverPlan) (map[uint64][]uint64, error) {
	found := map[uint64][]uint64{}
	r := &restore{o: o, cfg: RestoreConfig{Parallel: DefaultRestoreParallel, Patience: DefaultRestorePatience}}
	err := r.eachPartition(ctx, int(p.Table.GetPartitionCount()), func(ctx context.Context, receiver uint64) error {
		if slices.Contains(p.Empty, receiver) {
			return nil
		}
		state, err := r.send(ctx, receiver, nil)
		if err != nil {
			return fmt.Errorf("ask partition %d for its senders: %w", receiver, err)
		}
		senders := state.GetSenders().GetPartitions()
		if state.GetSenders() == nil {
			senders = p.Empty // an older program does not report its senders
		}
		r.mu.Lock()
		defer r.mu.Unlock()
		for _, sender := range senders {
			found[sender] = append(found[sender], receiver)
		}
		return nil
	})
	return found, err
}

// createEmpty creates the first replica of a lost group, on the eligible member with the fewest replicas. A
// member is not eligible if it was the destination of a move, or runs an older program.
func (o *Operator) createEmpty(
	ctx context.Context, p *RecoverPlan, first, id uint64, receivers map[uint64][]uint64,
) (*messages.ReplicaAddress, error) {
	m := &messages.RecoverCopy{
		ClusterId: p.ClusterID, Partition: first, ReplicaId: id, Epoch: p.epoch, Empty: &messages.EmptyGroup{Time: time.Now().UnixNano()},
	}
	for offset, a := range ring.Group(p.Table, first) {
		for _, receiver := range receivers[a.GetPartition()] {
			m.Empty.Streams = append(m.Empty.Streams, &messages.Delivered{Offset: uint32(offset), Partition: receiver})
		}
	}
	load := func(node string) int { return len(ring.PartitionsOn(p.Table, node)) }
	nodes := slices.SortedFunc(maps.Keys(p.addresses), func(a, b string) int {
		return cmp.Or(cmp.Compare(load(a), load(b)), cmp.Compare(a, b))
	})
	var problems []string
	for _, node := range nodes {
		if ring.MemberByID(p.Table, node) == nil || ring.IsFormer(p.Table, node) {
			continue
		}
		response := &messages.RecoverDone{}
		if err := o.call(ctx, http.MethodPost, p.addresses[node], apitypes.RecoverCopyPath, m, response); err != nil {
			return nil, err // the replica may exist now, so no other node is tried
		}
		name := ring.NameOf(p.Table, node)
		if response.GetProblem() == "" {
			o.Say("created an empty replica of %s on %s", ring.Describe(p.Table, first), name)
			return &messages.ReplicaAddress{ReplicaId: id, NodeId: node}, nil
		}
		problems = append(problems, name+": "+response.GetProblem())
	}
	return nil, fmt.Errorf("no node created a replica (one must run this version or a newer one): %s", strings.Join(problems, "; "))
}
