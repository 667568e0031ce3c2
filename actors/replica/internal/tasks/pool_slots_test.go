package tasks

import (
	"strings"
	"testing"

	"github.com/ringmaster/ringmaster/actors"
)

func TestSlotsAreSharedBetweenTasks(t *testing.T) {
	ss := &slotTable{limit: 3, queues: map[*taskMethod]*poolQueue{}}
	methods := map[byte]*taskMethod{'a': {Policy: actors.TaskPolicy{Concurrency: 2}}, 'b': {}, 'c': {}}
	slots, granted := map[string]*Slot{}, []string(nil)
	for name := range strings.FieldsSeq("a1 a2 a3 a4 b1 b2 b3 b4 c1 c2") {
		grant := func() { granted = append(granted, name) }
		slots[name] = ss.reserve(methods[name[0]], 0, grant)
		if slots[name].Held() {
			grant()
		}
	}
	// b3 leaves the queue. A second release does nothing.
	for name := range strings.FieldsSeq("b3 b1 b1 b2 a1 c1 a2 a3 a4") { //nolint:dupword // a list of values
		ss.release(slots[name])
	}
	want := "a1 a2 b1 b2 c1 a3 b4 c2 a4"
	if got := strings.Join(granted, " "); got != want || ss.slots[slotHeld] != 2 {
		t.Errorf("granted %s, want %s; %d slots are held, want 2", got, want, ss.slots[slotHeld])
	}
}

func TestSlowTasksLeaveSlotsAndMemory(t *testing.T) {
	for name, test := range map[string]struct{ bytes, first int }{"small": {0, 192}, "large": {1 << 20, 24}} {
		ss := &slotTable{limit: 256, bytesMax: 64 << 20, queues: map[*taskMethod]*poolQueue{}}
		for i := range 5 {
			method, held := &taskMethod{}, 0
			for ss.reserve(method, test.bytes, nil) != nil {
				held++
			}
			if held == 0 || (i == 0 && held != test.first) {
				t.Errorf("%s requests: task %d got %d slots", name, i, held)
			}
		}
		if ss.bytes > ss.bytesMax+runningBytes(test.bytes) {
			t.Errorf("%s requests take %d bytes", name, ss.bytes)
		}
	}
}
