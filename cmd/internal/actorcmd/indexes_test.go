package actorcmd

import "testing"

func TestIndexedValuesStayText(t *testing.T) {
	for value, want := range map[string]string{"São Paulo": "São Paulo", "a ": `"a "`, "\x1b[31m\n": `"\x1b[31m\n"`} {
		if got := valueCell(value); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
