package rows

import (
	"bytes"
	"testing"

	"pgregory.net/rapid"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/messages"
)

// An arena builds the same bytes as the plain functions, and later ones never overwrite them.
func TestArenaBuildsThePlainRows(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var arena Arena
		var got, want [][]byte
		for range rapid.IntRange(1, 40).Draw(t, "rows") {
			space := rapid.Uint64().Draw(t, "space")
			id := actors.ActorID{Kind: rapid.String().Draw(t, "kind"), Key: rapid.String().Draw(t, "key")}
			row := &messages.ActorRow{
				State:           bytes.Repeat([]byte{rapid.Byte().Draw(t, "byte")}, rapid.IntRange(0, blockBytes/4).Draw(t, "size")),
				BehaviorVersion: rapid.Uint64().Draw(t, "behavior"), Version: rapid.Uint64().Draw(t, "version"),
			}
			got = append(got, arena.ActorKey(space, id), arena.Key(space, []byte(id.Key)),
				arena.ActorRow(row.GetState(), row.GetBehaviorVersion(), row.GetVersion()))
			want = append(want, ActorKey(space, id), Key(space, []byte(id.Key)), PutMessage(nil, row).Value)
		}
		for i := range got {
			_ = append(got[i], 0xff) // must not reach the next one
		}
		for i := range got {
			if !bytes.Equal(got[i], want[i]) {
				t.Fatalf("part %d is %x, want %x", i, got[i], want[i])
			}
		}
	})
}

func TestArenaKnowsAllFieldsOfActorRows(t *testing.T) {
	if n := (&messages.ActorRow{}).ProtoReflect().Descriptor().Fields().Len(); n != 3 {
		t.Fatalf("ActorRow has %d fields, but Arena.ActorRow encodes 3", n)
	}
}
