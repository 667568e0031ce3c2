package api_test

import (
	"context"
	"flag"
	"net"
	"net/http"
	"strings"
	"sync"
	"testing"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/examples/register/registerpb"
	"github.com/ringmaster/ringmaster/internal/dev/testnginx"
	"github.com/ringmaster/ringmaster/messages"
)

var nginx = flag.String("nginx", "", "the program nginx; 'make nginx' sets it")

// startNginx returns the directory with the sockets of a proxy for a node. The proxy must log no error.
func startNginx(t *testing.T, node string) string {
	dir := t.TempDir()
	stop := testnginx.Start(t, *nginx, testnginx.Addrs{
		HTTP: "unix:" + dir + "/http", GRPC: "unix:" + dir + "/grpc", Pages: node, Nodes: []string{node, node, node},
	})
	t.Cleanup(func() {
		if log := stop(); log != "" {
			t.Errorf("nginx reports:\n%.4000s", log)
		}
	})
	return dir
}

func TestBehindNginx(t *testing.T) {
	if *nginx == "" {
		t.Skip("needs nginx; run 'make nginx'")
	}
	g := startGuarded(t, withShop)
	dir := startNginx(t, g.addr)
	c, err := grpc.NewClient("unix://"+dir+"/grpc", grpc.WithTransportCredentials(insecure.NewCredentials()))
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()

	t.Run("refusals among other calls", func(t *testing.T) {
		var callers sync.WaitGroup
		for _, size := range []int{1, 100, 30_000, 500_000} {
			for range 4 {
				callers.Go(func() { callAmongRefusals(t, c, size) })
			}
		}
		callers.Wait()
	})
	t.Run("retry policy", func(t *testing.T) { checkRetries(t, g, dialRetrying(t, "unix://"+dir+"/grpc")) })
	t.Run("live queries", func(t *testing.T) {
		ctx, cancel := context.WithCancel(withToken(t.Context(), "admin"))
		defer cancel()
		stream, err := c.NewStream(ctx, &grpc.StreamDesc{ServerStreams: true}, liveRPCPath)
		if err == nil {
			err = stream.SendMsg(&messages.LiveRequest{Kind: "counter", Key: "a/b", Method: "Get"})
		}
		var value messages.LiveResponse
		if err != nil || stream.RecvMsg(&value) != nil {
			t.Fatalf("the stream has no first value: %v", err)
		}
		transport := &http.Transport{
			DialContext: func(context.Context, string, string) (net.Conn, error) { return net.Dial("unix", dir+"/http") },
		}
		events := live(t, &http.Client{Transport: transport}, "http://localhost/rm/v1/actors/counter/a%2Fb/Get/live",
			"Authorization", "Bearer admin")
		events.expect("", `{"value":"0"}`)
		g.do(http.MethodPost, "/v1/actors/counter/a%2Fb/Add", `{"delta":7}`, "Authorization", "Bearer admin")
		events.expect("", `{"value":"7"}`)
		if err := stream.RecvMsg(&value); err != nil || string(value.GetPayload()) != "\x08\x07" {
			t.Errorf("got %v, %v", &value, err)
		}
	})
}

// callAmongRefusals alternates calls that succeed with calls that the node refuses before it reads them.
func callAmongRefusals(t *testing.T, c *grpc.ClientConn, size int) {
	payload, _ := proto.Marshal(&registerpb.WriteRequest{Value: strings.Repeat("x", size)})
	write := &messages.InvokeRequest{Kind: "register", Key: "a", Method: "Write", Payload: payload}
	for range 20 {
		for _, test := range []struct {
			token, path string
			want        codes.Code
		}{
			{"nobody", invokeRPCPath, codes.Unauthenticated},
			{"caller", invokeRPCPath, codes.OK},
			{"viewer", invokeRPCPath, codes.PermissionDenied},
			{"caller", invokeRPCPath, codes.OK},
			{"caller", invokeRPCPath + "s", codes.Unimplemented},
			{"caller", invokeRPCPath, codes.OK},
		} {
			var trailer metadata.MD
			err := c.Invoke(withToken(t.Context(), test.token), test.path, write, &messages.InvokeResponse{}, grpc.Trailer(&trailer))
			if s := status.Convert(err); s.Code() != test.want || (err != nil && (s.Message() == "" || len(trailer["actor-code"]) != 1)) {
				t.Errorf("%d bytes to %s as %s: got %v with %v, want %v", size, test.path, test.token, err, trailer, test.want)
				return
			}
		}
	}
}
