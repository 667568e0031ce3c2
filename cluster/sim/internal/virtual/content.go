package virtual

import (
	"github.com/cespare/xxhash/v2"

	"github.com/ringmaster/ringmaster/internal/protocol"
)

// DigestOf returns the [Event.Digest] of an encoded message.
//
// Go's runtime picks the order in which anypb.New writes a map, and the engine's digests and deltas spread that order to
// other messages. So from the first such Any on, the trace covers only the times and sizes of messages.
func (s *Scheduler) DigestOf(message []byte) uint64 {
	s.randomContent = s.randomContent || protocol.HasPackedMap(message)
	if s.randomContent {
		return 0
	}
	return xxhash.Sum64(message)
}
