package coordinator

import (
	"encoding/binary"

	"github.com/ringmaster/ringmaster/actors/internal/call"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// session numbers the requests that arrive without a number; see [protocol.Window].
type session struct {
	// id is shared by all request IDs, and never changed.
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
