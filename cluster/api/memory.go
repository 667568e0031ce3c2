package api

import (
	"context"
	"net/http"

	"github.com/ringmaster/ringmaster/cluster/api/internal/admission"
	"github.com/ringmaster/ringmaster/cluster/api/internal/dispatch"
	"github.com/ringmaster/ringmaster/messages"
)

// admittingEngine is an engine whose calls wait for memory.
type admittingEngine struct {
	dispatch.Engine
	queue *admission.Queue
}

// Submit implements dispatch.Engine.
func (e admittingEngine) Submit(c *messages.Call, done func(*messages.Reply)) {
	e.queue.Submit(c, done)
}

// reservedBody is a large body that waits for memory before its first read, which follows the check of
// the client's permissions.
type reservedBody struct {
	*timedBody
	ctx     context.Context
	uploads *admission.Uploads
	size    int64
	// release is nil before the first read.
	release func()
}

// reserveBody makes a request from withBodyTimeout wait for memory if its body is large. It returns nil
// otherwise. Streams of HTTP/2 never wait: they share a window, which those that wait would fill.
func reserveBody(r *http.Request, uploads *admission.Uploads, limits *Limits) *reservedBody {
	body, ok := r.Body.(*timedBody)
	if !ok || r.ProtoMajor != 1 || r.ContentLength <= admission.SmallBody {
		return nil
	}
	b := &reservedBody{timedBody: body, ctx: r.Context(), uploads: uploads, size: min(r.ContentLength, int64(limits.BodyBytes))}
	r.Body = b
	return b
}

// Read implements io.Reader.
func (b *reservedBody) Read(p []byte) (n int, err error) {
	if b.release == nil {
		if b.release, err = b.uploads.Reserve(b.ctx, b.size); err != nil {
			return 0, err
		}
		b.renew() // the sender is not to blame for the wait
	}
	return b.timedBody.Read(p)
}

// finish ends the reservation.
func (b *reservedBody) finish() {
	if b.release != nil {
		b.release()
	}
}
