package api_test

import (
	"testing"

	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/messages"
)

// The answer would name actors of kinds that the client may not see.
func TestLinksCannotAskForRelations(t *testing.T) {
	n := start(t)
	read := &messages.Question_Read{Read: &messages.ReadActor{Kind: "counter", Key: "a", Related: true}}
	n.link().ask(&messages.Call{Partition: ring.Partition("counter", "a", 8), Question: &messages.Question{Question: read}})
	if asked := n.lastAsked().GetQuestion().GetRead(); asked.GetKey() != "a" || asked.GetRelated() {
		t.Errorf("the engine got %v, want a read without relations", asked)
	}
}
