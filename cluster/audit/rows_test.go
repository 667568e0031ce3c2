package audit

import (
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/messages"
)

func TestSessionsOfTwoReleasesAreEqual(t *testing.T) {
	session := func(method string) *row {
		value, err := proto.Marshal(&messages.SessionRow{Answers: []*messages.Answer{{Index: 3, Method: method}}})
		if err != nil {
			t.Fatal(err)
		}
		return &row{key: []byte("d0123456789abcdef"), value: value}
	}
	if !sameValue(session("Add"), session("")) || sameValue(session("Add"), session("Set")) {
		t.Error("want only a missing method to be ignored")
	}
}
