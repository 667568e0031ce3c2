package overview

import (
	"math/bits"
	"reflect"
	"slices"

	"github.com/ringmaster/ringmaster/internal/apitypes"
)

// deltaTo returns what changed from one state to the next one.
func (s *Snapshot) deltaTo(next *Snapshot) *Snapshot {
	d := &Snapshot{Seq: next.Seq, Time: next.Time, Load: next.Load}
	if s.History != next.History {
		d.History = next.History
	}
	if !reflect.DeepEqual(s.Cluster, next.Cluster) {
		d.Cluster = next.Cluster
	}
	if !reflect.DeepEqual(s.Health, next.Health) {
		d.Health = next.Health
	}
	if !reflect.DeepEqual(s.Failover, next.Failover) {
		d.Failover = next.Failover
	}
	if !reflect.DeepEqual(s.Failing, next.Failing) {
		d.Failing = next.Failing
	}
	if !slices.Equal(s.Contended, next.Contended) {
		d.Contended = append([]apitypes.ContendedActor{}, next.Contended...) // nil would mean no change
	}
	if !slices.Equal(s.Rates, next.Rates) {
		d.Rates = next.Rates
	}
	if !reflect.DeepEqual(s.Methods, next.Methods) {
		d.Methods = next.Methods
	}
	if !slices.Equal(s.Lists, next.Lists) {
		d.Lists = next.Lists
	}
	before := map[string]*Member{}
	for i := range s.Members {
		before[s.Members[i].NodeID] = &s.Members[i]
	}
	for i := range next.Members {
		m := &next.Members[i]
		if old := before[m.NodeID]; old == nil || *old != *m {
			d.Members = append(d.Members, *m)
		}
		delete(before, m.NodeID)
	}
	for _, m := range s.Members {
		if before[m.NodeID] != nil {
			d.RemovedMembers = append(d.RemovedMembers, m.NodeID)
		}
	}
	for i := range next.Partitions {
		if i >= len(s.Partitions) || !s.Partitions[i].equal(&next.Partitions[i]) {
			d.Partitions = append(d.Partitions, next.Partitions[i])
		}
	}
	return d
}

func (p *Partition) equal(o *Partition) bool {
	return p.ID == o.ID && p.Group == o.Group && p.Master == o.Master && p.Term == o.Term && p.State == o.State && p.Bytes == o.Bytes &&
		p.Step == o.Step && p.MoveReason == o.MoveReason && p.MoveSince.Equal(o.MoveSince) &&
		slices.Equal(p.Replicas, o.Replicas) && slices.Equal(p.Target, o.Target)
}

// rounded keeps the four highest bits of a size, so that it rarely changes.
func rounded(bytes uint64) uint64 {
	drop := max(bits.Len64(bytes)-4, 0)
	return bytes >> drop << drop
}
