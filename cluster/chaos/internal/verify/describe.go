package verify

import (
	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/internal/verify/causes"
)

// Describe names the handlers that changed some actors, and describes the most relevant of their recent
// turns in at most so many lines.
func (c *Checker) Describe(ids []actors.ActorID, lines int) (text []string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	trail := causes.FindRecent(c.stream, ids)
	for _, line := range trail.ChangedBy() {
		text = append(text, "changes of "+line)
	}
	return append(text, causes.Excerpt(trail.Events(), lines)...)
}
