package operator

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/internal/history"
	"github.com/ringmaster/ringmaster/internal/sched"
	"github.com/ringmaster/ringmaster/messages"
)

// Recover makes the most complete replica of each partition without a majority its only one.
// Writes that only lost nodes had are gone. confirm must be the text of the current plan.
// Recover may be repeated after an interruption: a new plan has what is left to do.
func (o *Operator) Recover(ctx context.Context, confirm string) (*RecoverPlan, error) {
	p, err := o.PlanRecovery(ctx)
	switch {
	case err != nil:
		return nil, err
	case len(p.Partitions) == 0:
		return p, errors.New("every partition has a majority; nothing to recover")
	case len(p.Obstacles) > 0:
		return p, fmt.Errorf("the plan is blocked: %s", strings.Join(p.Obstacles, "; "))
	case p.Confirm != confirm:
		return p, errors.New("the confirmation text does not match the current plan; review 'ringmaster recover plan' again")
	}
	recovered := &messages.RecoverRequest{
		Reason: history.RemovedByRecovery, Table: p.Table, Epoch: p.epoch, NextReplicaId: p.nextID,
	}
	for _, l := range p.Lost {
		recovered.Lost = append(recovered.Lost, l.ID)
	}
	for i := range p.Partitions { // the system partition is the first one
		r := &p.Partitions[i]
		best := r.Best()
		if best == nil {
			continue
		}
		if err := o.recoverReplica(ctx, p, r); err != nil {
			return p, fmt.Errorf("recover partition %d: %w\nthe recovery is incomplete; make a new plan and continue", r.Partition, err)
		}
		recovered.Assignments = append(recovered.Assignments, &messages.Assignment{
			Partition: r.Partition, Shared: best.GetPartition() != r.Partition,
			Replicas: []*messages.ReplicaAddress{{ReplicaId: best.GetReplicaId(), NodeId: best.GetNodeId()}},
		})
	}
	return p, o.updateTable(ctx, p, recovered)
}

// lostTermsMax exceeds the elections that the remaining replicas can have missed. Nodes without a replica remember those
// terms, and would ignore a master with a lower one.
const lostTermsMax = 1000

// recoverReplica makes the most complete replica of a partition the only voter.
func (o *Operator) recoverReplica(ctx context.Context, p *RecoverPlan, r *PartitionRecovery) error {
	best := r.Best()
	if r.Done || best.GetPartition() != r.Partition {
		return nil // a group is recovered with its first partition
	}
	last := r.Partition
	for i := range p.Partitions {
		if p.Partitions[i].Best() == best {
			last = p.Partitions[i].Partition
		}
	}
	m := &messages.RecoverCopy{
		ClusterId: p.ClusterID, Partition: r.Partition, ReplicaId: best.GetReplicaId(),
		LastTerm: best.GetLastTerm(), LastIndex: best.GetLastIndex(), Epoch: p.epoch, Others: new(uint32(last - r.Partition)),
	}
	for _, c := range r.Copies {
		m.Term = max(m.GetTerm(), c.GetTerm()+lostTermsMax)
	}
	response := &messages.RecoverDone{}
	if err := o.call(ctx, http.MethodPost, p.addresses[best.GetNodeId()], apitypes.RecoverCopyPath, m, response); err != nil {
		return err
	}
	if response.GetProblem() != "" {
		return errors.New(response.GetProblem())
	}
	o.Say("recovered %s from the replica on %s, up to entry %d",
		ring.Describe(p.Table, r.Partition), ring.NameOf(p.Table, best.GetNodeId()), best.GetLastIndex())
	return nil
}

// tableTimeout limits the update of the ring's table after a recovery. An election of the
// system partition fits in.
const tableTimeout = time.Minute

// updateTable records a recovery in the ring's table, once its partition has a master.
func (o *Operator) updateTable(ctx context.Context, p *RecoverPlan, m *messages.RecoverRequest) error {
	ctx, cancel := context.WithTimeout(ctx, tableTimeout)
	defer cancel()
	addresses := slices.Sorted(maps.Values(p.addresses))
	for attempt := 0; ; attempt++ {
		err := o.call(ctx, http.MethodPost, addresses[attempt%len(addresses)], apitypes.RecoverPath, m, &messages.RingChange{})
		if err == nil || rejected(err) {
			return err
		}
		if sched.Sleep(ctx, 300*time.Millisecond) != nil {
			return fmt.Errorf("the replicas are recovered, but the ring table was not updated: %w; make a new plan and continue", err)
		}
	}
}
