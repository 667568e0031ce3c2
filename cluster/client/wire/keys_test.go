package wire

import (
	"bytes"
	"testing"
)

func TestKeyAlias(t *testing.T) {
	for bare, quoted := range map[string]string{`a`: `"a"`, `a"b\c`: `"a\"b\\c"`, `"`: `"\""`, `"a"b"`: `"\"a\"b\""`} {
		for key, other := range map[string]string{bare: quoted, quoted: bare} {
			if !bytes.Equal(KeyAlias("k", "x", key), KeyRequestID("k", "x", other).GetClient()) {
				t.Errorf("the alias of %s is not %s", key, other)
			}
		}
	}
	if KeyAlias("k", "x", `"\"a\""`) != nil {
		t.Error("a key that contains quotes is an alias of the key a")
	}
}
