package h2

import (
	"bufio"
	"context"
	"crypto/tls"
	"errors"
	"io"
	"net/http"

	"golang.org/x/net/http2"
	"golang.org/x/net/http2/hpack"
)

const (
	// readBytes is the size of a connection's read buffer: about 50 small calls.
	readBytes = 8 << 10
	// headerTableBytes is the protocol's default size of the table that compresses headers.
	headerTableBytes = 4096
	// maxSettings limits the entries of one SETTINGS frame. The protocol defines fewer than ten.
	maxSettings = 100
)

// reader reads the frames of a connection and starts the handlers of its requests.
type reader struct {
	conn    *conn
	ctx     context.Context
	handler http.Handler
	// start runs a handler on another goroutine.
	start func(func())
	// source supplies the client's bytes, and from buffers them.
	source io.Reader
	from   *bufio.Reader
	framer *http2.Framer
	// frameRead counts the bytes from source since the current frame began.
	frameRead int64
	floods    floods
	// These are the same for all requests.
	remoteAddr string
	tls        *tls.ConnectionState
	// accepted have not started yet. They start when the buffer is empty, so that most handlers
	// find their whole request and never wait for it.
	accepted []*exchange
}

func newReader(ctx context.Context, c *conn, from io.Reader, h http.Handler, start func(func())) *reader {
	r := &reader{conn: c, ctx: ctx, handler: h, start: start, source: from, remoteAddr: c.socket.RemoteAddr().String()}
	if secure, ok := c.socket.(*tls.Conn); ok {
		r.tls = new(secure.ConnectionState())
	}
	r.from = bufio.NewReaderSize(r, readBytes)
	r.framer = http2.NewFramer(nil, r.from)
	r.framer.SetReuseFrames()
	r.framer.SetMaxReadFrameSize(frameBytes)
	r.framer.ReadMetaHeaders = hpack.NewDecoder(headerTableBytes, nil)
	r.framer.MaxHeaderListSize = headerListBytes(c.cfg)
	return r
}

// Read fills the buffer. It also ends a series of CONTINUATION frames, of which the framer would accept any
// number if they are empty.
func (r *reader) Read(p []byte) (int, error) {
	r.startHandlers()
	if r.frameRead > 4*int64(r.framer.MaxHeaderListSize)+2*frameBytes {
		return 0, errFlood
	}
	n, err := r.source.Read(p)
	r.frameRead += int64(n)
	return n, err
}

func (r *reader) startHandlers() {
	for _, e := range r.accepted {
		r.start(e.run)
	}
	clear(r.accepted)
	r.accepted = r.accepted[:0]
}

// run reads until the socket can be closed.
func (r *reader) run() {
	c := r.conn
	err := r.readFrames()
	if errors.Is(err, http2.ErrFrameTooLarge) {
		err = http2.ConnectionError(http2.ErrCodeFrameSize)
	}
	if code, ok := errors.AsType[http2.ConnectionError](err); ok {
		c.cfg.Logger.Debug("client violated HTTP/2", "from", r.remoteAddr, "error", err, "detail", r.framer.ErrorDetail())
		c.mu.Lock()
		c.goAway(http2.ErrCode(code))
		c.unlock()
	} else if err != nil {
		return
	}
	_, _ = io.Copy(io.Discard, r.source) // until the client closes, or the writer's deadline; see linger
}

// readFrames returns nil when the server has ended the connection.
func (r *reader) readFrames() error {
	if err := r.readPreface(); err != nil {
		return err
	}
	for first := true; ; first = false {
		r.frameRead = 0
		header, err := r.framer.ReadFrameHeader()
		if err != nil {
			return err
		}
		if first && header.Type != http2.FrameSettings {
			return errProtocol
		}
		frame, err := r.framer.ReadFrameForHeader(header)
		if ended, err := r.process(header, frame, err); ended || err != nil {
			return err
		}
		if first {
			r.conn.established()
		}
	}
}

