package links

import (
	"strings"
	"testing"

	"github.com/ringmaster/ringmaster/messages"
)

func TestLongTraceStateIsTruncated(t *testing.T) {
	member := func(key string, size int) string { return key + "=" + strings.Repeat("v", size-2) }
	four := strings.Join([]string{member("a", 120), member("b", 120), member("c", 120), member("d", 120)}, ",")
	for state, want := range map[string]string{
		member("x", 200) + ",y=1":              member("x", 200) + ",y=1",
		member("x", 200) + "," + four + ",y=1": four + ",y=1",
		four + "," + member("e", 120) + ",y=1": four,
		member("x", 600):                       "",
	} {
		got := checkTrace(&messages.TraceContext{TraceId: make([]byte, 16), SpanId: make([]byte, 8), State: state})
		if got == nil || got.GetState() != want {
			t.Errorf("state of %d bytes: got %v, want the state %q", len(state), got, want)
		}
	}
}
