package client

import (
	"context"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/messages"
)

// readTogether runs a read of one moment, and fills in its replies. It takes the trace and the caller from call.
func (c *Client) readTogether(ctx context.Context, call *messages.Call, t *actors.Together) error {
	reply, err := c.run(ctx, &messages.Call{
		Question: &messages.Question{Question: &messages.Question_Together{Together: &messages.ReadTogether{Queries: t.Queries}}},
		Query:    true, Trace: call.GetTrace(), Caller: call.GetCaller(), Claims: call.GetClaims(),
	})
	if err != nil {
		return err
	}
	all := &messages.TogetherReplies{}
	if err := proto.Unmarshal(reply.GetPayload(), all); err != nil {
		return &actors.Error{Code: actors.CodeFailed, Message: "the replies of ReadTogether do not decode: " + err.Error(), Err: err}
	}
	for _, r := range all.GetReplies() {
		c.sawIndex(r.GetPartition(), r.GetIndex(), 0)
	}
	t.Replies = all.GetReplies()
	return nil
}
