package protocol

import (
	"regexp"
	"testing"

	"github.com/ringmaster/ringmaster/messages"
)

// Other systems keep IDs as idempotency keys, so their derivation must never change.
func TestIDs(t *testing.T) {
	row := &messages.Work{Id: 3, Kind: "order", Key: "7", Name: "Charge", Payload: []byte("x")}
	want := "9450639b-0646-899f-8286-4578f2860d00"
	if got := TaskIDOf("c", 2, row); got != want {
		t.Errorf("the derived ID is %s, want %s", got, want)
	}
	uuid := regexp.MustCompile(`^[0-9a-f]{8}-[0-9a-f]{4}-8[0-9a-f]{3}-[89ab][0-9a-f]{3}-[0-9a-f]{12}$`)
	seen := map[string]bool{}
	for _, id := range []string{
		TaskIDOf("c", 2, row), TaskIDOf("d", 2, row),
		NewTaskID("c", 2, 3, 4), NewTaskID("d", 2, 3, 4), NewTaskID("c", 1, 3, 4), NewTaskID("c", 2, 1, 4), NewTaskID("c", 2, 3, 1),
	} {
		if seen[id] || !uuid.MatchString(id) {
			t.Errorf("%s is not a new UUID", id)
		}
		seen[id] = true
	}
	row.Uid = "stored"
	if TaskIDOf("d", 9, row) != "stored" {
		t.Error("the stored ID is not used")
	}
}
