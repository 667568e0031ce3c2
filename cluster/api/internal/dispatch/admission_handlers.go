package dispatch

import (
	"fmt"
	"hash/maphash"
	"sync/atomic"

	"github.com/ringmaster/ringmaster/messages"
)

// HandlerBytes is about what the handler of a request takes: its stack, its request and its response.
const HandlerBytes = 16 << 10

// Handlers limits the requests over HTTP and gRPC that wait for the reply to their call. Each takes many times the
// memory of a small call. As in the AdmissionQueue, each lane may always use its part of the limit, so a slow actor
// does not keep out the calls of most others. Handlers is safe for concurrent use.
type Handlers struct {
	limit int64
	seed  maphash.Seed
	total atomic.Int64
	lanes [lanes]atomic.Int64
}

// NewHandlers returns a limit in bytes.
func NewHandlers(limit int) *Handlers {
	return &Handlers{limit: int64(max(limit/HandlerBytes, 1)), seed: maphash.MakeSeed()}
}

// enter counts the handler of a call to an actor with this key, and reports whether it fits. leave must follow in any case.
func (h *Handlers) enter(key string) (lane *atomic.Int64, fits bool) {
	lane = &h.lanes[maphash.String(h.seed, key)%lanes]
	inLane, total := lane.Add(1), h.total.Add(1)
	return lane, total <= h.limit || inLane <= max(h.limit/lanes, 1)
}

func (h *Handlers) leave(lane *atomic.Int64) {
	lane.Add(-1)
	h.total.Add(-1)
}

func (h *Handlers) overloaded() *messages.Reply {
	return &messages.Reply{
		Code: messages.Code_CODE_OVERLOADED, RetryAfterMs: retryMs,
		Message: fmt.Sprintf(
			"the call did not run: %d requests wait for replies, the limit of this node (--memory); retry later, or send batches", h.limit),
	}
}
