package gossip

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
)

// A record is read as it was written, and fits into memberlist's metadata even if all
// texts have their maximum length.
func TestMetaRoundTrip(t *testing.T) {
	long := strings.Repeat("x", identityMax)
	for _, r := range []record{
		{
			Member: Member{
				NodeID: "id", Name: "n1", Boot: 7, ClusterID: "c", Zone: "z",
				Version: "v1", Weight: 3, Level: 1, Expect: 3, PeerAddress: "h:1",
			}, leaving: true,
		},
		{
			Member: Member{
				NodeID: long, Name: long, Boot: 1 << 40, ClusterID: strings.Repeat("c", 32),
				Zone: "z", Level: 9, PeerAddress: "192.168.100.200:65535",
			},
		},
	} {
		b, err := encodeMeta(r)
		if err != nil {
			t.Fatal(err)
		}
		got, err := decodeMeta(b)
		if err != nil {
			t.Fatal(err)
		}
		if diff := cmp.Diff(r, got, cmp.AllowUnexported(record{}), cmpopts.IgnoreFields(Member{}, "Started")); diff != "" {
			t.Errorf("(-written +read):\n%s", diff)
		}
	}
}
