package stoporder

import (
	"slices"

	"github.com/ringmaster/ringmaster/internal/apitypes"
)

// blockers returns the names of the members without which a partition would lose its majority if the node of this status stopped.
// leaving are members that still run, but have begun to stop.
func blockers(s *apitypes.Status, leaving []string) []string {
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
		var lacking, going []string
		for _, name := range p.Replicas {
			if absent[name] || slices.Contains(behind[p.ID], name) {
				lacking = append(lacking, name)
			} else if slices.Contains(leaving, name) {
				going = append(going, name)
			}
		}
		if !slices.Contains(p.Replicas, s.Name) || slices.Contains(lacking, s.Name) {
			continue
		}
		// A leaving member may yet step back, so a majority that includes it is still worth keeping.
		spare := len(p.Replicas) - len(lacking) - (len(p.Replicas)/2 + 1)
		if spare >= 0 && spare <= len(going) {
			names = slices.Concat(names, lacking, going)
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}
