package ulid

import (
	"bytes"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

func TestIDsSortByAge(t *testing.T) {
	random := bytes.NewReader(bytes.Repeat([]byte{0xff}, 30))
	var ids []string
	for _, millis := range []int64{0, 1, 1_700_000_000_000} {
		id, err := New(millis, random)
		if err != nil {
			t.Fatal(err)
		}
		if got := Millis(id); got != millis {
			t.Errorf("%s has the time %d, want %d", id, got, millis)
		}
		ids = append(ids, id)
	}
	want := []string{
		"0000000000" + strings.Repeat("Z", 16),
		"0000000001" + strings.Repeat("Z", 16),
		"01HF7YAT00" + strings.Repeat("Z", 16),
	}
	if diff := cmp.Diff(want, ids); diff != "" {
		t.Errorf("IDs (-want +got):\n%s", diff)
	}
	if _, err := New(0, random); err == nil {
		t.Errorf("an ID was created without randomness")
	}
}