var errProtocol error = http2.ConnectionError(http2.ErrCodeProtocol)

func (r *reader) readPreface() error {
	preface := make([]byte, len(http2.ClientPreface))
	if _, err := io.ReadFull(r.from, preface); err != nil {
		return err
	}
	switch {
	case string(preface) != http2.ClientPreface:
		return errProtocol
	case r.tls != nil && r.tls.Version < tls.VersionTLS12:
		return http2.ConnectionError(http2.ErrCodeInadequateSecurity)
	}
	return nil
}

// process applies a frame, or the error of parsing it.
func (r *reader) process(header http2.FrameHeader, frame http2.Frame, err error) (ended bool, _ error) {
	c := r.conn
	c.mu.Lock()
	defer c.unlock()
	if c.ended {
		return true, nil
	}
	if err == nil {
		err = r.apply(frame)
	}
	if e, ok := errors.AsType[http2.StreamError](err); ok {
		err = r.onStreamError(header, frame != nil, e)
	}
	return false, err
}

// The remaining methods need the connection's mutex.

// onStreamError resets a stream, or returns the error that ends the connection.
func (r *reader) onStreamError(header http2.FrameHeader, parsed bool, e http2.StreamError) error {
	c := r.conn
	switch {
	case header.Type == http2.FrameHeaders && !parsed && e.Cause == nil:
		return errProtocol // the framer has skipped these headers, so it cannot decode later ones
	case e.StreamID%2 == 0 || (e.StreamID > c.lastID && header.Type != http2.FrameHeaders):
		return errProtocol // a stream that never existed cannot be reset
	}
	c.lastID = max(c.lastID, e.StreamID)
	switch st := c.streams[e.StreamID]; {
	case st != nil:
		c.reset(st, e.Code, errReset)
	case e.StreamID > c.lastReset:
		c.sendReset(e.StreamID, e.Code)
	case header.Type == http2.FrameData && header.Length > 0:
		return nil // the rest of a body
	}
	return r.floods.countReset(c)
}

func (r *reader) apply(frame http2.Frame) error {
	c := r.conn
	id := frame.Header().StreamID
	st := c.streams[id]
	switch frame.(type) {
	case *http2.DataFrame, *http2.RSTStreamFrame, *http2.WindowUpdateFrame:
		if id > c.lastID || (id != 0 && id%2 == 0) {
			return errProtocol // the stream never existed
		}
	}
	if isOverhead(frame) && r.floods.overhead.add(c) > maxOverhead {
		return errFlood
	}
	switch f := frame.(type) {
	case *http2.MetaHeadersFrame:
		if f.HasPriority() && f.Priority.StreamDep == id {
			return streamError(id, http2.ErrCodeProtocol)
		}
		if st != nil {
			return onTrailers(st, f)
		}
		return r.onHeaders(f)
	case *http2.DataFrame:
		return r.onData(st, f)
	case *http2.RSTStreamFrame:
		if st != nil {
			c.closeStream(st, errReset)
		}
		return r.floods.countReset(c)
	case *http2.PriorityFrame:
		if f.StreamDep == id {
			return streamError(id, http2.ErrCodeProtocol)
		}
	case *http2.WindowUpdateFrame:
		return r.onWindowUpdate(st, f)
	case *http2.SettingsFrame:
		return r.onSettings(f)
	case *http2.PingFrame:
		if !f.IsAck() {
			c.queue.frame(http2.FramePing, http2.FlagPingAck, 0, f.Data[:])
		} else if f.Data == goAwayPing && c.goAwayTimer != nil {
			c.goAway(http2.ErrCodeNo)
		}
	case *http2.GoAwayFrame:
		c.goAway(http2.ErrCodeNo)
	case *http2.PushPromiseFrame:
		return errProtocol
	}
	return nil
}

func streamError(id uint32, code http2.ErrCode) error {
	return http2.StreamError{StreamID: id, Code: code}
}

