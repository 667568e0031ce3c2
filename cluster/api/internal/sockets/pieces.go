package sockets

import (
	"unicode/utf8"

	"github.com/gobwas/ws"

	"github.com/ringmaster/ringmaster/cluster/api/internal/httpio"
)

// pieceBytes is the most text in a frame. A client must read that much within two heartbeats.
const pieceBytes = 16 << 10

// useParts handles the request for parts. Any goroutine may call it.
func (w *writer) useParts() *httpio.Problem {
	if w.sendsParts.Swap(true) {
		return httpio.Invalid("this socket already sends parts")
	}
	return nil
}

// inPieces writes a large message in several frames, so that pings fit between them. No text may be empty.
func (w *writer) inPieces(texts [][]byte) {
	op := ws.OpText
	sendsParts := w.sendsParts.Load()
	for i, rest := range texts {
		for len(rest) > 0 {
			piece := firstPiece(rest)
			rest = rest[len(piece):]
			last := len(rest) == 0 && i == len(texts)-1
			if sendsParts {
				w.beginPart(len(piece), last)
			} else {
				w.beginData(op, len(piece), last)
			}
			w.put(piece)
			op = ws.OpContinuation
		}
	}
}

// beginPart starts a piece that is a WebSocket message of its own. A page can't see fragments, and would take them for silence.
func (w *writer) beginPart(length int, last bool) {
	mark := byte('+')
	if last {
		mark = '.'
	}
	w.beginData(ws.OpText, 1+length, true)
	_ = w.buffer.WriteByte(mark) // Write handles errors
}

// firstPiece cuts between characters, because each part must be valid UTF-8.
func firstPiece(text []byte) []byte {
	if len(text) <= pieceBytes {
		return text
	}
	end := pieceBytes
	for end > pieceBytes-utf8.UTFMax && !utf8.RuneStart(text[end]) {
		end--
	}
	return text[:end]
}
