package operator

import (
	"net/http"
	"net/http/httptest"
	"sync/atomic"
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/messages"
)

// The abort of a restore begins with this read.
func TestFirstReadOutlastsABalancerWithoutANode(t *testing.T) {
	var requests atomic.Int32
	balancer := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		switch requests.Add(1) {
		case 1:
			panic(http.ErrAbortHandler)
		case 2:
			w.WriteHeader(http.StatusServiceUnavailable)
		default:
			body, _ := proto.Marshal(&messages.CopyReports{Table: &messages.Table{Epoch: 7}})
			w.Write(body)
		}
	}))
	defer balancer.Close()
	o := New(Operator{Addrs: []string{balancer.Listener.Addr().String()}})
	defer o.Close()
	if table, err := o.table(t.Context()); table.GetEpoch() != 7 {
		t.Errorf("got %v, %v", table, err)
	}
}
