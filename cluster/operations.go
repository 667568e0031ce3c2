package cluster

import (
	"context"
	"fmt"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/node"
	"github.com/ringmaster/ringmaster/actors/replica"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/actors/ringowner"
	"github.com/ringmaster/ringmaster/cluster/api"
	"github.com/ringmaster/ringmaster/messages"
)

// operations is the part of backups, restores and recoveries that runs inside a node;
// package operator has the other part. It implements api.Operations.
type operations struct{ n *Node }

// Hold implements api.Operations.
func (o operations) Hold(ctx context.Context, partition uint64, id string, most time.Duration) (*messages.HeldPartition, api.BackupView) {
	type answer struct {
		held *messages.HeldPartition
		view *rows.View
	}
	answers := make(chan answer, 1)
	o.n.engine.Hold(partition, &replica.Hold{ID: id, Most: most, Reply: func(held *messages.HeldPartition, view *rows.View) {
		answers <- answer{held, view}
	}})
	select {
	case a := <-answers:
		if a.view == nil { // not an interface that holds nil
			return a.held, nil
		}
		return a.held, a.view
	case <-ctx.Done():
		go func() {
			late, cancel := context.WithTimeout(context.WithoutCancel(ctx), lateView)
			defer cancel()
			select {
			case a := <-answers:
				if a.view != nil {
					_ = a.view.Close() // a store that fails reports it elsewhere
				}
			case <-late.Done():
			}
		}()
		return &messages.HeldPartition{Partition: partition, Problem: "its replica does not answer: " + ctx.Err().Error()}, nil
	}
}

// lateView is how long to wait for a view that the caller no longer waits for, to close it:
// longer than the masters pause.
const lateView = 10 * time.Second

// Release implements api.Operations.
func (o operations) Release(ctx context.Context, partition uint64, id string) *messages.HeldPartition {
	answers := make(chan *messages.HeldPartition, 1)
	o.n.engine.Release(partition, &replica.Release{ID: id, Reply: func(held *messages.HeldPartition) { answers <- held }})
	select {
	case held := <-answers:
		return held
	case <-ctx.Done():
		return &messages.HeldPartition{Partition: partition, Problem: "its replica does not answer: " + ctx.Err().Error()}
	}
}

// Restore implements api.Operations.
func (o operations) Restore(ctx context.Context, partition uint64, step *messages.RestoreStep) *messages.RestoreState {
	answers := make(chan *messages.RestoreState, 1)
	o.n.engine.Restore(partition, &replica.Restore{Step: step, Reply: func(s *messages.RestoreState) { answers <- s }})
	select {
	case s := <-answers:
		return s
	case <-ctx.Done():
		return &messages.RestoreState{Partition: partition, Problem: "its replica does not answer: " + ctx.Err().Error()}
	}
}

// Restoring implements api.Operations.
func (o operations) Restoring(ctx context.Context, m *messages.RestoreRequest) (*messages.RingChange, error) {
	return o.table(ctx, ringowner.Restore.Name(), m)
}

// table changes the ring's table with a command, and reads the new one. The ring owner sees
// in this node's next report that there is a new table, and sends it to all members.
func (o operations) table(ctx context.Context, method string, m proto.Message) (*messages.RingChange, error) {
	change, table := &messages.RingChange{}, &messages.Table{}
	if err := o.ring(ctx, method, m, change); err != nil {
		return nil, err
	}
	if err := o.ring(ctx, ringowner.GetTable.Name(), &messages.GetTableRequest{}, table); err != nil {
		o.n.logger.Debug("cannot read the ring's table now; the ring owner will send it", "error", err)
	} else {
		o.n.engine.Learn(table)
	}
	return change, nil
}