func (r *reader) onHeaders(f *http2.MetaHeadersFrame) error {
	c, id := r.conn, f.StreamID
	switch {
	case id <= c.lastReset: // such as the trailers of a request that is already answered
		return streamError(id, http2.ErrCodeStreamClosed)
	case id%2 == 0 || id <= c.lastID:
		return errProtocol
	case c.draining || len(c.streams) >= maxStreams || c.handlers >= maxHandlers:
		return streamError(id, http2.ErrCodeRefusedStream)
	}
	request := http.Request{RemoteAddr: r.remoteAddr, TLS: r.tls}
	handler, ok := parseRequest(&request, f)
	if !ok {
		return streamError(id, http2.ErrCodeProtocol)
	}
	if handler == nil {
		handler = r.handler
	}
	e := newExchange(r.ctx, c, id, &request, handler)
	c.lastID, c.streams[id] = id, &e.stream
	if len(c.streams) == 1 {
		c.reportIdle()
	}
	c.handlers++
	r.accepted = append(r.accepted, e)
	return nil
}

func onTrailers(st *stream, f *http2.MetaHeadersFrame) error {
	switch {
	case st.received:
		return streamError(st.id, http2.ErrCodeStreamClosed)
	case !f.StreamEnded() || len(f.PseudoFields()) > 0:
		return streamError(st.id, http2.ErrCodeProtocol)
	}
	return endRequest(st)
}

func endRequest(st *stream) error {
	if st.missing > 0 {
		return streamError(st.id, http2.ErrCodeProtocol)
	}
	st.received = true
	st.changed.Broadcast()
	return nil
}

func (r *reader) onData(st *stream, f *http2.DataFrame) error {
	c := r.conn
	data := f.Data()
	size := int(f.Length) // size includes padding
	if size > c.inflow.open {
		return http2.ConnectionError(http2.ErrCodeFlowControl)
	}
	c.inflow.open -= size
	var code http2.ErrCode
	switch {
	case st == nil || st.received:
		code = http2.ErrCodeStreamClosed
	case size > st.inflow.open+defaultWindow-firstWindow: // clients may send before they have read the settings
		code = http2.ErrCodeFlowControl
	case st.missing >= 0 && int64(len(data)) > st.missing:
		code = http2.ErrCodeProtocol
	}
	if code != http2.ErrCodeNo {
		c.release(size)
		return streamError(f.StreamID, code)
	}
	st.inflow.open -= size
	if st.missing > 0 {
		st.missing -= int64(len(data))
	}
	if st.discards {
		c.release(size)
	} else {
		st.body.Write(data)
		c.releaseStream(st, size-len(data))
	}
	if f.StreamEnded() {
		return endRequest(st)
	}
	st.changed.Broadcast()
	return nil
}

func (r *reader) onWindowUpdate(st *stream, f *http2.WindowUpdateFrame) error {
	c := r.conn
	switch {
	case f.StreamID == 0:
		c.sendWindow += int64(f.Increment)
		if c.sendWindow > maxWindow {
			return http2.ConnectionError(http2.ErrCodeFlowControl)
		}
	case st != nil:
		st.sendCredit += int64(f.Increment)
		if c.streamWindow(st) > maxWindow {
			return streamError(st.id, http2.ErrCodeFlowControl)
		}
	}
	return nil
}

func (r *reader) onSettings(f *http2.SettingsFrame) error {
	if f.IsAck() {
		return nil
	}
	if f.NumSettings() > maxSettings {
		return errFlood
	}
	c := r.conn
	err := f.ForeachSetting(func(s http2.Setting) error {
		if err := s.Valid(); err != nil {
			return err
		}
		switch s.ID {
		case http2.SettingHeaderTableSize:
			c.queue.encoder.resize(s.Val)
		case http2.SettingInitialWindowSize:
			return c.setInitialWindow(int64(s.Val))
		}
		return nil
	})
	if err == nil {
		c.queue.frame(http2.FrameSettings, http2.FlagSettingsAck, 0, nil)
	}
	return err
}
