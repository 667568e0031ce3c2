package cluster

import (
	"context"
	"slices"

	"github.com/ringmaster/ringmaster/cluster/api"
)

// StopBlockers returns the names of the members that must return or catch up before this node
// can stop without a partition losing its majority. Partitions that have no majority now, or
// whose replicas are all present, do not count: waiting does not help them.
func (n *Node) StopBlockers(ctx context.Context) ([]string, error) {
	status, err := view{n}.Status(ctx)
	if err != nil {
		return nil, err
	}
	return stopBlockers(status), nil
}

func stopBlockers(s *api.Status) []string {
	absent := make(map[string]bool)
	for i := range s.Members {
		absent[s.Members[i].Name] = !s.Members[i].Linked
	}
	// The ring owner also knows which replicas are behind, but learns of a lost node later.
	behind := make(map[uint64][]string)
	if s.Health != nil {
		for _, p := range s.Health.Partitions {
			if p.Master != "" {
				behind[p.ID] = p.Lacking
			}
		}
	}
	var names []string
	for i := range s.Partitions {
		p := &s.Partitions[i]
		lacking := slices.DeleteFunc(slices.Clone(p.Replicas), func(name string) bool { return !absent[name] && !slices.Contains(behind[p.ID], name) })
		if len(p.Replicas)-len(lacking) == len(p.Replicas)/2+1 && slices.Contains(p.Replicas, s.Name) && !slices.Contains(lacking, s.Name) {
			names = append(names, lacking...)
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}
