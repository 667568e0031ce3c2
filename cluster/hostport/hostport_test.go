package hostport

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

func TestList(t *testing.T) {
	for _, test := range []struct {
		texts  []string
		secure bool
		want   []string
		fails  string
	}{
		{texts: []string{"n1:7420"}, want: []string{"n1:7420"}},
		{texts: []string{" n1:7420", "n2:7420 "}, want: []string{"n1:7420", "n2:7420"}},
		{texts: []string{"n1:7420, n2:7420\tn3:7420;n4:7420,"}, want: []string{"n1:7420", "n2:7420", "n3:7420", "n4:7420"}},
		{texts: []string{`"n1:7420","n2:7420"`, `'n3:7420'`}, want: []string{"n1:7420", "n2:7420", "n3:7420"}},
		{texts: []string{"http://n1:7420", "HTTP://n2:7420/"}, want: []string{"n1:7420", "n2:7420"}},
		{texts: []string{"https://n1:7420"}, secure: true, want: []string{"n1:7420"}},
		{texts: []string{"https://n1:7420"}, fails: "certificates"},
		{texts: []string{":7420"}, want: []string{"localhost:7420"}},
		{texts: []string{"[::1]:7420"}, want: []string{"[::1]:7420"}},
		{texts: []string{"localhost:http"}, want: []string{"localhost:http"}},
		{texts: []string{"", " "}},
		{texts: []string{"n1"}, fails: "write n1:PORT"},
		{texts: []string{"n1:"}, fails: "1 to 65535"},
		{texts: []string{"n1:0"}, fails: "1 to 65535"},
		{texts: []string{"n1:99999"}, fails: "1 to 65535"},
		{texts: []string{"n1:-1"}, fails: "1 to 65535"},
		{texts: []string{"n1:7420", "n2:7420:7421"}, fails: "n2:7420:7421"},
		{texts: []string{"::1"}, fails: "[::1]:PORT"},
		{texts: []string{"http://n1:7420/v1/status"}, fails: "path"},
		{texts: []string{"grpc://n1:7420"}, fails: "leave it out"},
		{texts: []string{"me@n1:7420"}, fails: "host name"},
	} {
		got, err := List(test.texts, test.secure)
		if diff := cmp.Diff(test.want, got); diff != "" {
			t.Errorf("%q (-want +got):\n%s", test.texts, diff)
		}
		if (err == nil) != (test.fails == "") || (err != nil && !strings.Contains(err.Error(), test.fails)) {
			t.Errorf("%q: error %v, want one with %q", test.texts, err, test.fails)
		}
	}
}
