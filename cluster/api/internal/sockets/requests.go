package sockets

import (
	"bytes"
	"encoding/json"
	"fmt"
	"net"
	"strconv"
	"strings"
	"sync"
	"unicode/utf8"

	"github.com/gobwas/ws"

	"github.com/ringmaster/ringmaster/cluster/api/internal/auth"
	"github.com/ringmaster/ringmaster/cluster/api/internal/dispatch"
	"github.com/ringmaster/ringmaster/cluster/api/internal/httpio"
	"github.com/ringmaster/ringmaster/internal/apitypes"
)

const (
	// callBytes is what a call counts toward its socket's buffers until its result is written. Large replies have their own limit.
	callBytes = 2 << 10
	// callsMax limits those calls of one socket.
	callsMax = 1024
)

// result is the message with the outcome of a call.
type result struct {
	Type string `json:"type"`
	*apitypes.BatchResult
}

// decoder reads one message after another. It is reused only after it has read a whole one.
type decoder struct {
	*json.Decoder
	source bytes.Reader
}

var decoders = sync.Pool{New: func() any { //nolint:gochecknoglobals // a cache
	d := &decoder{}
	d.Decoder = json.NewDecoder(&d.source)
	d.DisallowUnknownFields()
	return d
}}

// decode reads a message. An unknown field is an error, because it may be a misspelled idempotency key. With an error, the
// request has the fields that could be read.
func decode(text []byte) (*apitypes.SocketRequest, error) {
	in := &apitypes.SocketRequest{}
	if !utf8.Valid(text) { // the decoder would replace bytes, and so name another actor
		return in, errEncoding
	}
	if !bytes.HasPrefix(bytes.TrimSpace(text), []byte("{")) { // the decoder reads other values up to the end of its source
		return in, ws.ProtocolError("a message is not a JSON object")
	}
	d := decoders.Get().(*decoder)
	d.source.Reset(bytes.TrimRight(text, " \t\r\n"))
	end := d.InputOffset() + d.source.Size()
	if err := d.Decode(in); err != nil {
		return in, ws.ProtocolError("a message is malformed: " + strings.TrimPrefix(err.Error(), "json: "))
	}
	if d.InputOffset() < end {
		return in, ws.ProtocolError("a message has more than one JSON object")
	}
	if err := in.CheckKeys(text); err != nil {
		return in, ws.ProtocolError("a message is malformed: " + err.Error())
	}
	if len(text) < allowance {
		decoders.Put(d)
	}
	return in, nil
}

// receive handles a message. busy means that more such messages are likely. An error ends the socket.
func (sk *socket) receive(text []byte) (busy bool, err error) {
	defer sk.recovered()
	in, malformed := decode(text)
	if malformed == nil && in.Type == apitypes.SocketHello {
		return false, sk.hello(in)
	}
	sk.mu.Lock()
	defer sk.mu.Unlock()
	var p *httpio.Problem
	switch {
	case sk.closed:
		return false, net.ErrClosed
	case malformed != nil && (in.ID == 0 || sk.identity == nil):
		return false, malformed
	case sk.identity == nil:
		return false, ws.ProtocolError(`the first message must be {"type":"hello"}`)
	case in.ID == 0:
		return false, ws.ProtocolError("a message has no id; number requests from 1 on")
	case in.Type != apitypes.SocketBroadcast && in.Type != apitypes.SocketCancel && sk.subscriptions.byID[in.ID] != nil:
		return false, ws.ProtocolError(fmt.Sprintf("the id %d is in use", in.ID))
	case malformed != nil:
		p = httpio.Invalid("%.300s", malformed)
	default:
		p = sk.handle(in)
	}
	if p != nil {
		sk.refuse(in, p)
	}
	if p != nil && !sk.waste.Allow() {
		return false, errFlood
	}
	return in.Type == apitypes.SocketCall || in.Type == apitypes.SocketBroadcast, nil
}

func (sk *socket) handle(in *apitypes.SocketRequest) *httpio.Problem {
	switch in.Type {
	case apitypes.SocketCall:
		return sk.call(in)
	case apitypes.SocketBroadcast:
		return sk.broadcast(in)
	case apitypes.SocketLive:
		return sk.subscribe(in, sk.openLive)
	case apitypes.SocketEvents:
		return sk.subscribe(in, sk.openEvents)
	case apitypes.SocketJoin:
		return sk.subscribe(in, sk.openMembership)
	case apitypes.SocketCancel:
		return sk.cancel(in.ID)
	case apitypes.SocketParts:
		return sk.out.useParts()
	}
	return httpio.Invalid("there is no message of the type %.40q; use call, live, events, join, broadcast, cancel or parts", in.Type)
}

