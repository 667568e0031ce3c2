package sockets

import (
	"bufio"
	"errors"
	"io"
	"slices"
	"time"
	"unicode/utf8"

	"github.com/gobwas/ws"
	"github.com/gobwas/ws/wsutil"

	"github.com/ringmaster/ringmaster/cluster/api/internal/dispatch"
	"github.com/ringmaster/ringmaster/cluster/api/internal/httpio"
	"github.com/ringmaster/ringmaster/cluster/api/internal/hub"
	"github.com/ringmaster/ringmaster/cluster/api/internal/streams"
)

const (
	// Every idle socket keeps a read buffer, so only a busy one gets room for many messages.
	idleBufferBytes, busyBufferBytes = 128, 2 << 10
	// helloBytesMax and helloTimeout limit a socket until its client is known.
	helloBytesMax = 64 << 10
	helloTimeout  = 10 * time.Second
	// envelopeBytes is the room for a message's fields besides its request.
	envelopeBytes = 4 << 10
	// discardBytesMax limits what a node reads from a closed socket.
	discardBytesMax = 4 << 20
)

var (
	errClosed = errors.New("the client has closed the socket")
	errNoRoom = errors.New("this node has no room for a large message now; retry later")
	errFlood  = errors.New("the client sends too many messages that have no effect")

	errBinary   = errors.New("messages are JSON in text frames")
	errEncoding = errors.New("a message is not valid UTF-8")
)

// reader reads the frames of a socket.
type reader struct {
	socket *socket
	// early are the bytes that arrived with the request.
	early  []byte
	buffer *bufio.Reader
	frames wsutil.Reader
	// anonymous is nil after the first message, which authenticates the client or closes the socket.
	anonymous *dispatch.Entry
}

func newReader(sk *socket, early []byte) *reader {
	r := &reader{socket: sk, early: early}
	r.frames = wsutil.Reader{State: ws.StateServerSide, MaxMessageSize: helloBytesMax, OnIntermediate: r.control}
	r.resize(idleBufferBytes)
	r.anonymous = sk.cfg.Incomplete.Track(func() { go streams.CloseNow(sk.conn) })
	r.anonymous.Resize(hub.SubscriberBytes)
	sk.conn.SetReadDeadline(time.Now().Add(helloTimeout))
	return r
}

// resize replaces the buffer, which must be empty.
func (r *reader) resize(bytes int) {
	if r.buffer == nil || r.buffer.Size() != bytes {
		r.buffer = bufio.NewReaderSize(r, bytes)
		r.frames.Source = r.buffer
	}
}

// Read implements io.Reader for the buffer.
func (r *reader) Read(p []byte) (int, error) {
	if len(r.early) > 0 {
		n := copy(p, r.early)
		r.early = r.early[n:]
		return n, nil
	}
	n, err := r.socket.conn.Read(p)
	r.socket.silentBeats.Store(0)
	return n, err
}

// run reads until the socket ends. Before it waits for a client that is not busy, it moves to a new goroutine: handling a
// message grows the stack to a multiple of what a wait needs.
func (r *reader) run() {
	for {
		busy, err := r.next()
		switch {
		case err != nil:
			r.fail(err)
			return
		case r.buffer.Buffered() > 0:
		case busy:
			r.resize(busyBufferBytes)
		default:
			r.resize(idleBufferBytes)
			go r.run()
			return
		}
	}
}

// next handles a message or a control frame. busy means that more such messages are likely.
func (r *reader) next() (busy bool, err error) {
	header, err := r.frames.NextFrame()
	switch {
	case err != nil:
		return false, err
	case header.OpCode.IsControl():
		return false, r.control(header, &r.frames)
	case header.OpCode != ws.OpText:
		return false, errBinary
	}
	text, err := r.message(header)
	if err != nil {
		return false, err
	}
	busy, err = r.socket.receive(text)
	if err == nil && r.anonymous != nil {
		r.anonymous.End()
		r.anonymous = nil
		r.frames.MaxMessageSize = int64(r.socket.cfg.Limits.MessageBytes + envelopeBytes)
		r.socket.conn.SetReadDeadline(time.Time{})
	}
	return busy, err
}

