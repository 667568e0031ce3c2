package replica

import (
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/examples/counter/counterpb"
	"github.com/ringmaster/ringmaster/messages"
)

// A repeated request is the same one in whichever way protobuf encodes it.
func TestRepetitionsInOtherEncodings(t *testing.T) {
	two, twice, three := []byte{8, 2}, []byte{8, 4, 8, 2}, []byte{8, 3} // of a field that comes twice the last one counts
	for _, test := range []struct {
		name          string
		first, second []byte
		want          messages.Code
	}{
		{"canonical first", two, twice, messages.Code_CODE_OK},
		{"canonical second", twice, two, messages.Code_CODE_OK},
		{"another request", twice, three, messages.Code_CODE_CONFLICT},
	} {
		t.Run(test.name, func(t *testing.T) {
			g := newGroup(t, 1, 1, Limits{})
			g.until("a master", func() bool { return g.master() != nil })
			c := &messages.Call{
				Kind: "counter", Key: "x", Method: "Add", IdempotencyKey: true,
				Request: &messages.RequestID{Client: []byte("0123456789abcdef")},
			}
			for i, payload := range [][]byte{test.first, test.second, test.second} {
				want := messages.Code_CODE_OK
				if i > 0 {
					want = test.want
				}
				c.Payload = payload
				if got := askMaster(g, c); got.GetCode() != want || (want == messages.Code_CODE_OK && got.GetReplayed() != (i > 0)) {
					t.Errorf("attempt %d: %v, want %v", i+1, got, want)
				}
				if i == 1 { // the third attempt is compared with what is on disk
					g.ticks(50)
					g.kill("A")
					g.start("A")
					g.until("a master after the restart", func() bool { return g.master() != nil })
				}
			}
			get := askMaster(g, &messages.Call{Kind: "counter", Key: "x", Method: "Get", Query: true})
			count := &counterpb.Count{}
			if err := proto.Unmarshal(get.GetPayload(), count); err != nil || count.GetValue() != 2 {
				t.Errorf("the counter is %d (%v), want 2", count.GetValue(), err)
			}
		})
	}
}
