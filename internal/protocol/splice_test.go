package protocol

import "testing"

func TestAppendCopiesOnlyOwnBytes(t *testing.T) {
	shared := []byte("SHARED")
	var frame SpliceBuffer
	frame.Share(shared)
	frame.Own = append(frame.Own, "-a-"...)
	frame.Share(shared)
	frame.Share(shared)
	frame.Own = append(frame.Own, "-b"...)

	chunk := SpliceBuffer{Own: []byte("head:")}
	chunk.Append(&frame)
	frame.Reset()
	frame.Own = append(frame.Own, "reuse"...)

	const want = "head:SHARED-a-SHAREDSHARED-b"
	if got := string(chunk.Join()); got != want || chunk.Len() != len(want) {
		t.Errorf("got %q with length %d, want %q", got, chunk.Len(), want)
	}
	for part, is := range chunk.Parts() {
		if is != (&part[0] == &shared[0]) {
			t.Errorf("part %q: shared is %v", part, is)
		}
	}
	if got := string(frame.Join()); got != "reuse" || frame.Len() != len(got) {
		t.Errorf("the reused buffer has %q with length %d", got, frame.Len())
	}
}
