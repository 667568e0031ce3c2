package operator

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"

	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/cluster/hostport"
	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/internal/nodehttp"
	"github.com/ringmaster/ringmaster/internal/turnview"
	"github.com/ringmaster/ringmaster/messages"
)

// RecoverPlan lists the partitions that lost their majority, the replicas that are left, and
// the nodes that may have newer data.
type RecoverPlan struct {
	ClusterID string
	// Table is the newest ring table that any node has.
	Table *messages.Table
	// Asked are the names of the nodes that answered, Lost the members that did not.
	Asked []string
	Lost  []LostNode
	// Partitions lists the partitions that have no majority, or that were recovered before the
	// table was updated.
	Partitions []PartitionRecovery
	// Obstacles are the reasons why the plan must not be applied; empty: there are none.
	Obstacles []string
	// Confirm is the text that Recover needs to apply the plan. It differs for every plan.
	Confirm string
	// Empty are the partitions without any replica, once nothing else is left to recover.
	// ConfirmReset is the text that Reset needs to recreate them.
	Empty        []uint64
	ConfirmReset string
	// Locked are the actors of serving partitions that wait for transactions; nil: there are none.
	Locked *apitypes.LockedActors
	// Split has the transactions that lose some of their parts; nil: there are none, or the plan is blocked.
	Split *turnview.SplitReport

	// logs has the most complete replica of each group of actors, in the order of their partitions.
	logs []*messages.CopyReport
	// addresses maps the ID of each node that answered to its address.
	addresses map[string]string
	epoch     uint64
	nextID    uint64
}

// LostNode is a member that does not answer.
type LostNode struct{ ID, Name string }

// PartitionRecovery is one partition of a plan.
type PartitionRecovery struct {
	Partition uint64
	// Voters are the names of the nodes with a vote; lost nodes have a "!" appended.
	Voters []string
	// Copies are the replicas that are left, the most complete first. If there are none,
	// only a backup has the data.
	Copies []*messages.CopyReport
	// Names are the names of the nodes of Copies.
	Names []string
	// Done: the most complete replica is the only voter already.
	Done bool
}

// Best returns the most complete replica; nil: none is left.
func (p *PartitionRecovery) Best() *messages.CopyReport {
	if len(p.Copies) == 0 {
		return nil
	}
	return p.Copies[0]
}

// PlanRecovery asks all members for their replicas, each at its own port, and changes
// nothing. Addrs should include every node that is left: a member that does not answer
// counts as lost.
func (o *Operator) PlanRecovery(ctx context.Context) (*RecoverPlan, error) {
	reports, errs, err := o.replicas(ctx)
	if err != nil {
		return nil, err
	}
	p := &RecoverPlan{addresses: map[string]string{}}
	answered := map[string]*messages.CopyReports{}
	for address, r := range reports {
		if r.GetClusterId() == "" {
			continue // a new node has the address of a lost one, and cannot join yet
		}
		if p.ClusterID == "" {
			p.ClusterID = r.GetClusterId()
		}
		if r.GetClusterId() != p.ClusterID {
			return nil, fmt.Errorf("the nodes belong to different clusters, %s and %s", p.ClusterID, r.GetClusterId())
		}
		answered[r.GetNodeId()], p.addresses[r.GetNodeId()] = r, address
		if r.GetTable().GetEpoch() > p.Table.GetEpoch() {
			p.Table = r.GetTable()
		}
	}
	if p.Table == nil {
		return nil, errors.New("none of the nodes has a ring table: they never belonged to a running cluster")
	}
	p.findLost(answered)
	p.nameAsked(answered)
	p.findPartitions(answered)
	if len(p.Partitions) > 0 {
		p.findUnready(answered, errs)
	}
	slices.Sort(p.Obstacles)
	p.chooseNumbers(answered)
	p.Confirm = p.confirmation()
	p.findEmpty()
	if len(p.Partitions) > 0 {
		p.Locked = o.askLocked(ctx, p.addresses)
	}
	if len(p.Obstacles) == 0 {
		p.Split = o.findSplitTransactions(ctx, p)
	}
	return p, nil
}

