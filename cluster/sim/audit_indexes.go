package sim

import (
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/cluster/sim/internal/deploy"
	"github.com/ringmaster/ringmaster/messages"
)

func isBuilding(s *messages.IndexStatus) bool {
	return s.GetDeclared() && !s.GetReady() && !s.GetAwaitsUpgrade()
}

// awaitIndexes waits until the declared indexes of a kind are ready, while builds advance.
func (c *Client) awaitIndexes(partition uint64, kind string) {
	c.patience = c.env.cfg.Deadline
	question := &messages.Question{Question: &messages.Question_Indexes{Indexes: &messages.ListIndexes{Kind: kind}}}
	for before := (*messages.IndexList)(nil); ; c.Sleep(progressTime) {
		list := &messages.IndexList{}
		err := c.Ask(partition, question, list)
		if deploy.Explained(err) || (err == nil && !slices.ContainsFunc(list.GetIndexes(), isBuilding)) {
			return
		}
		if err != nil || proto.Equal(list, before) {
			c.env.journal.Violate("the build of an index ends", "partition %d, %s: %v, error %v", partition, kind, list, err)
			return
		}
		before = list
	}
}
