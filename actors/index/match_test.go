package index_test

import (
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors/index"
	"github.com/ringmaster/ringmaster/messages"
)

func TestFilterMatchesOneMessage(t *testing.T) {
	reply := &messages.Reply{Code: messages.Code_CODE_OK, Message: "paid" + strings.Repeat(".", 1000), Index: 7}
	encoded, err := proto.Marshal(reply)
	if err != nil {
		t.Fatal(err)
	}
	for filter, want := range map[string]bool{
		"code = CODE_OK": true, "code != CODE_OK": false, "code!=CODE_FAILED": true,
		"index > 6 and index < 8": true, "index >= 7 and index <= 6": false, "index < 7": false, "index > 7": false,
		"message starts with paid": true, "message = paid": false, "message starts with ''": true,
		"code in (CODE_FAILED, CODE_OK)": true, "index in (6, 8)": false, "index in ()": false,
		"replayed = false and masterNode = ''": true,
		// A field of an absent message has no value.
		"rejection.code != x": false, "rejection.code = ''": false,
	} {
		f, err := index.NewFilter(reply.ProtoReflect().Descriptor(), filter)
		if err != nil {
			t.Errorf("%s: %v", filter, err)
		} else if got := f.Matches(encoded); got != want {
			t.Errorf("%s: got %t", filter, got)
		}
	}
	for filter, want := range map[string]string{
		"": "ends too early", "cod = 1": "are (id, code,", "code = PAID": "CODE_OK", "missing = x": "is a list",
		"rejection = x": "name one of its fields", "index !== 1": "=, !=, <", "index starts with 1": "not a string",
		"missing.name = x":                           "let the query return a single field",
		strings.Repeat("id = 0 and ", 32) + "id = 0": "33 conditions; the limit is 32",
	} {
		if _, err := index.NewFilter(reply.ProtoReflect().Descriptor(), filter); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", filter, err, want)
		}
	}
}
