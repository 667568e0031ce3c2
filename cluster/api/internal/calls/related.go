package calls

import (
	"context"
	"strings"
	"time"

	"github.com/ringmaster/ringmaster/cluster/access"
	"github.com/ringmaster/ringmaster/cluster/client/directory"
	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// withRelated returns a reader whose actors come with their topics, watches, watchers and members.
func withRelated(plain *directory.Reader) *directory.Reader {
	reader := directory.Reader{Partitions: plain.Partitions}
	reader.Ask = func(ctx context.Context, c *messages.Call) *messages.Reply {
		if read := c.GetQuestion().GetRead(); read != nil {
			read.Related = true
		}
		return plain.Ask(ctx, c)
	}
	return &reader
}

// addRelated adds the entries that a client may see. The name of a topic can have the key of an actor of any kind.
func addRelated(v *apitypes.ActorView, related []*messages.Related, caller *access.Identity) {
	sees := func(kind string) bool { return caller.Allows(0, kind, "") }
	for _, r := range related {
		relation := apitypes.RelationView{Name: r.GetName(), Method: r.GetMethod()}
		kind, _, _ := strings.Cut(r.GetName(), "/")
		switch bucket := r.GetBucket(); {
		case bucket == protocol.TopicsBucket && sees(protocol.TopicKind):
			v.Topics = append(v.Topics, relation)
		case bucket == protocol.WatchedBucket && sees(kind):
			v.Watches = append(v.Watches, relation)
		case bucket == protocol.WatchersBucket && sees(kind):
			v.Watchers = append(v.Watchers, relation)
		case bucket == protocol.MembersBucket && sees(v.Kind):
			since := time.Unix(0, r.GetSince()).UTC()
			v.Members = append(v.Members, apitypes.ActorMemberView{ID: r.GetName(), Caller: r.GetCaller(), Since: since})
		}
	}
}
