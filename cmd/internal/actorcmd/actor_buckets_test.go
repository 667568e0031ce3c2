package actorcmd

import (
	"strings"
	"testing"

	"github.com/ringmaster/ringmaster/cmd/internal/term"
	"github.com/ringmaster/ringmaster/internal/apitypes"
)

func TestRelationsAreNamedOrCounted(t *testing.T) {
	actor := &apitypes.ActorView{
		Buckets: []apitypes.BucketView{
			{Bucket: "~topics", Entries: 2}, {Bucket: "~watched", Entries: 1000, More: true}, {Bucket: "~watchers", Entries: 1},
		},
		Watches:  []apitypes.RelationView{{Name: "job/a", Method: "Noticed"}},
		Watchers: []apitypes.RelationView{{Name: "pool/main", Method: "Changed"}},
	}
	p := new(term.Terminal).Page()
	bucketsText(p, actor.Buckets)
	relationsText(p, actor)
	const want = "topics shown: 0 of 2 WATCHES METHOD job/a Noticed watches shown: 1 of more than 1000 WATCHED BY METHOD pool/main Changed"
	if got := strings.Join(strings.Fields(p.String()), " "); got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestSendsOnDiskAreCounted(t *testing.T) {
	p := new(term.Terminal).Page()
	actorText(p, &apitypes.ActorView{SendsTotal: 1999})
	if got := p.String(); !strings.Contains(got, "1999 pending sends wait on disk") {
		t.Errorf("got %q", got)
	}
}
