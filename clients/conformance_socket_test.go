package clients_test

import (
	"encoding/json"
	"net/http"

	"github.com/gobwas/ws"
	"github.com/gobwas/ws/wsutil"

	"github.com/ringmaster/ringmaster/internal/apitypes"
)

// socketRole is a client that has a WebSocket open before its call.
const socketRole = "socket client"

// serveSocket accepts at most one socket, so the attempts after a break use HTTP.
func (m *mock) serveSocket(w http.ResponseWriter, r *http.Request) {
	if !m.acceptsSocket.Swap(false) {
		http.NotFound(w, r)
		return
	}
	conn, _, _, err := ws.UpgradeHTTP(r, w)
	if err != nil {
		return
	}
	defer conn.Close()
	for {
		var in apitypes.SocketRequest
		text, err := wsutil.ReadClientText(conn)
		if err != nil || json.Unmarshal(text, &in) != nil {
			return
		}
		answer := m.answerOnSocket(&in)
		if answer == nil {
			return
		}
		answer["id"] = in.ID
		text, err = json.Marshal(answer)
		if err != nil || wsutil.WriteServerText(conn, text) != nil {
			return
		}
	}
}

// answerOnSocket returns nil to break the connection.
func (m *mock) answerOnSocket(in *apitypes.SocketRequest) map[string]any {
	switch in.Type {
	case apitypes.SocketHello:
		return map[string]any{"type": apitypes.SocketHello, "heartbeat_ms": patience.Milliseconds(), "bytes_max": 1 << 20}
	case apitypes.SocketJoin:
		return map[string]any{"type": apitypes.SocketJoined}
	case apitypes.SocketCancel:
		return map[string]any{"type": apitypes.SocketEnd}
	}
	switch r := m.next(*in.IdempotencyKey); {
	case r.Break != "":
		return nil
	case r.Code == "ok":
		return map[string]any{"type": apitypes.SocketResult, "reply": struct{}{}}
	default:
		return map[string]any{"type": apitypes.SocketResult, "error": r.problem()}
	}
}
