package api

import (
	"context"
	"encoding/binary"
	"net/http"
	"strings"

	"github.com/ringmaster/ringmaster/cluster/access"
	"github.com/ringmaster/ringmaster/cluster/api/internal/auth"
	"github.com/ringmaster/ringmaster/cluster/api/internal/dispatch"
	"github.com/ringmaster/ringmaster/cluster/api/internal/h2"
	"github.com/ringmaster/ringmaster/cluster/api/internal/httpio"
	"github.com/ringmaster/ringmaster/messages"
)

// admittingEngine is an engine whose calls wait for memory.
type admittingEngine struct {
	dispatch.Engine
	queue *dispatch.AdmissionQueue
}

// Submit implements dispatch.Engine.
func (e admittingEngine) Submit(c *messages.Call, done func(*messages.Reply)) {
	e.queue.Submit(c, done)
}

// newUserLimits returns the limits of each end user.
func newUserLimits(l *Limits) *auth.UserLimits {
	return auth.NewUserLimits(l.UserRate, l.UserStreams, auth.Shares{
		auth.CallBytes:   l.CallBytes / dispatch.UserShare,
		auth.BatchBytes:  l.BatchBytes / dispatch.UserShare,
		auth.UnreadBytes: 2 * l.CallBytes / dispatch.UserShare * dispatch.UnreadShare,
	})
}

// These are the inverses of the parts of Limits.RequestBytes that limit new connections, and what the streams of HTTP/2 may
// buffer beyond their first windows.
const newConnectionShare, windowShare = 2, 4

// linkUnreadMax returns the limit for the unread replies of all links. It leaves room for the replies to the calls that are in
// flight when large calls begin to wait.
func linkUnreadMax(l *Limits) int { return max(l.CallBytes/2*3*dispatch.UnreadShare, l.LinkUnread/2) }

// countUnstarted counts the streams of HTTP/2 that wait outside a handler as incomplete requests.
func countUnstarted(incomplete *dispatch.Evictor) h2.Counter {
	return func(bodyBytes int, drop func()) func() {
		entry := incomplete.Track(drop)
		entry.Resize(dispatch.HandlerBytes + bodyBytes)
		return func() { entry.End() }
	}
}

// countUnread counts the handlers of HTTP/2 whose writes have stalled as unread responses.
func countUnread(responses *dispatch.Responses) h2.Counter {
	return func(bodyBytes int, drop func()) func() {
		return responses.Begin(dispatch.HandlerBytes+smallWrite+bodyBytes, drop).End
	}
}

// reservedBody is a body that waits for memory once its first bytes have arrived, and more follow. That is
// during a read, so it follows the check of the client's permissions.
type reservedBody struct {
	*timedBody
	ctx     context.Context
	uploads *dispatch.Uploads
	// client is set once the guard has admitted the request.
	client *access.Identity
	// size is the declared size, or negative without one. limit is the most that handlers read.
	size, limit int64
	// read counts the bytes before the reservation. In gRPC, prefix is the first of them: flags and length.
	read   int
	prefix [5]byte
	grpc   bool
	// upload is nil before the reservation.
	upload *dispatch.Upload
}

// reserveBody makes a request from withBodyTimeout wait for memory if its body may be large. It returns
// nil otherwise. Requests to other HTTP/2 servers never wait: they share a window, which they would fill.
func reserveBody(r *http.Request, uploads *dispatch.Uploads, limits *Limits, e httpio.Endpoint) *reservedBody {
	body, ok := r.Body.(*timedBody)
	if !ok || e.Streams || (r.ContentLength >= 0 && r.ContentLength <= dispatch.SmallBody) {
		return nil
	}
	if _, own := body.ReadCloser.(arriving); r.ProtoMajor != 1 && !own {
		return nil
	}
	ctx, cancel := context.WithCancel(r.Context())
	body.cancel.Store(&cancel)
	b := &reservedBody{
		timedBody: body, ctx: ctx, uploads: uploads, client: access.Nobody(), size: r.ContentLength, limit: int64(limits.BodyBytes),
		grpc: strings.HasPrefix(r.Header.Get("Content-Type"), "application/grpc"),
	}
	r.Body = b
	return b
}

// Read implements io.Reader.
func (b *reservedBody) Read(p []byte) (n int, err error) {
	if b.upload == nil && b.read >= h2.FreeBytes {
		b.upload, err = b.uploads.Reserve(b.ctx, b.client.User, b.expected())
		if err != nil && !b.count.End() {
			return 0, b.evicted()
		}
		if err != nil {
			return 0, err
		}
		b.upload.Arrived(b.read)
		b.renew() // the sender is not to blame for the wait
	}
	if b.upload != nil {
		n, err = b.timedBody.Read(p)
		b.upload.Arrived(n)
		return n, err
	}
	n, err = b.timedBody.Read(p[:min(len(p), h2.FreeBytes-b.read)])
	copy(b.prefix[min(b.read, len(b.prefix)):], p[:n])
	b.read += n
	return n, err
}

// expected returns the size to reserve.
func (b *reservedBody) expected() int64 {
	switch {
	case b.size >= 0:
		return min(b.size, b.limit)
	case b.grpc:
		return min(int64(binary.BigEndian.Uint32(b.prefix[1:])), b.limit)
	}
	return b.limit
}

// finish ends the reservation.
func (b *reservedBody) finish() {
	(*b.cancel.Load())()
	if b.upload != nil {
		b.upload.Release()
	}
}
