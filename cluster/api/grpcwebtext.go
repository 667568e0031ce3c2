package api

import (
	"bufio"
	"encoding/base64"
	"errors"
	"io"
	"net/http"
	"strings"

	"connectrpc.com/connect"
)

// gRPC-Web's text mode, the default of its JavaScript client, is the binary protocol in base64.
// connect serves only the binary one, so requests and responses are converted around it.
const (
	grpcWebBinary = "application/grpc-web"
	grpcWebText   = "application/grpc-web-text"
)

// binaryGRPCWeb returns a request of the text mode in binary form; nil for other requests.
func binaryGRPCWeb(r *http.Request) *http.Request {
	codec, ok := strings.CutPrefix(strings.ToLower(r.Header.Get("Content-Type")), grpcWebText)
	codec, _, _ = strings.Cut(codec, ";")
	if !ok || r.Method != http.MethodPost || (codec != "" && codec[0] != '+') {
		return nil
	}
	binary := r.Clone(r.Context())
	binary.Header.Set("Content-Type", grpcWebBinary+codec)
	binary.ContentLength = -1
	binary.Body = &base64Body{Closer: r.Body, text: bufio.NewReader(r.Body)}
	return binary
}

// base64Body decodes base64 that may have padding in the middle, wherever its sender flushed.
// base64.NewDecoder rejects that.
type base64Body struct {
	io.Closer
	text *bufio.Reader
	// rest is the part of group that is decoded but not read yet.
	rest  []byte
	group [3]byte
}

// Read implements io.Reader.
func (b *base64Body) Read(p []byte) (n int, err error) {
	for n < len(p) && err == nil {
		if len(b.rest) == 0 {
			if n > 0 && b.text.Buffered() == 0 {
				break
			}
			err = b.decodeGroup()
		}
		copied := copy(p[n:], b.rest)
		n, b.rest = n+copied, b.rest[copied:]
	}
	return n, err
}

func (b *base64Body) decodeGroup() error {
	var text [4]byte
	for i := 0; i < len(text); {
		c, err := b.text.ReadByte()
		switch {
		case errors.Is(err, io.EOF) && i > 0:
			return notBase64()
		case err != nil:
			return err
		case c != '\r' && c != '\n':
			text[i] = c
			i++
		}
	}
	n, err := base64.StdEncoding.Decode(b.group[:], text[:])
	if err != nil {
		return notBase64()
	}
	b.rest = b.group[:n]
	return nil
}

func notBase64() error {
	return connect.NewError(connect.CodeInvalidArgument, errors.New("the body is not padded base64, as "+grpcWebText+" requires"))
}

// base64Writer converts a response of gRPC-Web to the text mode, and passes others through.
type base64Writer struct {
	http.ResponseWriter
	// begun is set once the headers are final, encodes if the headers announce gRPC-Web.
	begun, encodes bool
	// encoder is set while there are bytes since the last flush.
	encoder io.WriteCloser
}

// Unwrap is for http.ResponseController.
func (w *base64Writer) Unwrap() http.ResponseWriter { return w.ResponseWriter }

func (w *base64Writer) begin() {
	if w.begun {
		return
	}
	w.begun = true
	h := w.Header()
	if codec, ok := strings.CutPrefix(h.Get("Content-Type"), grpcWebBinary); ok {
		w.encodes = true
		h.Set("Content-Type", grpcWebText+codec)
		h.Del("Content-Length")
	}
}

// WriteHeader implements http.ResponseWriter.
func (w *base64Writer) WriteHeader(status int) {
	w.begin()
	w.ResponseWriter.WriteHeader(status)
}

// Write implements io.Writer.
func (w *base64Writer) Write(p []byte) (int, error) {
	w.begin()
	if !w.encodes {
		return w.ResponseWriter.Write(p)
	}
	if w.encoder == nil {
		w.encoder = base64.NewEncoder(base64.StdEncoding, w.ResponseWriter)
	}
	return w.encoder.Write(p)
}

// Flush implements http.Flusher.
func (w *base64Writer) Flush() { _ = w.FlushError() }

// FlushError sends all written bytes.
func (w *base64Writer) FlushError() error {
	w.finish()
	return http.NewResponseController(w.ResponseWriter).Flush()
}

// finish writes the last bytes with their padding.
func (w *base64Writer) finish() {
	w.begin()
	if w.encoder != nil {
		_ = w.encoder.Close() // fails only if the client is gone
		w.encoder = nil
	}
}
