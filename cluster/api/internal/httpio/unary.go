package httpio

import (
	"bytes"
	"context"
	"encoding/binary"
	"io"
	"maps"
	"net/http"
	"slices"
	"strconv"
	"sync"
	"time"
)

const (
	// prefixBytes is the size of a message's flags and length.
	prefixBytes = 5
	// growBytes is the most that a request allocates on the word of its prefix alone.
	growBytes = 128 << 10
)

// statusOK has no spare capacity, so appending copies it.
var statusOK = []string{"0"}

// headers are empty response headers for a Func.
var headers = sync.Pool{New: func() any { return http.Header{} }}

// UnaryFunc runs a call. It may keep the request, but not responseHeader, which is sent only with a reply.
type UnaryFunc func(ctx context.Context, request []byte, header, responseHeader http.Header) (reply []byte, err error)

// UnaryOptions must agree with the options of the connect handler.
type UnaryOptions struct {
	// MaxBytes limits a request message.
	MaxBytes int
	// Recovered returns the error for a panic.
	Recovered func(path string, cause any) error
}

type handler struct {
	UnaryOptions
	call    UnaryFunc
	general http.Handler
}

// UnaryHandler returns the handler of a method for POST requests; general is the method's connect handler. The
// result answers the usual form of a unary gRPC call more cheaply than connect: one uncompressed protobuf message
// over HTTP/2. Its replies are not compressed either.
//
// All other requests, including malformed ones, go to the method's connect handler unchanged. So that
// handler alone defines the other protocols and the errors of the transport.
func UnaryHandler(call UnaryFunc, general http.Handler, o UnaryOptions) http.Handler {
	return &handler{UnaryOptions: o, call: call, general: codingRefusals(general)}
}

// ServeHTTP implements http.Handler.
func (h *handler) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	timeout, ok := timeoutOf(r.Header)
	if !ok || !isPlainGRPC(r) {
		h.general.ServeHTTP(w, r)
		return
	}
	ctx := r.Context()
	if timeout > 0 {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, timeout)
		defer cancel()
	}
	read, ok := readMessage(r.Body, h.MaxBytes)
	if !ok || ctx.Err() != nil {
		again := r.WithContext(ctx)
		again.Body = struct {
			io.Reader
			io.Closer
		}{io.MultiReader(bytes.NewReader(read), r.Body), r.Body}
		h.general.ServeHTTP(w, again)
		return
	}
	// gRPC needs none of these, and each header costs its client time.
	header := w.Header()
	header["Date"], header["Content-Length"], header["Vary"] = nil, nil, nil
	extra, _ := headers.Get().(http.Header)
	defer func() {
		clear(extra)
		headers.Put(extra)
	}()
	reply, err := h.run(ctx, r, read[prefixBytes:], extra)
	if err != nil {
		_ = rpcErrors.Write(w, r, err) // fails only if the client is gone
		return
	}
	maps.Copy(header, extra)
	header["Content-Type"] = r.Header["Content-Type"]
	message := binary.BigEndian.AppendUint32(make([]byte, 1, prefixBytes+len(reply)), uint32(len(reply)))
	_, _ = w.Write(append(message, reply...)) // likewise
	header[http.TrailerPrefix+"Grpc-Status"] = statusOK
}

func (h *handler) run(ctx context.Context, r *http.Request, request []byte, responseHeader http.Header) (reply []byte, err error) {
	defer func() {
		if cause := recover(); cause != nil {
			err = h.Recovered(r.URL.Path, cause)
		}
	}()
	return h.call(ctx, request, r.Header, responseHeader)
}

func isPlainGRPC(r *http.Request) bool {
	kind, encoding := r.Header["Content-Type"], r.Header["Grpc-Encoding"]
	return r.ProtoMajor == 2 && len(kind) == 1 && (kind[0] == "application/grpc" || kind[0] == "application/grpc+proto") &&
		(len(encoding) == 0 || encoding[0] == "identity")
}

// timeoutOf returns the timeout of a call, or 0 without one. It reports whether the header is usual.
func timeoutOf(h http.Header) (time.Duration, bool) {
	values := h["Grpc-Timeout"]
	if len(values) == 0 {
		return 0, true
	}
	text := values[0]
	if len(text) < 2 || len(text) > 9 {
		return 0, false
	}
	var unit time.Duration
	switch text[len(text)-1] {
	case 'M':
		unit = time.Minute
	case 'S':
		unit = time.Second
	case 'm':
		unit = time.Millisecond
	case 'u':
		unit = time.Microsecond
	case 'n':
		unit = time.Nanosecond
	} // hours can overflow
	n, err := strconv.ParseUint(text[:len(text)-1], 10, 32)
	timeout := time.Duration(n) * unit
	return timeout, err == nil && timeout > 0
}

// readMessage returns all that it has read from a body. It reports whether that is the whole body,
// and one uncompressed message of at most maxBytes.
func readMessage(body io.Reader, maxBytes int) (read []byte, ok bool) {
	read = make([]byte, prefixBytes)
	if n, err := io.ReadFull(body, read); err != nil {
		return read[:n], false
	}
	size := binary.BigEndian.Uint32(read[1:])
	if read[0] != 0 || int64(size) > int64(maxBytes) {
		return read, false
	}
	// Asking for one more byte finds the end of the body, or a second message.
	for total := prefixBytes + int(size); len(read) <= total; {
		read = slices.Grow(read, min(total+1-len(read), growBytes))
		n, err := body.Read(read[len(read):cap(read)])
		read = read[:len(read)+n]
		if err != nil {
			return read, err == io.EOF && len(read) == total
		}
	}
	return read, false
}
