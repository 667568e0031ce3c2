package calls

import (
	"context"
	"errors"
	"io"
	"log/slog"
	"net/http"
	"net/http/httputil"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/ringmaster/ringmaster/cluster/api/internal/httpio"
	"github.com/ringmaster/ringmaster/cluster/api/internal/streams"
	"github.com/ringmaster/ringmaster/internal/apitypes"
)

// This file passes forwarded and relayed requests to another node. The client must get the answer that this other node would
// have given it directly.

// A hop leads to another node.
type hop struct {
	transport http.RoundTripper
	// address sets the target of a request, and describes its client.
	address func(out *http.Request)
	// unanswered returns the problem of a request that got no response.
	unanswered func(err error) *httpio.Problem
}

// pass streams a request and its response, until they end, the caller loses its rights, or the server shuts down.
func (f *Forwarder) pass(w http.ResponseWriter, r *http.Request, to hop) {
	// The other node cannot see when the certificate of a watching client is revoked.
	ctx, cancel := context.WithCancelCause(r.Context())
	defer cancel(nil)
	defer f.Callers.FollowRights(ctx, cancel)()
	if httpio.OpensStream(r) || waits(r) || httpio.AwaitsRun(r) {
		defer context.AfterFunc(f.Life, func() { cancel(streams.ErrShutdown) })()
	}
	// The other node may answer while the body is still on its way. Without this, net/http would then consume the rest.
	_ = http.NewResponseController(w).EnableFullDuplex() // middleware may hide it; see lentBody.Read
	body := &lentBody{body: r.Body, interruptible: r.ProtoMajor > 1}
	defer func() { _ = body.takeBack() }() // the error handler has reported a broken body
	in := r.Clone(ctx)
	in.Body = body
	// This node has checked the origin of the page, and tells the client when to send its body. A node ignores the headers that
	// Connection names, such as the offer of an upgrade to HTTP/2, but ReverseProxy would act on them.
	for _, name := range []string{apitypes.HeaderOrigin, apitypes.HeaderFetchSite, "Expect", "Connection"} {
		in.Header.Del(name)
	}
	var proxy http.Handler = &httputil.ReverseProxy{
		Transport: to.transport, FlushInterval: -1, ErrorLog: slog.NewLogLogger(f.Logger.Handler(), slog.LevelDebug),
		Rewrite: func(p *httputil.ProxyRequest) {
			// ReverseProxy has dropped the parameters that it cannot parse. Only HTTP/2 can carry a space.
			p.Out.URL.RawQuery = strings.ReplaceAll(r.URL.RawQuery, " ", "%20")
			to.address(p.Out)
		},
		ModifyResponse: func(response *http.Response) error {
			if response.Header.Get("Vary") == apitypes.HeaderOrigin {
				response.Header["Vary"] = response.Header["Vary"][1:] // both nodes add it first
			}
			return nil
		},
		ErrorHandler: func(w http.ResponseWriter, _ *http.Request, err error) {
			// A call does not run before its body is complete.
			if unread := body.takeBack(); unread != nil && r.Method == http.MethodPost {
				httpio.IncompleteBody(w, r, unread).Write(w)
				return
			}
			to.unanswered(err).Write(w)
		},
	}
	if httpio.OpensStream(r) {
		proxy = f.Watches.Streaming(proxy) // the context does not end a write that the client blocks
	}
	proxy.ServeHTTP(w, in)
}

// lentBody is the body of a request while a transport has it. Transports read on a goroutine of their own, which may outlive
// the response, and so the handler.
type lentBody struct {
	body io.ReadCloser
	// interruptible means that Close ends a read of the body. interrupted is set before that.
	interruptible bool
	interrupted   atomic.Bool

	mu sync.Mutex
	// ended is the result of all further reads. failure is the client's error.
	ended, failure error
}

// Read implements io.Reader. A transport reads once more after the last byte. By then, the server may have closed the body, and
// that error would make the transport drop the rest of the response.
func (b *lentBody) Read(p []byte) (n int, err error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.ended == nil {
		n, b.ended = b.body.Read(p)
		if !errors.Is(b.ended, io.EOF) && !b.interrupted.Load() {
			b.failure = b.ended
		}
	}
	return n, b.ended
}

// Close implements io.Closer. The server closes the body itself.
func (b *lentBody) Close() error { return nil }

// takeBack waits for a read in progress, and prevents further ones. It returns why the body did not arrive, or nil.
func (b *lentBody) takeBack() error {
	if b.interruptible && b.body != nil {
		b.interrupted.Store(true)
		b.body.Close()
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.ended == nil {
		b.ended = http.ErrBodyReadAfterClose
	}
	return b.failure
}