// replicas asks the given nodes for their replicas, and then the members that they know. It
// returns the reports by address, and the errors of the other addresses.
func (o *Operator) replicas(ctx context.Context) (found map[string]*messages.CopyReports, errs []error, err error) {
	found = map[string]*messages.CopyReports{}
	nodes := map[string]bool{}
	asked := map[string]bool{}
	next := slices.Clone(o.Addrs)
	for len(next) > 0 {
		var mu sync.Mutex
		var wait sync.WaitGroup
		var learned []string
		for _, address := range next {
			if asked[address] {
				continue
			}
			asked[address] = true
			wait.Go(func() {
				r, err := o.copiesAt(ctx, address)
				var members []string
				if err == nil {
					members = o.membersOf(ctx, nodehttp.MemberAddress(r.GetNodeId(), address), r.GetTable())
				}
				mu.Lock()
				defer mu.Unlock()
				if err != nil {
					errs = append(errs, err)
					return
				}
				r.Copies = slices.DeleteFunc(r.GetCopies(), (*messages.CopyReport).GetDuplicate)
				if !nodes[r.GetNodeId()] {
					// A given address may lead to another node next time.
					nodes[r.GetNodeId()], found[nodehttp.MemberAddress(r.GetNodeId(), address)] = true, r
				}
				learned = append(learned, members...)
			})
		}
		wait.Wait()
		next = slices.DeleteFunc(learned, func(a string) bool { return asked[a] || found[a] != nil })
	}
	if len(found) == 0 {
		return nil, nil, fmt.Errorf("%w: %w", hostport.ErrUnreachable, errors.Join(errs...))
	}
	return found, errs, nil
}

// membersOf returns the addresses of the members that a node knows. The replacement of a lost node has no table yet, but a load
// balancer may choose it, and it sees the others in gossip.
func (o *Operator) membersOf(ctx context.Context, address string, table *messages.Table) (addresses []string) {
	for _, m := range table.GetMembers() {
		addresses = append(addresses, nodehttp.MemberAddress(m.GetNodeId(), m.GetApiAddress()))
	}
	if len(addresses) > 0 {
		return addresses
	}
	if status, err := get[apitypes.Status](ctx, o, address, "/v1/status"); err == nil {
		for _, m := range status.Members {
			addresses = append(addresses, nodehttp.AddressOf(&m))
		}
	}
	return addresses
}

// findUnready finds the nodes that run, but cannot tell yet what they have. A starting node may still learn that its disk
// is outdated, or complete a majority.
func (p *RecoverPlan) findUnready(answered map[string]*messages.CopyReports, errs []error) {
	for _, r := range answered {
		if slices.ContainsFunc(r.GetCopies(), func(c *messages.CopyReport) bool { return c.GetRole() == "loading" }) {
			p.Obstacles = append(p.Obstacles, r.GetName()+" is still starting its replicas; wait a few seconds and make a new plan")
		}
	}
	for _, err := range errs {
		if e, ok := errors.AsType[*NodeError](err); ok && e.Problem.Code != "" { // an error without a code comes from a proxy
			p.Obstacles = append(p.Obstacles, fmt.Sprintf("the node at %s runs, but did not report its replicas (%s); "+
				"make a new plan, or stop it to recover without its data", e.Address, e.Problem.Message))
		}
	}
}

// findLost finds the members that did not answer. A silent member that another node is still connected to is
// not lost, which is an obstacle to the recovery.
func (p *RecoverPlan) findLost(answered map[string]*messages.CopyReports) {
	for _, m := range p.Table.GetMembers() {
		if answered[m.GetNodeId()] != nil {
			continue
		}
		p.Lost = append(p.Lost, LostNode{m.GetNodeId(), m.GetName()})
		for _, r := range answered {
			if slices.Contains(r.GetReachable(), m.GetNodeId()) {
				p.Obstacles = append(p.Obstacles, fmt.Sprintf("%s did not answer this command, "+
					"but %s is connected to it, so it is not lost; make a new plan, with it or %[2]s in --addr", m.GetName(), r.GetName()))
			}
		}
	}
	slices.SortStableFunc(p.Lost, func(a, b LostNode) int { return cmp.Compare(a.Name, b.Name) })
}

