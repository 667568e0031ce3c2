package status

import (
	"slices"

	"github.com/ringmaster/ringmaster/internal/apitypes"
)

// StopBlockers returns the names of the members without which a partition would lose its majority
// if the node of this status stopped.
func StopBlockers(s *apitypes.Status) []string {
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
		lacking := slices.DeleteFunc(slices.Clone(p.Replicas), func(name string) bool {
			return !absent[name] && !slices.Contains(behind[p.ID], name)
		})
		if len(p.Replicas)-len(lacking) == len(p.Replicas)/2+1 && slices.Contains(p.Replicas, s.Name) && !slices.Contains(lacking, s.Name) {
			names = append(names, lacking...)
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}
