package virtual

import "testing"

func TestStreamsAreIndependent(t *testing.T) {
	a := NewStreams(7, 0)
	b := NewStreams(7, 0)
	for range 100 {
		a.Disk.Uint64()
	}
	got := a.Network.Uint64()
	if want := b.Network.Uint64(); got != want {
		t.Errorf("draws for the disk changed the network's: got %d, want %d", got, want)
	}
	if a.Schedule.Uint64() == a.Crash.Uint64() {
		t.Error("two streams of one seed give the same number")
	}
}
