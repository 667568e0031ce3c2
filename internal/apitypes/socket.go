package apitypes

import (
	"encoding/json"
	"time"
)

// SocketPath is the path of WebSockets. docs/reference/socket.md describes their messages.
const SocketPath = "/v1/socket"

// The types of a client's messages. A node also sends SocketHello and SocketBroadcast.
const (
	SocketHello     = "hello"
	SocketCall      = "call"
	SocketLive      = "live"
	SocketEvents    = "events"
	SocketJoin      = "join"
	SocketBroadcast = "broadcast"
	SocketCancel    = "cancel"
	SocketParts     = "parts"
)

// The types of a node's other messages.
const (
	SocketResult    = "result"
	SocketValue     = "value"
	SocketEvent     = "event"
	SocketPosition  = "position"
	SocketJoined    = "joined"
	SocketRefused   = "refused"
	SocketEnd       = "end"
	SocketHeartbeat = "heartbeat"
	SocketClose     = "close"
)

// SocketRequest is a message of a client. Each type uses some of the fields.
type SocketRequest struct {
	Type string `json:"type"`
	ID   uint64 `json:"id,omitempty"`
	BatchCall

	Token   string `json:"token,omitempty"`
	Session string `json:"session,omitempty"`
	// Caller is for chaos runs. Other nodes reject it.
	Caller *SocketCaller `json:"caller,omitempty"`

	Digest string   `json:"digest,omitempty"`
	Types  []string `json:"types,omitempty"`
	From   string   `json:"from,omitempty"`

	Resume  bool            `json:"resume,omitempty"`
	Attempt uint64          `json:"attempt,omitempty"`
	Name    string          `json:"name,omitempty"`
	Data    json.RawMessage `json:"data,omitempty"`
}

// SocketCaller has the fields of actors.Caller.
type SocketCaller struct {
	Name    string              `json:"name"`
	EndUser bool                `json:"end_user"`
	Claims  map[string][]string `json:"claims"`
}

// SocketMessage is a message of a node. A result has the fields of [BatchResult] instead.
type SocketMessage struct {
	Type string `json:"type"`
	ID   uint64 `json:"id,omitempty"`

	Client          string `json:"client,omitempty"`
	Caller          string `json:"caller,omitempty"`
	Node            string `json:"node,omitempty"`
	HeartbeatMillis int64  `json:"heartbeat_ms,omitempty"`
	BytesMax        int    `json:"bytes_max,omitempty"`
	Parts           bool   `json:"parts,omitempty"`

	Send   []string `json:"send,omitempty"`
	Listen []string `json:"listen,omitempty"`

	Digest   string          `json:"digest,omitempty"`
	Reply    json.RawMessage `json:"reply,omitempty"`
	Position string          `json:"position,omitempty"`
	Gap      bool            `json:"gap,omitempty"`
	Time     time.Time       `json:"time,omitzero"`
	Name     string          `json:"name,omitempty"`
	Data     json.RawMessage `json:"data,omitempty"`
	Error    *Problem        `json:"error,omitempty"`
}
