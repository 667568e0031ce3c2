package api

import (
	"context"
	"log/slog"
	"net"
	"net/http"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"connectrpc.com/connect"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/ringmaster/ringmaster/cluster/api/internal/h2"
	"github.com/ringmaster/ringmaster/cluster/api/internal/httpio"
	"github.com/ringmaster/ringmaster/internal/machine"
)

const echoMethod = "/bench.Service/Echo"

// BenchmarkGRPCServers compares the API's way of serving unary gRPC with those of net/http and grpc-go.
// 256 callers of grpc-go share eight connections, and get their 64 bytes back. The CPU time includes
// theirs, which is the same for all servers.
func BenchmarkGRPCServers(b *testing.B) {
	for _, server := range []struct {
		name  string
		serve func(net.Listener) (stop func())
	}{{"net-http", echoWithNetHTTP}, {"grpc-go", echoWithGRPC}, {"h2", echoWithH2}} {
		b.Run(server.name, func(b *testing.B) {
			l, err := net.Listen("tcp", "127.0.0.1:0")
			if err != nil {
				b.Fatal(err)
			}
			defer server.serve(l)()
			callEcho(b, l.Addr().String())
		})
	}
}

func callEcho(b *testing.B, addr string) {
	var callers sync.WaitGroup
	var started atomic.Int64
	request := wrapperspb.Bytes(make([]byte, 64))
	before := machine.CPUTime()
	for range 8 {
		conn, err := grpc.NewClient(addr, grpc.WithTransportCredentials(insecure.NewCredentials()))
		if err != nil {
			b.Fatal(err)
		}
		defer conn.Close()
		for range 32 {
			callers.Go(func() {
				for started.Add(1) <= int64(b.N) {
					if err := conn.Invoke(b.Context(), echoMethod, request, new(wrapperspb.BytesValue)); err != nil {
						b.Error(err)
						return
					}
				}
			})
		}
	}
	callers.Wait()
	b.ReportMetric(float64((machine.CPUTime()-before).Microseconds())/float64(b.N), "cpu-µs/op")
}

func echoWithConnect() http.Handler {
	return connect.NewUnaryHandlerSimple(echoMethod,
		func(_ context.Context, v *wrapperspb.BytesValue) (*wrapperspb.BytesValue, error) { return v, nil },
		connect.WithCompressMinBytes(1<<20))
}

func echoWithNetHTTP(l net.Listener) (stop func()) {
	s := &http.Server{Handler: echoWithConnect(), Protocols: new(http.Protocols), ReadHeaderTimeout: time.Minute}
	s.Protocols.SetUnencryptedHTTP2(true)
	go s.Serve(l)
	return func() { s.Close() }
}

func echoWithH2(l net.Listener) (stop func()) {
	echo := func(_ context.Context, request []byte, _, _ http.Header) ([]byte, error) {
		var v wrapperspb.BytesValue
		if err := proto.Unmarshal(request, &v); err != nil {
			return nil, err
		}
		return proto.Marshal(&v)
	}
	s := &http.Server{
		Handler: httpio.UnaryHandler(echo, echoWithConnect(), httpio.UnaryOptions{MaxBytes: 1 << 20}), ReadHeaderTimeout: time.Minute,
	}
	conns := h2.Install(s, h2.Config{
		Logger: slog.New(slog.DiscardHandler), HeaderBytes: 64 << 10,
		PrefaceTimeout: time.Minute, IdleTimeout: time.Minute, WriteTimeout: time.Minute, GoAwayTimeout: time.Minute,
	})
	go s.Serve(l)
	return func() {
		s.Close()
		conns.Close()
	}
}

func echoWithGRPC(l net.Listener) (stop func()) {
	echo := func(_ any, _ context.Context, decode func(any) error, _ grpc.UnaryServerInterceptor) (any, error) {
		v := new(wrapperspb.BytesValue)
		return v, decode(v)
	}
	s := grpc.NewServer(grpc.NumStreamWorkers(256))
	s.RegisterService(&grpc.ServiceDesc{ServiceName: "bench.Service", Methods: []grpc.MethodDesc{{MethodName: "Echo", Handler: echo}}}, nil)
	go s.Serve(l)
	return s.Stop
}
