package httpio

import (
	"bytes"
	"cmp"
	"compress/gzip"
	"context"
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"net/url"
	"strconv"
	"strings"

	"connectrpc.com/connect"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/messages"
)

// Connect refuses some requests itself, such as those that are too large or do not decode. Its errors lack Actor-Code, so a client
// must assume that the command ran, and retry policies repeat RESOURCE_EXHAUSTED. No interceptor sees these errors. So a handler's
// response is held until [RPCInterceptor] has seen the request, and an error before that is written again.

var rpcErrors = connect.NewErrorWriter()

type heldKey struct{}

// heldResponse keeps what connect writes before it calls the method.
type heldResponse struct {
	http.ResponseWriter
	reached bool
	status  int
	body    []byte
}

// codingRefusals returns a handler of connect whose own errors have a code of Ringmaster.
func codingRefusals(h http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		held := &heldResponse{ResponseWriter: w}
		h.ServeHTTP(held, r.WithContext(context.WithValue(r.Context(), heldKey{}, held)))
		if !held.reached {
			held.refuse(r)
		}
	})
}

// Unwrap is for http.ResponseController.
func (w *heldResponse) Unwrap() http.ResponseWriter { return w.ResponseWriter }

// WriteHeader implements http.ResponseWriter.
func (w *heldResponse) WriteHeader(status int) {
	if w.reached {
		w.ResponseWriter.WriteHeader(status)
	}
	w.status = status
}

// Write implements http.ResponseWriter.
func (w *heldResponse) Write(p []byte) (int, error) {
	if w.reached {
		return w.ResponseWriter.Write(p)
	}
	w.body = append(w.body, p...)
	return len(p), nil
}

// Flush implements http.Flusher.
func (w *heldResponse) Flush() { _ = w.FlushError() }

// FlushError is for http.ResponseController.
func (w *heldResponse) FlushError() error {
	if !w.reached {
		return nil
	}
	return http.NewResponseController(w.ResponseWriter).Flush()
}

// refuse sends the held error with a code.
func (w *heldResponse) refuse(r *http.Request) {
	h := w.Header()
	e := w.heldError()
	if e == nil {
		if w.status >= http.StatusBadRequest && h.Get(apitypes.HeaderCode) == "" { // not in a protocol of RPCs, as status 415
			h.Set(apitypes.HeaderCode, actors.CodeName(actors.CodeInvalid))
		}
		w.ResponseWriter.WriteHeader(cmp.Or(w.status, http.StatusOK))
		if len(w.body) > 0 { // even an empty write would separate gRPC's trailers from the headers
			_, _ = w.ResponseWriter.Write(w.body) // fails only if the client is gone
		}
		return
	}
	for name := range h {
		if strings.HasPrefix(name, http.TrailerPrefix) || strings.HasSuffix(name, "Content-Encoding") {
			delete(h, name)
		}
	}
	h.Del("Grpc-Status")
	h.Del("Grpc-Message")
	h.Del("Grpc-Status-Details-Bin")
	_ = rpcErrors.Write(w.ResponseWriter, r, refusal(e)) // fails only if the client is gone
}

// heldError decodes the held response. It returns nil unless that is an error without a code of Ringmaster.
func (w *heldResponse) heldError() *connect.Error {
	h := w.Header()
	field := func(name string) string { return cmp.Or(h.Get(name), strings.Join(h[http.TrailerPrefix+name], "")) }
	var wire struct {
		Code    connect.Code `json:"code"`
		Message string       `json:"message"`
	}
	end := struct {
		Error    any         `json:"error"`
		Metadata http.Header `json:"metadata"`
	}{Error: &wire}
	switch status := field("Grpc-Status"); {
	case status != "":
		code, _ := strconv.ParseUint(status, 10, 32)
		wire.Code = connect.Code(code)
		wire.Message, _ = url.PathUnescape(field("Grpc-Message"))
	case strings.HasPrefix(h.Get("Content-Type"), "application/connect+") && len(w.body) > prefixBytes:
		_ = json.Unmarshal(messageOf(w.body), &end) // the code stays 0
	default:
		_ = json.Unmarshal(w.body, &wire) // likewise
	}
	if wire.Code == 0 || field(apitypes.HeaderCode) != "" || end.Metadata.Get(apitypes.HeaderCode) != "" {
		return nil
	}
	return connect.NewError(wire.Code, errors.New(wire.Message))
}

// messageOf returns the message in an envelope that connect has written.
func messageOf(envelope []byte) []byte {
	message := envelope[prefixBytes:]
	if compressed, err := gzip.NewReader(bytes.NewReader(message)); err == nil {
		message, _ = io.ReadAll(compressed)
	}
	return message
}

// refusal adds a code to connect's error for a message that it did not pass on.
func refusal(e *connect.Error) *connect.Error {
	switch e.Code() {
	case connect.CodeResourceExhausted:
		return RPCError(InvalidReply(e.Message() + "; keep messages small, or split them. The limit for calls is --request-size-max"))
	case connect.CodeDeadlineExceeded, connect.CodeCanceled:
		return rpcErrorWith(e.Code(), &messages.Reply{Code: actors.CodeUnavailable, Message: e.Message() + "; the call did not run"})
	case connect.CodeUnimplemented: // gRPC prescribes it for an unknown compression
		return rpcErrorWith(e.Code(), InvalidReply(e.Message()))
	}
	return RPCError(InvalidReply(e.Message()))
}

// RPCInterceptor must be an option of every handler that is passed to [RPC].
type RPCInterceptor struct{}

func reach(ctx context.Context) {
	if held, ok := ctx.Value(heldKey{}).(*heldResponse); ok {
		held.reached = true
	}
}

// WrapUnary implements connect.Interceptor.
func (RPCInterceptor) WrapUnary(next connect.UnaryFunc) connect.UnaryFunc {
	return func(ctx context.Context, request connect.AnyRequest) (connect.AnyResponse, error) {
		reach(ctx)
		return next(ctx, request)
	}
}

// WrapStreamingClient implements connect.Interceptor.
func (RPCInterceptor) WrapStreamingClient(next connect.StreamingClientFunc) connect.StreamingClientFunc {
	return next
}

// WrapStreamingHandler implements connect.Interceptor. A stream receives its messages within next.
func (RPCInterceptor) WrapStreamingHandler(next connect.StreamingHandlerFunc) connect.StreamingHandlerFunc {
	return func(ctx context.Context, conn connect.StreamingHandlerConn) error {
		reach(ctx)
		if ctx.Value(unflushableKey{}) != nil {
			e := connect.NewError(connect.CodeInternal, errCannotFlush)
			e.Meta().Set(apitypes.HeaderCode, apitypes.CodeInternal)
			return e
		}
		err := next(ctx, conn)
		if e, ok := errors.AsType[*connect.Error](err); ok && e.Meta().Get(apitypes.HeaderCode) == "" {
			switch e.Code() {
			case connect.CodeResourceExhausted, connect.CodeInvalidArgument, connect.CodeUnimplemented:
				return refusal(e)
			}
		}
		return err
	}
}