// nameAsked lists the nodes that answered, except new ones with the names of lost members.
func (p *RecoverPlan) nameAsked(answered map[string]*messages.CopyReports) {
	for _, r := range answered {
		if !slices.ContainsFunc(p.Lost, func(l LostNode) bool { return l.Name == r.GetName() }) {
			p.Asked = append(p.Asked, r.GetName())
		}
	}
	slices.Sort(p.Asked)
}

// findPartitions finds the partitions whose remaining replicas are not a majority.
func (p *RecoverPlan) findPartitions(answered map[string]*messages.CopyReports) {
	for _, a := range p.Table.GetAssignments() {
		r := PartitionRecovery{Partition: a.GetPartition()}
		for _, n := range answered {
			for _, c := range n.GetCopies() {
				if c.GetPartition() <= a.GetPartition() &&
					a.GetPartition() <= c.GetPartition()+uint64(c.GetOthers()) && c.GetApplied() > 0 {
					r.Copies = append(r.Copies, c)
				}
			}
		}
		slices.SortFunc(r.Copies, compareLogs)
		if r.Partition != ring.SystemPartition && r.Best().GetPartition() == r.Partition {
			p.logs = append(p.logs, r.Best())
		}
		for _, c := range r.Copies {
			r.Names = append(r.Names, ring.NameOf(p.Table, c.GetNodeId()))
		}
		r.Done = len(r.Copies) > 0 && r.Best().GetTableEpoch() > p.Table.GetEpoch() &&
			len(r.Best().GetVoters()) == 1 && len(r.Best().GetOutgoing()) == 0
		if a.GetPartition() == ring.SystemPartition && len(r.Copies) == 0 {
			p.Obstacles = append(p.Obstacles, "no replica of the system partition, 0, is left, "+
				"and recovery needs one; restart one of its nodes, or restore a backup into a new cluster")
		}
		if r.Done || !hasMajority(r.Copies) {
			r.Voters = p.voters(a, &r)
			for i, c := range r.Copies {
				if !r.Done && c.GetMaster() != 0 && !a.GetShared() {
					p.Obstacles = append(p.Obstacles, fmt.Sprintf(
						"%s still follows a master of partition %d; wait a few seconds and make a new plan", r.Names[i], r.Partition,
					))
				}
			}
			p.checkMissedSplit(&r)
			p.Partitions = append(p.Partitions, r)
		}
	}
}

// checkMissedSplit reports a partition whose data is only in a replica from before a split, if
// the partitions before it continue elsewhere. A replica can only keep its first partitions.
func (p *RecoverPlan) checkMissedSplit(r *PartitionRecovery) {
	best := r.Best()
	if best == nil || best.GetPartition() == r.Partition {
		return
	}
	if n := len(p.Partitions); n == 0 || p.Partitions[n-1].Best() != best || p.Partitions[n-1].Partition != r.Partition-1 {
		p.Obstacles = append(p.Obstacles, fmt.Sprintf("only %[1]s has partition %[2]d, and it has missed a split; restart a lost node, "+
			"or stop the other nodes with partition %[3]d to recover both from %[1]s", r.Names[0], r.Partition, r.Partition-1))
	}
}

// compareLogs sorts replicas by their logs, the most complete first, as raft compares them.
// A log that was split off continues the one it came from. A failed replica comes after those that run, because it
// would fail again as the only voter.
func compareLogs(a, b *messages.CopyReport) int {
	return -cmp.Or(
		cmp.Compare(a.GetPartition(), b.GetPartition()), cmp.Compare(votesOf(a), votesOf(b)),
		cmp.Compare(a.GetLastTerm(), b.GetLastTerm()), cmp.Compare(a.GetLastIndex(), b.GetLastIndex()),
		cmp.Compare(a.GetCommit(), b.GetCommit()), -cmp.Compare(a.GetReplicaId(), b.GetReplicaId()),
	)
}

