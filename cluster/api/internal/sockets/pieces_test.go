package sockets

import (
	"bufio"
	"bytes"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/gobwas/ws"
)

// framesOf returns the data frames for some messages. It checks that pings lie between them, and that each pong counts once.
func framesOf(t *testing.T, w *writer, messages ...string) (frames []ws.Frame) {
	t.Helper()
	var out bytes.Buffer
	w.buffer = bufio.NewWriter(&out)
	for _, text := range messages {
		w.message(7, []byte(text))
	}
	w.buffer.Flush()
	for unmarked := 0; out.Len() > 0; {
		f := ws.MustReadFrame(&out) //nolint:staticcheck // the peer is our own server
		if f.Header.OpCode == ws.OpPing {
			unmarked = 0
			first := w.progress.advance(f.Payload)
			if again := w.progress.advance(f.Payload); !first || again {
				t.Fatalf("the pong %x counts: %v, and again: %v", f.Payload, first, again)
			}
			continue
		}
		unmarked += len(f.Payload)
		if unmarked > pieceBytes+1 {
			t.Fatalf("%d bytes have no ping", unmarked)
		}
		frames = append(frames, f)
	}
	return frames
}

func TestOnlyReadingIsProgress(t *testing.T) {
	w := &writer{}
	messages := strings.Fields(strings.Repeat(`{"type":"broadcast"} `, 5000))
	if got := len(framesOf(t, w, messages...)); got != len(messages) {
		t.Errorf("%d small messages have %d frames", len(messages), got)
	}
	for _, pong := range []string{"", "invented"} {
		if w.progress.advance([]byte(pong)) {
			t.Errorf("the pong %q counts", pong)
		}
	}
}

func TestLargeMessageComesInFragmentsOrParts(t *testing.T) {
	fields := `"reply":"` + strings.Repeat("é€😀", 20_000) + `"}`
	for _, parts := range []bool{false, true} {
		w := &writer{}
		w.sendsParts.Store(parts)
		frames := framesOf(t, w, "{"+fields)
		var whole []byte
		for i, f := range frames {
			isText := f.Header.OpCode == ws.OpText
			text, last, valid := f.Payload, f.Header.Fin, isText == (i == 0)
			if parts {
				valid = isText && f.Header.Fin && utf8.Valid(text)
				text, last = text[1:], text[0] == '.'
			}
			if !valid || last != (i == len(frames)-1) {
				t.Fatalf("with parts %v, frame %d is %+v: %.20q", parts, i, f.Header, f.Payload)
			}
			whole = append(whole, text...)
		}
		if string(whole) != `{"id":7,`+fields {
			t.Errorf("with parts %v, the message has changed", parts)
		}
	}
}
