package sim

import (
	"context"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/client/directory"
	"github.com/ringmaster/ringmaster/messages"
)

// ListActors returns one page of the actors of a kind; see [actors.List] and [actors.Find].
func (c *Client) ListActors(_ context.Context, q actors.ListQuery) (*actors.ListPage, error) {
	if err := c.env.cfg.knows(q.Kind); err != nil {
		return nil, err
	}
	// The real client's code gathers the page. It gets each reply before it asks again, so it needs no goroutine.
	var failure *messages.Reply
	reader := &directory.Reader{
		Partitions: func() uint32 { return uint32(c.env.cfg.Partitions) },
		Submit: func(_ context.Context, call *messages.Call, done func(*messages.Reply)) {
			reply := failure // the list has failed, so further questions would only take time
			if reply == nil {
				reply = c.ask(&messages.Call{Question: call.GetQuestion(), Partition: call.GetPartition()})
			}
			if reply.GetCode() != actors.CodeOK {
				failure = reply
			}
			done(reply)
		},
	}
	// The reader measures real time, on which a run must not depend. Each question has the client's patience instead.
	const never = 1000 * time.Hour
	list, err := reader.Page(context.Background(), q, directory.Freshness{}, never) //nolint:contextcheck // see above
	if err != nil {
		return nil, err
	}
	list.MaxAge = 0
	return &list.ListPage, nil
}

// CountActors counts the actors of a kind whose keys start with prefix.
func (c *Client) CountActors(ctx context.Context, kind, prefix string) (uint64, error) {
	page, err := c.ListActors(ctx, actors.ListQuery{Kind: kind, Prefix: prefix, CountOnly: true})
	if err != nil {
		return 0, err
	}
	return page.Total, nil
}
