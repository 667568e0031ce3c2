package dispatch

import (
	"fmt"
	"hash/maphash"
	"sync/atomic"

	"github.com/ringmaster/ringmaster/messages"
)

// HandlerBytes is about what the handler of a request takes: its stack, its request and its response.
const HandlerBytes = 16 << 10

// Handlers limits the requests over HTTP and gRPC that wait for a call, a read, an outcome or a list. Each takes many times
// the memory of a small call. As in the AdmissionQueue, each lane may always use its part of the limit, so a slow actor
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
	inLane := lane.Add(1)
	total := h.total.Add(1)
	return lane, total <= h.limit || inLane <= max(h.limit/lanes, 1)
}

func (h *Handlers) leave(lane *atomic.Int64) {
	lane.Add(-1)
	h.total.Add(-1)
}

// refuseCall is the reply to a call that does not fit.
func (h *Handlers) refuseCall() *messages.Reply {
	return h.overloaded("the call did not run", "retry later, or send batches")
}

// refuseQuestion does not say that a call did not run, which a request for an outcome would take for its answer.
func (h *Handlers) refuseQuestion() *messages.Reply {
	return h.overloaded("the request was refused", "retry later, or use another node")
}

func (h *Handlers) overloaded(what, advice string) *messages.Reply {
	return &messages.Reply{
		Code: messages.Code_CODE_OVERLOADED, RetryAfterMs: retryMs,
		Message: fmt.Sprintf("%s: %d requests wait for replies, the limit of this node (--memory); %s", what, h.limit, advice),
	}
}
