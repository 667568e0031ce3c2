package api_test

import (
	"context"
	"flag"
	"fmt"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/examples/register/registerpb"
	"github.com/ringmaster/ringmaster/internal/sched"
	"github.com/ringmaster/ringmaster/messages"
)

var nginx = flag.String("nginx", "", "the program nginx; 'make nginx' sets it")

// nginxConfig has the settings of docs/guides/clients.md. Its arguments are a directory and a node's address.
const nginxConfig = `
daemon off; master_process off; pid nginx.pid;
events {}
http {
    access_log off;
    client_body_temp_path tmp; proxy_temp_path tmp; fastcgi_temp_path tmp; uwsgi_temp_path tmp; scgi_temp_path tmp;
    upstream ringmaster {
        server %[2]s;
        keepalive 64;
    }
    server {
        listen unix:%[1]s/grpc http2;
        client_max_body_size 0;
        keepalive_requests 1000000000;
        location / { grpc_pass grpc://ringmaster; grpc_read_timeout 1h; }
    }
    server {
        listen unix:%[1]s/http;
        location /rm/ {
            rewrite ^ $request_uri;
            rewrite ^/rm(/[^?]*) $1 break;
            proxy_pass http://%[2]s$uri$is_args$args;
            proxy_http_version 1.1;
            proxy_set_header Host $http_host;
            proxy_set_header X-Forwarded-Prefix /rm;
        }
    }
}`

// startNginx returns the directory with the sockets of a proxy for a node. The proxy must log no error.
func startNginx(t *testing.T, node string) string {
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, "nginx.conf"), fmt.Appendf(nil, nginxConfig, dir, node), 0o600); err != nil {
		t.Fatal(err)
	}
	var output strings.Builder
	proxy := exec.Command(*nginx, "-p", dir, "-c", "nginx.conf", "-e", "stderr", "-g", "error_log stderr error;")
	proxy.Stdout, proxy.Stderr = &output, &output
	if err := proxy.Start(); err != nil {
		t.Fatal(err)
	}
	running, ended := context.WithCancel(context.Background())
	go func() {
		proxy.Wait()
		ended()
	}()
	t.Cleanup(func() {
		proxy.Process.Kill()
		<-running.Done()
		if output.Len() > 0 {
			t.Errorf("nginx reports:\n%.4000s", &output)
		}
	})
	for {
		if conn, err := net.Dial("unix", filepath.Join(dir, "http")); err == nil {
			conn.Close()
			return dir
		}
		if sched.Sleep(running, 10*time.Millisecond) != nil {
			t.Fatal("nginx has ended")
		}
	}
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