// refuse answers a message that had no effect.
func (sk *socket) refuse(in *apitypes.SocketRequest, p *httpio.Problem) {
	if p.IsForbidden() {
		sk.recordRejection(in, p.Message)
	}
	switch in.Type {
	case apitypes.SocketCall:
		sk.out.send(in.ID, result{apitypes.SocketResult, &apitypes.BatchResult{Status: p.Status, Error: bodyOf(p)}})
	case apitypes.SocketBroadcast, apitypes.SocketCancel:
		sk.out.send(in.ID, &apitypes.SocketMessage{Type: apitypes.SocketRefused, Error: bodyOf(p)})
	default:
		sk.sendEnd(in.ID, p)
	}
}

func (sk *socket) recordRejection(in *apitypes.SocketRequest, cause string) {
	kind, method := in.Kind, in.Method
	if m, ok := sk.subscriptions.byID[in.ID].(*membership); ok { // a broadcast
		kind, method = m.actor.Kind, in.Name
	} else if in.Delete {
		method = dispatch.DeletionName
	}
	caller := &auth.Caller{Identity: sk.identity, Address: sk.address, Route: "socket " + in.Type}
	sk.cfg.Callers.RecordRejection(caller, kind, method, cause)
}

func (sk *socket) call(in *apitypes.SocketRequest) *httpio.Problem {
	if sk.draining {
		return httpio.ShuttingDown()
	}
	if sk.calls == nil {
		write := sk.writeResults
		sk.calls = sk.cfg.Batches.NewSocketCalls(sk.identity, sk.address, func() { sk.out.do(write) }, sk.out.inWrite.Load)
	}
	if sk.openCalls.Load() >= callsMax || !sk.account.reserve(callBytes) {
		return httpio.Overloaded("this socket has too many calls whose results it has not read; the call did not run, retry later")
	}
	sk.openCalls.Add(1)
	p := sk.calls.Start(sk.identity, in.ID, &in.BatchCall)
	if p != nil {
		sk.callEnded()
	}
	return p
}

func (sk *socket) callEnded() {
	sk.openCalls.Add(-1)
	sk.account.release(callBytes)
}

func (sk *socket) writeResults() {
	sk.calls.Take(func(id uint64, r *apitypes.BatchResult) {
		sk.callEnded()
		reply := r.Reply
		r.Reply = nil
		if len(reply) > allowance {
			defer sk.out.countUnread(2 * len(reply))() // its binary form stays too
		}
		sk.writeWithReply(id, resultText(r), reply)
	})
}

// resultText encodes a result. Package json would grow the stack of each writer, so it gets only the unusual ones.
func resultText(r *apitypes.BatchResult) []byte {
	if r.Error != nil || r.Replayed || r.LagMillis != 0 || r.Traceparent != "" {
		return encode(result{apitypes.SocketResult, r})
	}
	const usualBytes = 128
	text := append(make([]byte, 0, usualBytes), `{"type":"`+apitypes.SocketResult+`"`...)
	text = appendNumber(text, `,"status":`, uint64(r.Status))
	text = appendField(text, `,"node":`, r.Node)
	text = appendNumber(text, `,"partition":`, r.Partition)
	text = appendNumber(text, `,"term":`, r.Term)
	text = appendNumber(text, `,"index":`, r.Index)
	text = appendNumber(text, `,"version":`, r.Version)
	return append(text, '}')
}

// appendNumber is appendField for a number.
func appendNumber(text []byte, start string, value uint64) []byte {
	if value == 0 {
		return text
	}
	return strconv.AppendUint(append(text, start...), value, 10)
}

var replyField, objectEnd = []byte(`,"reply":`), []byte("}")

// writeWithReply writes a message without copying its reply, which is a line of JSON or nil.
func (sk *socket) writeWithReply(id uint64, text, reply []byte) {
	if reply == nil {
		sk.out.message(id, text)
		return
	}
	sk.out.message(id, text[:len(text)-1], replyField, bytes.TrimSpace(reply), objectEnd)
}
