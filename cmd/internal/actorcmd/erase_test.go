package actorcmd

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/ringmaster/ringmaster/cmd/internal/cli"
)

func TestEraseWarnsIfRejectionsStay(t *testing.T) {
	for _, stay := range []bool{false, true} {
		node := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			fmt.Fprintf(w, `{"partition":1,"existed":true,"rejections_stay":%v}`, stay)
		}))
		t.Cleanup(node.Close)
		var out strings.Builder
		c := eraseCommand(&cli.Env{Out: &out, Err: &out})
		c.SetArgs([]string{"account/a", "--yes", "--no-wait", "--addr", node.Listener.Addr().String()})
		if err := c.ExecuteContext(t.Context()); err != nil {
			t.Fatal(err)
		}
		if warned := strings.Contains(out.String(), "upgrade finalize', then erase it again"); warned != stay {
			t.Errorf("rejections stay: %v, but the output is %q", stay, &out)
		}
	}
}
