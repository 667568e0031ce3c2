package calls

import (
	"testing"

	"github.com/ringmaster/ringmaster/cluster/access"
	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

func TestRelationsHideOtherKinds(t *testing.T) {
	related := []*messages.Related{
		{Bucket: protocol.TopicsBucket, Name: "posts/ann"},
		{Bucket: protocol.WatchedBucket, Name: "room/a"},
		{Bucket: protocol.WatchedBucket, Name: "user/room/b"},
		{Bucket: protocol.WatchersBucket, Name: "user/ann"},
		{Bucket: protocol.MembersBucket, Name: "client", Caller: "ann"},
	}
	for want, caller := range map[[4]int]*access.Identity{
		{1, 2, 1, 1}: access.Everyone(),
		{0, 1, 0, 1}: {Kinds: []string{"room"}},
		{0, 0, 0, 0}: {Kinds: []string{"room"}, Roles: []string{access.RoleUser}},
	} {
		v := &apitypes.ActorView{Kind: "room"}
		addRelated(v, related, caller)
		if got := [4]int{len(v.Topics), len(v.Watches), len(v.Watchers), len(v.Members)}; got != want {
			t.Errorf("%+v sees %v topics, watches, watchers and members, want %v", caller, got, want)
		}
	}
}