// votesOf returns 0 for a replica that its supervisor has given up, and otherwise 1.
func votesOf(c *messages.CopyReport) int {
	if c.GetFailure() != "" {
		return 0
	}
	return 1
}

// hasMajority reports whether replicas can elect a master. The replica that has applied the most entries
// knows the voters.
func hasMajority(replicas []*messages.CopyReport) bool {
	if len(replicas) == 0 {
		return false
	}
	votes := map[uint64]int{}
	newest := replicas[0]
	for _, c := range replicas {
		votes[c.GetReplicaId()] = votesOf(c)
		if c.GetPartition() == newest.GetPartition() && c.GetApplied() > newest.GetApplied() {
			newest = c
		}
	}
	for _, half := range [][]*messages.ReplicaAddress{newest.GetVoters(), newest.GetOutgoing()} {
		n := 0
		for _, v := range half {
			n += votes[v.GetReplicaId()]
		}
		if len(half) > 0 && n <= len(half)/2 {
			return false
		}
	}
	return true
}

// voters returns the names of the nodes with a vote.
func (p *RecoverPlan) voters(a *messages.Assignment, r *PartitionRecovery) []string {
	list := a.GetReplicas()
	if best := r.Best(); best != nil {
		list = append(slices.Clone(best.GetVoters()), best.GetOutgoing()...)
	}
	var names []string
	for _, v := range list {
		name := ring.NameOf(p.Table, v.GetNodeId())
		if slices.ContainsFunc(p.Lost, func(l LostNode) bool { return l.ID == v.GetNodeId() }) {
			name += "!"
		}
		if !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	return names
}

// Margins above the known numbers, because a lost node may have had a newer table.
const (
	epochMargin   = 1000
	replicaMargin = 100_000
)

// chooseNumbers chooses an epoch and a replica ID above all that were ever used.
func (p *RecoverPlan) chooseNumbers(answered map[string]*messages.CopyReports) {
	for _, n := range answered {
		p.nextID = max(p.nextID, n.GetTable().GetNextReplicaId())
		for _, c := range n.GetCopies() {
			p.nextID = max(p.nextID, c.GetReplicaId()+1)
			for _, v := range slices.Concat(c.GetVoters(), c.GetOutgoing()) {
				p.nextID = max(p.nextID, v.GetReplicaId()+1)
			}
			for _, id := range c.GetLearners() {
				p.nextID = max(p.nextID, id+1)
			}
			// An interrupted recovery has chosen an epoch already.
			p.epoch = max(p.epoch, c.GetTableEpoch())
		}
	}
	p.epoch = max(p.epoch, p.Table.GetEpoch())
	if p.epoch == p.Table.GetEpoch() {
		p.epoch += epochMargin
	}
	p.nextID += replicaMargin
}

// confirmation returns a text with the names of the lost nodes and a hash of the plan.
func (p *RecoverPlan) confirmation() string {
	if len(p.Partitions) == 0 {
		return ""
	}
	h := sha256.New()
	fmt.Fprintln(h, p.ClusterID)
	var names []string
	for _, l := range p.Lost {
		fmt.Fprintln(h, l.ID)
		names = append(names, l.Name)
	}
	for _, r := range p.Partitions {
		best := r.Best()
		if r.Done {
			// The group has nothing left to lose, and its log grows when it elects itself.
			fmt.Fprintln(h, r.Partition, best.GetReplicaId(), r.Done)
			continue
		}
		fmt.Fprintln(h, r.Partition, best.GetReplicaId(), best.GetLastTerm(), best.GetLastIndex(), r.Done)
	}
	return fmt.Sprintf("without-%s-%s", strings.Join(names, "-"), hex.EncodeToString(h.Sum(nil)[:4]))
}
