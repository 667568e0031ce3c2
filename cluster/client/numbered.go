package client

import (
	"github.com/ringmaster/ringmaster/messages"
)

// Cluster returns the ID of the cluster that the client first connected to, and its number of
// partitions. A program that stores request IDs needs both: the IDs count per partition, and mean
// nothing to another cluster. The results are zero until a node has sent them.
func (c *Client) Cluster() (id string, partitions uint32) {
	c.pollRoute()
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.id, c.partitions.Load()
}

// GoFirst is [Client.Go] for a command whose Request the caller has chosen and never sent. Go must
// assume an earlier attempt, so it reports a failed handler or an unreachable master as
// CODE_OUTCOME_UNKNOWN. GoFirst reports that the command did not take effect.
func (c *Client) GoFirst(call *messages.Call, done func(*messages.Reply)) {
	if op := c.prepare(call, done); op != nil {
		op.unsure.Store(false)
		c.dispatch(op)
	}
}
