package httpio

import (
	"bytes"
	"compress/gzip"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
)

// ErrBodyTimeout is in the error of a body that stopped arriving.
var ErrBodyTimeout = errors.New("timed out")

// ErrBodyEvicted is the error of a body whose memory the node needed for other requests.
var ErrBodyEvicted = errors.New(
	"the request did not run: incomplete requests fill the memory that this node has for them (--memory); retry later")

// ReadBody reads and decompresses the body of a request.
func ReadBody(w http.ResponseWriter, r *http.Request, limit int) ([]byte, *Problem) {
	if r.ContentLength > int64(limit) {
		abandonBody(w, r)
		return nil, TooLarge(limit)
	}
	var body io.Reader = http.MaxBytesReader(w, r.Body, int64(limit))
	var err error
	switch encoding := strings.ToLower(strings.TrimSpace(r.Header.Get("Content-Encoding"))); encoding {
	case "", "identity":
	case "gzip", "x-gzip":
		body, err = gzip.NewReader(body)
		if err != nil {
			return nil, unreadable(w, r, err, limit)
		}
	default:
		w.Header().Set("Accept-Encoding", "gzip")
		return nil, NewProblem(http.StatusUnsupportedMediaType, "invalid",
			fmt.Sprintf("Content-Encoding %.40q is not supported; send the body uncompressed or with gzip", encoding))
	}
	// A small compressed body can exceed the limit once decompressed.
	data, err := io.ReadAll(io.LimitReader(body, int64(limit)+1))
	switch {
	case err != nil:
		return nil, unreadable(w, r, err, limit)
	case len(data) > limit:
		return nil, TooLarge(limit)
	}
	return data, nil
}

// unreadable is the problem of a body that could not be read.
func unreadable(w http.ResponseWriter, r *http.Request, err error, limit int) *Problem {
	switch {
	case errors.As(err, new(*http.MaxBytesError)):
		return TooLarge(limit)
	case errors.Is(err, gzip.ErrHeader), errors.Is(err, gzip.ErrChecksum):
		return Invalid("the body is not gzip, but its Content-Encoding is: %v", err)
	}
	return IncompleteBody(w, r, err)
}

// IncompleteBody is the problem of a body whose read has failed.
func IncompleteBody(w http.ResponseWriter, r *http.Request, err error) *Problem {
	if errors.Is(err, ErrBodyEvicted) {
		return Overloaded(err.Error())
	}
	abandonBody(w, r)
	return Invalid("the body did not arrive: %v", err)
}

// abandonBody ends a connection on which the rest of a body precedes the next request. In HTTP/2, only the stream ends.
func abandonBody(w http.ResponseWriter, r *http.Request) {
	if r.ProtoMajor == 1 {
		w.Header().Set("Connection", "close")
	}
}

// DecodeJSONText is a body without the byte order mark that some editors put in front. It
// rejects compressed data and UTF-16, which would look like a JSON error.
func DecodeJSONText(body []byte) ([]byte, *Problem) {
	body = bytes.TrimPrefix(body, []byte("\xef\xbb\xbf"))
	switch {
	case bytes.HasPrefix(body, []byte("\x1f\x8b")):
		return nil, Invalid("the body is compressed with gzip; add the header Content-Encoding: gzip")
	case bytes.HasPrefix(body, []byte("\xff\xfe")), bytes.HasPrefix(body, []byte("\xfe\xff")),
		bytes.IndexByte(body[:min(len(body), 4)], 0) >= 0:
		return nil, Invalid("the body is UTF-16, but JSON must be UTF-8; save the file as UTF-8")
	}
	return body, nil
}

// ReadJSONText is ReadBody followed by DecodeJSONText.
func ReadJSONText(w http.ResponseWriter, r *http.Request, limit int) ([]byte, *Problem) {
	body, p := ReadBody(w, r, limit)
	if p != nil {
		return nil, p
	}
	return DecodeJSONText(body)
}