// ring calls the actor that has the ring's table.
func (o operations) ring(ctx context.Context, method string, ask, answer proto.Message) error {
	payload, err := proto.Marshal(ask)
	if err != nil {
		return fmt.Errorf("encode %s of the ring's table: %w", method, err)
	}
	replies := make(chan *messages.Reply, 1)
	o.n.engine.Submit(&messages.Call{Kind: ring.SystemKind, Key: ring.TableKey, Method: method, Payload: payload},
		func(r *messages.Reply) { replies <- r })
	select {
	case r := <-replies:
		if r.GetCode() != messages.Code_CODE_OK {
			return actors.FromReply(r)
		}
		if err := proto.Unmarshal(r.GetPayload(), answer); err != nil {
			return fmt.Errorf("the answer of the ring's table to %s: %w", method, err)
		}
		return nil
	case <-ctx.Done():
		return &actors.Error{Code: messages.Code_CODE_OUTCOME_UNKNOWN, Message: "the ring's table does not answer: " + ctx.Err().Error()}
	}
}

// Copies implements api.Operations.
func (o operations) Copies(ctx context.Context) (*messages.CopyReports, error) {
	type answer struct {
		copies []*messages.CopyReport
		err    error
	}
	answers := make(chan answer, 1)
	o.n.engine.Copies(func(copies []*messages.CopyReport, err error) {
		select {
		case answers <- answer{copies, err}:
		default: // the first one counts
		}
	})
	select {
	case a := <-answers:
		if a.err != nil {
			return nil, a.err
		}
		status, err := view(o).engineStatus(ctx)
		if err != nil {
			return nil, err
		}
		table := o.n.engine.Table()
		return &messages.CopyReports{
			NodeId: o.n.ID(), Name: o.n.Name(), ClusterId: o.n.clusterID(), Table: table, Copies: withDuplicates(a.copies, table), Reachable: status.Reachable,
		}, nil
	case <-ctx.Done():
		return nil, fmt.Errorf("node %s: its replicas do not answer: %w", o.n.Name(), ctx.Err())
	}
}

// withDuplicates repeats the report of a group for each further partition. Version 0.1.0 knows no
// groups, and would take these partitions for lost. The release after it cannot tell duplicates from
// replicas, so only groups with a master get them: no plan for those can be applied.
func withDuplicates(reports []*messages.CopyReport, table *messages.Table) []*messages.CopyReport {
	for _, c := range reports {
		settled := c.GetTableEpoch() <= table.GetEpoch() && len(ring.Group(table, c.GetPartition())) == int(c.GetOthers())+1 &&
			ring.GroupOf(table, c.GetPartition()) == c.GetPartition()
		if c.GetMaster() == 0 || !settled {
			continue
		}
		for i := range uint64(c.GetOthers()) {
			duplicate := proto.CloneOf(c)
			duplicate.Partition, duplicate.Others, duplicate.Duplicate = c.GetPartition()+i+1, 0, true
			reports = append(reports, duplicate)
		}
	}
	return reports
}

// engineStatus returns the status of the engine.
func (v view) engineStatus(ctx context.Context) (*node.Status, error) {
	got := make(chan *node.Status, 1)
	v.n.engine.Status(func(s *node.Status) { got <- s })
	select {
	case s := <-got:
		return s, nil
	case <-ctx.Done():
		return nil, fmt.Errorf("node %s: %w", v.n.Name(), ctx.Err())
	}
}

// Recover implements api.Operations.
func (o operations) Recover(ctx context.Context, m *messages.RecoverCopy) error {
	answers := make(chan error, 1)
	o.n.engine.Recover(m, func(err error) { answers <- err })
	select {
	case err := <-answers:
		return err
	case <-ctx.Done():
		return fmt.Errorf("node %s: the recovery of partition %d is not done yet: %w; make the plan again to see", o.n.Name(), m.GetPartition(), ctx.Err())
	}
}

// Recovered implements api.Operations.
func (o operations) Recovered(ctx context.Context, m *messages.RecoverRequest) (*messages.RingChange, error) {
	return o.table(ctx, ringowner.Recover.Name(), m)
}
