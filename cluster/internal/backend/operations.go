package backend

import (
	"context"
	"fmt"
	"log/slog"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/node"
	"github.com/ringmaster/ringmaster/actors/replica"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/actors/ringowner"
	"github.com/ringmaster/ringmaster/cluster/internal/status"
	"github.com/ringmaster/ringmaster/cluster/storage"
	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/messages"
)

// Operations is the part of backups, restores and recoveries that runs inside a node; package
// operator has the other part. It implements api.Operations.
type Operations struct {
	Self   *messages.Member
	Engine *node.Node
	Store  *storage.Store
	Status *status.Reader
	Logger *slog.Logger
}

// Hold implements api.Operations.
func (o *Operations) Hold(
	ctx context.Context, partition uint64, id string, most time.Duration,
) (*messages.HeldPartition, apitypes.BackupView) {
	type answer struct {
		held *messages.HeldPartition
		view *rows.View
	}
	answers := make(chan answer, 1)
	o.Engine.Hold(partition, &replica.Hold{ID: id, Most: most, Reply: func(held *messages.HeldPartition, view *rows.View) {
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
func (o *Operations) Release(ctx context.Context, partition uint64, id string) *messages.HeldPartition {
	answers := make(chan *messages.HeldPartition, 1)
	o.Engine.Release(partition, &replica.Release{ID: id, Reply: func(held *messages.HeldPartition) { answers <- held }})
	select {
	case held := <-answers:
		return held
	case <-ctx.Done():
		return &messages.HeldPartition{Partition: partition, Problem: "its replica does not answer: " + ctx.Err().Error()}
	}
}

// Restore implements api.Operations.
func (o *Operations) Restore(ctx context.Context, partition uint64, step *messages.RestoreStep) *messages.RestoreState {
	answers := make(chan *messages.RestoreState, 1)
	o.Engine.Restore(partition, &replica.Restore{Step: step, Reply: func(s *messages.RestoreState) { answers <- s }})
	select {
	case s := <-answers:
		return s
	case <-ctx.Done():
		return &messages.RestoreState{Partition: partition, Problem: "its replica does not answer: " + ctx.Err().Error()}
	}
}

// Restoring implements api.Operations.
func (o *Operations) Restoring(ctx context.Context, m *messages.RestoreRequest) (*messages.RingChange, error) {
	return o.ChangeTable(ctx, ringowner.Restore.Name(), m)
}

// ChangeTable changes the ring's table with a command, and reads the new one. The ring owner sees
// in this node's next report that there is a new table, and sends it to all members.
func (o *Operations) ChangeTable(ctx context.Context, method string, m proto.Message) (*messages.RingChange, error) {
	change, table := &messages.RingChange{}, &messages.Table{}
	if err := o.ring(ctx, method, m, change); err != nil {
		return nil, err
	}
	if err := o.ring(ctx, ringowner.GetTable.Name(), &messages.GetTableRequest{}, table); err != nil {
		o.Logger.Debug("cannot read the ring's table now; the ring owner will send it", "error", err)
	} else {
		o.Engine.Learn(table)
	}
	return change, nil
}

// ring calls the actor that has the ring's table.
func (o *Operations) ring(ctx context.Context, method string, ask, answer proto.Message) error {
	payload, err := proto.Marshal(ask)
	if err != nil {
		return fmt.Errorf("encode %s of the ring's table: %w", method, err)
	}
	replies := make(chan *messages.Reply, 1)
	o.Engine.Submit(&messages.Call{Kind: ring.SystemKind, Key: ring.TableKey, Method: method, Payload: payload},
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
func (o *Operations) Copies(ctx context.Context) (*messages.CopyReports, error) {
	type answer struct {
		reports []*messages.CopyReport
		err     error
	}
	answers := make(chan answer, 1)
	o.Engine.Copies(func(reports []*messages.CopyReport, err error) {
		select {
		case answers <- answer{reports, err}:
		default: // the first one counts
		}
	})
	select {
	case a := <-answers:
		if a.err != nil {
			return nil, a.err
		}
		s, err := o.Status.OfEngine(ctx)
		if err != nil {
			return nil, err
		}
		table := o.Engine.Table()
		return &messages.CopyReports{
			NodeId: o.Self.GetNodeId(), Name: o.Self.GetName(), ClusterId: o.Store.ClusterID(),
			Table: table, Copies: withDuplicates(a.reports, table), Reachable: s.Reachable,
		}, nil
	case <-ctx.Done():
		return nil, fmt.Errorf("node %s: its replicas do not answer: %w", o.Self.GetName(), ctx.Err())
	}
}

// withDuplicates repeats the report of a group for each further partition. Version 0.1.0 knows no
// groups, and would take these partitions for lost. The release after it cannot tell duplicates from
// replicas, so only groups with a master get duplicates: no plan for such groups can be applied.
func withDuplicates(reports []*messages.CopyReport, table *messages.Table) []*messages.CopyReport {
	for _, c := range reports {
		settled := c.GetTableEpoch() <= table.GetEpoch() && len(ring.Group(table, c.GetPartition())) == int(c.GetOthers())+1 &&
			ring.GroupOf(table, c.GetPartition()) == c.GetPartition()
		if c.GetMaster() == 0 || !settled {
			continue
		}
		for i := range uint64(c.GetOthers()) {
			duplicate := proto.CloneOf(c)
			duplicate.Partition = c.GetPartition() + i + 1
			duplicate.Others, duplicate.Duplicate = 0, true
			reports = append(reports, duplicate)
		}
	}
	return reports
}

// Recover implements api.Operations.
func (o *Operations) Recover(ctx context.Context, m *messages.RecoverCopy) error {
	answers := make(chan error, 1)
	o.Engine.Recover(m, func(err error) { answers <- err })
	select {
	case err := <-answers:
		return err
	case <-ctx.Done():
		return fmt.Errorf("node %s: the recovery of partition %d is not done yet: %w; make the plan again to see",
			o.Self.GetName(), m.GetPartition(), ctx.Err())
	}
}

// Recovered implements api.Operations.
func (o *Operations) Recovered(ctx context.Context, m *messages.RecoverRequest) (*messages.RingChange, error) {
	return o.ChangeTable(ctx, ringowner.Recover.Name(), m)
}
