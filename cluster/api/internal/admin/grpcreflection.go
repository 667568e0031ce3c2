package admin

import (
	"fmt"
	"net/http"
	"slices"
	"sync/atomic"

	"connectrpc.com/connect"
	"connectrpc.com/grpcreflect"

	"github.com/ringmaster/ringmaster/cluster/api/internal/httpio"
)

const (
	// reflectionStreamsMax limits the open streams of reflection. A tool keeps one open, or a few.
	reflectionStreamsMax = 128
	// reflectionRequestBytes limits one request, which holds the name of a file or a symbol.
	reflectionRequestBytes = 16 << 10
)

// ReflectionEndpoints returns both versions of gRPC's reflection service. Its clients send many requests in one stream.
func ReflectionEndpoints(services []string, options []connect.HandlerOption) httpio.Endpoints {
	options = append(slices.Clip(options), connect.WithReadMaxBytes(reflectionRequestBytes))
	endpoints := httpio.Endpoints{}
	refusals := connect.NewErrorWriter()
	var open atomic.Int64
	add := func(path string, h http.Handler) {
		e := httpio.RPC(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			defer open.Add(-1)
			if open.Add(1) <= reflectionStreamsMax {
				h.ServeHTTP(w, r)
				return
			}
			p := httpio.Overloaded(fmt.Sprintf("this node has %d streams of reflection, its limit; use another node", reflectionStreamsMax))
			_ = refusals.Write(w, r, httpio.RPCError(httpio.OverloadedReply(p))) // fails only if the client is gone
		}))
		e.Streams = true
		endpoints[path+"ServerReflectionInfo"] = e
	}
	reflector := grpcreflect.NewStaticReflector(services...)
	add(grpcreflect.NewHandlerV1(reflector, options...))
	add(grpcreflect.NewHandlerV1Alpha(reflector, options...))
	return endpoints
}
