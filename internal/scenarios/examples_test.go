package scenarios

import (
	"encoding/json"
	"slices"
	"testing"
)

// Protobuf's JSON quotes 64-bit numbers, but not smaller ones.
func TestNumbersMayBeQuoted(t *testing.T) {
	var got []jsonInt64
	err := json.Unmarshal([]byte(`[-7, "9007199254740993"]`), &got)
	if want := []jsonInt64{-7, 1<<53 + 1}; err != nil || !slices.Equal(got, want) {
		t.Errorf("got %v, %v; want %v", got, err, want)
	}
}
