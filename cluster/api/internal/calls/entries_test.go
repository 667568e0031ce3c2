package calls

import (
	"encoding/base64"
	"strings"
	"testing"

	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/ringmaster/ringmaster/internal/schema"
	"github.com/ringmaster/ringmaster/messages"
)

func TestEntriesThatCannotBeDecodedKeepTheirBytes(t *testing.T) {
	texts := schema.Bucket{Own: (&wrapperspb.StringValue{}).ProtoReflect().Type()}
	for _, c := range []struct {
		types              schema.Bucket
		stored, json, note string
	}{
		{texts, "\x0a\x01a", `"a"`, ""},
		{texts, "", `""`, ""},
		{texts, "\x0a\x01a\x10\x01", `"a"`, "has fields that"},
		{texts, "\xff", "", "is not a google.protobuf.StringValue"},
		{schema.Bucket{}, "\x0a\x01a", "", "the value's type"},
	} {
		v := entryView(c.types, &messages.BucketWrite{Value: []byte(c.stored)})
		payload := ""
		if c.note != "" {
			payload = base64.StdEncoding.EncodeToString([]byte(c.stored))
		}
		if string(v.Value) != c.json || v.Payload != payload || !strings.Contains(v.Note, c.note) || v.Bytes != len(c.stored) {
			t.Errorf("%q: got %+v", c.stored, v)
		}
	}
}
