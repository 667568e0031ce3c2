package operator

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/cluster/hostport"
	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/internal/nodehttp"
	"github.com/ringmaster/ringmaster/messages"
)

// topology is what one node knows about the nodes and the masters of a cluster.
type topology struct {
	status *apitypes.Status
	// address is the node's address.
	address string
	// addresses and names map each node's ID to its address and name.
	addresses map[string]string
	names     map[string]string
}

// topology asks the nodes in turn, beginning with number first.
func (o *Operator) topology(ctx context.Context, first int) (*topology, error) {
	var errs []error
	known := o.addresses()
	// A node that fails may still name further addresses, which come last.
	for i, all := 0, known; i < len(all); i++ {
		address := all[i]
		if i < len(known) {
			address = known[(i+first)%len(known)]
		}
		t, err := o.topologyOf(ctx, address)
		if err == nil {
			return t, nil
		}
		errs = append(errs, err)
		all = o.addresses()
	}
	return nil, fmt.Errorf("%w: %w", hostport.ErrUnreachable, errors.Join(errs...))
}

func (o *Operator) topologyOf(ctx context.Context, address string) (*topology, error) {
	status, err := get[apitypes.Status](ctx, o, address, "/v1/status")
	if err != nil {
		return nil, err
	}
	o.learn(status.Members) // also from a node that waits to join, which a load balancer may have chosen
	if status.ClusterID == "" || status.PartitionCount == 0 {
		return nil, fmt.Errorf("%s: the node has not joined a cluster yet: %s", nodehttp.HostPort(address), status.Waiting)
	}
	t := &topology{status: status, address: address, addresses: map[string]string{}, names: map[string]string{}}
	for _, m := range status.Members {
		t.addresses[m.NodeID] = nodehttp.AddressOf(&m)
		t.names[m.NodeID] = m.Name
	}
	return t, nil
}

// master returns the address and name of the node with the master of a partition; empty if
// none is known.
func (t *topology) master(partition uint64) (address, name string) {
	if partition >= uint64(len(t.status.Partitions)) {
		return "", ""
	}
	id := t.status.Partitions[partition].MasterID
	return t.addresses[id], t.names[id]
}

// byMaster groups the partitions, in order, by the addresses of their masters. It leaves out
// lost ones.
func (t *topology) byMaster() (map[string][]uint64, error) {
	groups := map[string][]uint64{}
	var without []uint64
	for _, p := range t.status.Partitions {
		if slices.Contains(t.status.LostPartitions, p.ID) {
			continue
		}
		if address, _ := t.master(p.ID); address != "" {
			groups[address] = append(groups[address], p.ID)
		} else {
			without = append(without, p.ID)
		}
	}
	if len(without) > 0 {
		return nil, fmt.Errorf("no master is known for %s; see 'ringmaster status'", ring.Ranges(without))
	}
	return groups, nil
}

// table returns the newest ring table that any of the nodes has.
func (o *Operator) table(ctx context.Context) (*messages.Table, error) {
	var newest *messages.Table
	var errs []error
	for _, address := range o.addresses() {
		if r, err := o.copiesAt(ctx, address); err != nil {
			errs = append(errs, err)
		} else if r.GetTable().GetEpoch() > newest.GetEpoch() {
			newest = r.GetTable()
		}
	}
	switch {
	case newest != nil:
		return newest, nil
	case len(errs) > 0:
		return nil, fmt.Errorf("%w: %w", hostport.ErrUnreachable, errors.Join(errs...))
	}
	return nil, errors.New("the nodes have not formed a cluster yet")
}
