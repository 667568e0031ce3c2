package h2

import (
	"fmt"
	"net/http"
	"net/url"
	"strconv"
	"strings"

	"golang.org/x/net/http/httpguts"
	"golang.org/x/net/http2"
	"golang.org/x/net/http2/hpack"
)

// parseRequest fills in a request from its headers, and reports whether the headers are well-formed.
// It returns a handler if the server answers the request itself. The request's Body is
// http.NoBody if the request has no body, and nil otherwise.
func parseRequest(r *http.Request, f *http2.MetaHeadersFrame) (own http.Handler, ok bool) {
	r.Proto, r.ProtoMajor = "HTTP/2.0", 2
	if f.StreamEnded() {
		r.Body = http.NoBody
	}
	if f.Truncated {
		r.ContentLength = -1
		return answer(http.StatusRequestHeaderFieldsTooLarge, "the request's headers are too large"), true
	}
	r.Header = headerOf(f.RegularFields())
	if !parseTarget(r, f.PseudoFields()) || !parseLength(r) {
		return nil, false
	}
	for _, field := range f.RegularFields() {
		if ofConnection(field.Name) || (field.Name == "te" && field.Value != "trailers" && field.Value != "") {
			return malformed(fmt.Sprintf("HTTP/2 does not allow the header %s: %.40q", field.Name, field.Value)), true
		}
	}
	if r.Method == http.MethodOptions && r.RequestURI == "*" {
		return http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}), true
	}
	return nil, true
}

func answer(status int, text string) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { http.Error(w, text, status) })
}

// malformed explains a mistake before it resets the stream (RFC 9113, section 8.1.1).
func malformed(text string) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		http.Error(w, text, http.StatusBadRequest)
		own, _ := w.(*response)
		own.Flush()
		own.reset(http2.ErrCodeProtocol)
	})
}

// ofConnection reports whether a header, in lower case, exists only in HTTP/1.
func ofConnection(name string) bool {
	switch name {
	case "connection", "keep-alive", "proxy-connection", "transfer-encoding", "upgrade":
		return true
	}
	return false
}

func headerOf(fields []hpack.HeaderField) http.Header {
	h := make(http.Header, len(fields))
	values := make([]string, len(fields))
	for i, f := range fields {
		name := canonicalNames.of(f.Name)
		if earlier, ok := h[name]; ok {
			h[name] = append(earlier, f.Value)
		} else {
			values[i] = f.Value
			h[name] = values[i : i+1 : i+1]
		}
	}
	if cookies := h["Cookie"]; len(cookies) > 1 {
		h["Cookie"] = []string{strings.Join(cookies, "; ")}
	}
	return h
}

// parseTarget reads the method, host and URL.
func parseTarget(r *http.Request, pseudo []hpack.HeaderField) bool {
	var scheme string
	for _, f := range pseudo {
		switch f.Name {
		case ":method":
			r.Method = f.Value
		case ":scheme":
			scheme = f.Value
		case ":authority":
			r.Host = f.Value
		case ":path":
			r.RequestURI = f.Value
		default:
			return false
		}
	}
	if r.Host == "" {
		r.Host = r.Header.Get("Host")
	}
	var err error
	r.URL, err = url.ParseRequestURI(r.RequestURI)
	return err == nil && r.URL.Scheme == "" && (scheme == "http" || scheme == "https") &&
		httpguts.ValidHeaderFieldName(r.Method) && !strings.Contains(r.Host, "@")
}

// parseLength reads Content-Length.
func parseLength(r *http.Request) bool {
	values := r.Header["Content-Length"]
	if len(values) == 0 {
		if r.Body == nil {
			r.ContentLength = -1
		}
		return true
	}
	for _, v := range values[1:] {
		if v != values[0] {
			return false
		}
	}
	n, err := strconv.ParseUint(values[0], 10, 63)
	r.ContentLength = int64(n)
	return err == nil && (n == 0 || r.Body == nil)
}
