package coordinator

import (
	"encoding/binary"

	"github.com/ringmaster/ringmaster/actors/internal/call"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// session numbers the commands that arrive without a number, so that the coordinator can retry them safely.
//
//	id == sessionID(Config.ClientID, generation)
//	generation == *coordinator.generations - 1
//	window.Span() <= Limits.MaxNumbered
//
// For each request r that the session has numbered, with q = r.Call.Request:
//
//	r.Trail.Own, and r.Trail.Generation is the generation that numbered r
//	1 <= q.LowWater <= q.Sequence
//	every number below q.LowWater was answered when r got its number
//
// The last line is what lets the partition drop those answers. The limit of the span bounds the answers that
// one slow request makes it keep. All attempts of a request carry the same q. Only when the partition has
// forgotten the session, and no attempt may have run, does the request get a number in a new generation; see
// renumber. [protocol.Window] computes the low-water mark.
type session struct {
	// id is the client in all request IDs of the session. They share the slice, so it is never changed.
	id         []byte
	generation uint64
	window     protocol.Window[*call.Request]
}

// sessionID derives the ID of a generation from the client ID by addition, so the
// sessions of a coordinator never share an ID.
func sessionID(client [16]byte, generation uint64) []byte {
	id := client
	binary.BigEndian.PutUint64(id[8:], binary.BigEndian.Uint64(client[8:])+generation)
	return id[:]
}

func newSession(client [16]byte, generation uint64) session {
	return session{id: sessionID(client, generation), generation: generation}
}

// number gives a request the next sequence number.
func (s *session) number(r *call.Request) {
	sequence, low := s.window.Add(r)
	r.Call.Request = &messages.RequestID{Client: s.id, Sequence: sequence, LowWater: low}
	r.Trail.Own, r.Trail.Generation = true, s.generation
}

// readOnly reports whether a call is read-only and can be repeated: a query or a
// question.
func readOnly(c *messages.Call) bool { return c.GetQuery() || c.GetQuestion() != nil }

// needsNumber reports whether the coordinator has to number a request.
func needsNumber(c *messages.Call) bool {
	return !readOnly(c) && len(c.GetRequest().GetClient()) == 0
}
