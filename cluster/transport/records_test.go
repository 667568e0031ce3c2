package transport

import (
	"bytes"
	"encoding/binary"
	"testing"
)

func TestConnectionKeepsNoLargeBuffer(t *testing.T) {
	var stream []byte
	bodies := [][]byte{bytes.Repeat([]byte{1}, 3*readBuffer), bytes.Repeat([]byte{2}, 2*readBuffer), {3}}
	for _, body := range bodies {
		stream = append(append(binary.AppendUvarint(stream, uint64(1+len(body))), kindEnvelope), body...)
	}
	r := newRecordReader(bytes.NewReader(stream), frameBytes, readBuffer)
	for i, want := range bodies {
		if _, got, err := r.next(); err != nil || !bytes.Equal(got, want) {
			t.Fatalf("record %d has %d bytes, want %d; error %v", i, len(got), len(want), err)
		}
	}
	if r.large != nil {
		t.Error("the reader keeps its largest record after a small one")
	}
}
