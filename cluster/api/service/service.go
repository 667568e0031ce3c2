// Package service is part of the engine: it serves the methods of a behavior's protobuf service
// over gRPC, gRPC-Web, Connect and plain HTTP. It converts messages and finds the actor's key.
// Package api authorizes the calls and runs them.
package service

import (
	"context"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"strings"

	"connectrpc.com/connect"
	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
)

// compressMinBytes is the size below which compressing a reply costs more than it saves.
const compressMinBytes = 1024

// Request is a decoded call.
type Request struct {
	// Key is the actor's key, and is valid.
	Key string
	// Payload is the request message. Equal messages have equal payloads in all protocols, so a
	// retry matches its first attempt.
	Payload []byte
	// Header holds the request headers. ResponseHeader is sent with the reply or the error.
	Header, ResponseHeader http.Header
}

// Endpoint is one method of a service.
type Endpoint struct {
	actors.ServiceMethod
	Method    *actors.Method
	KeyHeader string
	// Call runs a call and returns the encoded reply.
	Call func(context.Context, *Request) ([]byte, error)
	// ReplyJSON converts a reply to JSON. Nil: Method.EncodeJSON does.
	ReplyJSON func([]byte) ([]byte, error)
	// Error converts an error of Call, or the *actors.Error of an invalid request.
	Error func(error) *connect.Error
	// JSONText checks the encoding of a JSON body and returns its text.
	JSONText func([]byte) ([]byte, error)
}

// Handler returns the handler for POST requests to the endpoint's path.
func (e *Endpoint) Handler(options ...connect.HandlerOption) http.Handler {
	h := connect.NewUnaryHandler(e.Path, e.serve, rawOptions(options, compressMinBytes))
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("X-Content-Type-Options", "nosniff")
		h.ServeHTTP(w, r)
	})
}

// rawOptions adds the codecs of raw messages, and compresses replies from a size on.
func rawOptions(options []connect.HandlerOption, compressFrom int) connect.HandlerOption {
	return connect.WithHandlerOptions(
		connect.WithHandlerOptions(options...), connect.WithCompressMinBytes(compressFrom),
		connect.WithCodec(codec{"proto"}), connect.WithCodec(codec{"json"}),
		connect.WithCodec(codec{"json; charset=utf-8"}))
}

// DefaultToJSON marks a body as JSON if it has the content type that curl, Python's urllib or
// fetch send by default.
func DefaultToJSON(h http.Header) {
	switch mediaType, _, _ := strings.Cut(h.Get("Content-Type"), ";"); strings.ToLower(strings.TrimSpace(mediaType)) {
	case "", "application/x-www-form-urlencoded", "text/plain", "application/json":
		h.Set("Content-Type", "application/json")
	}
}

func (e *Endpoint) serve(ctx context.Context, in *connect.Request[rawMessage]) (*connect.Response[rawMessage], error) {
	out := connect.NewResponse(&rawMessage{})
	var err error
	out.Msg.data, err = e.run(ctx, in.Msg, in.Header(), out.Header())
	if err != nil {
		return nil, err
	}
	return out, nil
}

// ServeBinary runs a call whose request and reply are in protobuf's binary form, for a caller that
// implements the protocol itself. It adds the reply's headers to responseHeader. An error is a
// *connect.Error with its own headers.
func (e *Endpoint) ServeBinary(ctx context.Context, request []byte, header, responseHeader http.Header) ([]byte, error) {
	return e.run(ctx, &rawMessage{data: request}, header, responseHeader)
}

func (e *Endpoint) run(ctx context.Context, in *rawMessage, header, responseHeader http.Header) ([]byte, error) {
	r, err := e.request(in, header, responseHeader)
	if err != nil {
		return nil, e.Error(err)
	}
	reply, err := e.Call(ctx, r)
	if err == nil && isJSON(header) {
		// The codec does not do this conversion, because its errors would look like the errors of a failed handler.
		reply, err = e.replyJSON(reply)
	}
	if err != nil {
		failure := e.Error(err)
		maps.Copy(failure.Meta(), responseHeader)
		return nil, failure
	}
	return reply, nil
}

// request decodes a call and finds its key.
func (e *Endpoint) request(in *rawMessage, header, responseHeader http.Header) (*Request, error) {
	message, payload, err := e.decode(in)
	if err != nil {
		return nil, err
	}
	key, err := e.key(message, header)
	return &Request{Key: key, Payload: payload, Header: header, ResponseHeader: responseHeader}, err
}

// isJSON reports whether a request uses one of the JSON codecs.
func isJSON(h http.Header) bool {
	mediaType, _, _ := strings.Cut(h.Get("Content-Type"), ";")
	return strings.HasSuffix(strings.ToLower(strings.TrimSpace(mediaType)), "json")
}

func (e *Endpoint) replyJSON(reply []byte) ([]byte, error) {
	if e.ReplyJSON != nil {
		return e.ReplyJSON(reply)
	}
	text, err := e.Method.EncodeJSON(reply)
	return append(text, '\n'), err
}

// decode returns the payload of a request and, if it has a key field, its message.
func (e *Endpoint) decode(raw *rawMessage) (proto.Message, []byte, error) {
	if !raw.json {
		return e.Method.DecodeBinary(raw.data)
	}
	text, err := e.JSONText(raw.data)
	if err != nil {
		return nil, nil, err
	}
	payload, err := e.Method.DecodeJSON(text)
	if err != nil || e.KeyField == nil {
		return nil, payload, err
	}
	message := e.Method.Request.New().Interface()
	return message, payload, proto.Unmarshal(payload, message)
}

// key returns the actor's key, from the key field or the header.
func (e *Endpoint) key(message proto.Message, h http.Header) (string, error) {
	if n := len(h.Values(e.KeyHeader)); n > 1 {
		return "", invalid("%s is given %d times; give it once", e.KeyHeader, n)
	}
	key, err := url.PathUnescape(h.Get(e.KeyHeader))
	if err != nil {
		return "", invalid("%s: %v; the key is percent-encoded, so write %% as %%25", e.KeyHeader, err)
	}
	if e.KeyField != nil {
		switch field := message.ProtoReflect().Get(e.KeyField).String(); {
		case field == "" && key == "":
			return "", invalid("the actor's key is missing; set the field %s", e.KeyField.Name())
		case key == "":
			key = field
		case field != "" && field != key:
			return "", invalid("the field %s has the key %.80q, but the header %s has %.80q; give one of them",
				e.KeyField.Name(), field, e.KeyHeader, key)
		}
	}
	if key == "" {
		return "", invalid("the actor's key is missing; set the header %s", e.KeyHeader)
	}
	return key, actors.ValidateKey(key)
}

func invalid(format string, args ...any) error {
	return &actors.Error{Code: actors.CodeInvalid, Message: fmt.Sprintf(format, args...)}
}