// message reads the rest of a message. A large one takes memory only as it arrives.
func (r *reader) message(first ws.Header) ([]byte, error) {
	sk := r.socket
	text := make([]byte, 0, min(first.Length+1, allowance))
	if r.anonymous == nil && (!first.Fin || first.Length >= allowance) {
		sk.conn.SetReadDeadline(time.Now().Add(sk.cfg.Limits.ReadTimeout))
		defer sk.conn.SetReadDeadline(time.Time{})
	}
	reserved := 0
	defer func() { sk.account.release(reserved) }()
	for {
		if len(text) == cap(text) {
			if !sk.account.reserve(len(text)) {
				return nil, errNoRoom
			}
			reserved += len(text)
			text = slices.Grow(text, len(text))
		}
		n, err := r.frames.Read(text[len(text):cap(text)])
		text = text[:len(text)+n]
		switch {
		case errors.Is(err, io.EOF):
			return text, nil
		case err != nil:
			return nil, err
		case n == 0 && !sk.waste.Allow():
			return nil, errFlood
		}
	}
}

func (r *reader) control(header ws.Header, body io.Reader) error {
	sk := r.socket
	payload := make([]byte, header.Length) // the library has checked the length
	if _, err := io.ReadFull(body, payload); err != nil {
		return io.ErrUnexpectedEOF
	}
	switch {
	case header.OpCode == ws.OpClose:
		sk.close(causeOfClose(payload), nil)
		return errClosed
	case header.OpCode == ws.OpPong && sk.out.progress.advance(payload):
		sk.out.extendDeadline()
	case !sk.waste.Allow():
		return errFlood
	case header.OpCode == ws.OpPing:
		return r.pong(payload)
	}
	return nil
}

func (r *reader) pong(payload []byte) error {
	sk := r.socket
	if !sk.account.reserve(len(payload) + queuedBytes) {
		return errFlood
	}
	sk.out.do(func() {
		sk.out.control(ws.OpPong, payload)
		sk.account.release(len(payload) + queuedBytes)
	})
	return nil
}

func causeOfClose(payload []byte) cause {
	switch status, reason := ws.ParseCloseFrameData(payload); {
	case !utf8.ValidString(reason):
		return byEncoding
	case status == ws.StatusGoingAway:
		return byGoingAway
	case status == ws.StatusNormalClosure || len(payload) == 0:
		return byClient
	case status.IsNotUsed() || status.IsProtocolReserved():
		return byProtocol
	}
	return byNetwork
}

// fail ends the socket after the reader's error.
func (r *reader) fail(err error) {
	sk := r.socket
	_, malformed := errors.AsType[ws.ProtocolError](err)
	switch {
	case errors.Is(err, errFlood):
		sk.close(byFlood, httpio.Overloaded(err.Error()))
	case errors.Is(err, errNoRoom):
		sk.close(byUnread, httpio.Overloaded(err.Error()))
	case errors.Is(err, wsutil.ErrMessageTooLarge):
		sk.close(bySize, httpio.TooLarge(sk.cfg.Limits.MessageBytes))
	case errors.Is(err, errBinary):
		sk.close(byBinary, httpio.Invalid("%s", err))
	case errors.Is(err, errEncoding):
		sk.close(byEncoding, httpio.Invalid("%s", err))
	case malformed:
		sk.close(byProtocol, httpio.Invalid("%.300s", err))
	default:
		sk.close(byNetwork, nil)
	}
	if !errors.Is(err, errClosed) {
		_, _ = io.CopyN(io.Discard, sk.conn, discardBytesMax) // until the client closes, or closeTimeout ends
	}
	if r.anonymous != nil {
		r.anonymous.End()
	}
	sk.finish()
}
