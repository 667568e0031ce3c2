package gossip

import (
	"bytes"
	"encoding/base64"
	"encoding/hex"
	"slices"
	"strings"
	"testing"
)

func TestKeyFile(t *testing.T) {
	a := NewKey()
	b := bytes.Repeat([]byte{0xab}, 16)
	for name, text := range map[string]string{
		"written by us":     string(FormatKeys([][]byte{a, b})),
		"hex, CRLF, spaces": "# keys\r\n\r\n  " + hex.EncodeToString(a) + " \r\n" + strings.ToUpper(hex.EncodeToString(b)) + "\r\n",
	} {
		got, err := ParseKeys(text)
		if err != nil || len(got) != 2 || !bytes.Equal(got[0], a) || !bytes.Equal(got[1], b) {
			t.Errorf("%s: got %x, %v", name, got, err)
		}
	}
	for _, text := range []string{"", "# only a comment\n", EncodeKey(a) + "\nnot-a-key\n"} {
		if got, err := ParseKeys(text); err == nil || strings.Contains(err.Error(), "not-a-key") {
			t.Errorf("%q: got %x, %v; want an error without the text", text, got, err)
		}
	}
	for text, ok := range map[string]bool{
		base64.RawURLEncoding.EncodeToString(a): true,
		hex.EncodeToString(a[:24]):              true,
		hex.EncodeToString(a[:20]):              false,
		"":                                      false, "secret": false,
	} {
		if got, err := DecodeKey(text); (err == nil) != ok || (ok && !bytes.HasPrefix(a, got)) {
			t.Errorf("%q: %x, %v", text, got, err)
		}
	}
	if id := KeyID(a); !IsKeyID(id) || id == KeyID(b) || IsKeyID(hex.EncodeToString(b)) {
		t.Errorf("IDs %s and %s", KeyID(a), KeyID(b))
	}
}

func TestSetKeys(t *testing.T) {
	k := [][]byte{NewKey(), NewKey(), NewKey(), NewKey(), NewKey()}
	c, n := newConfig("n1")
	c.Keys = k[:4]
	n.start(t, c)
	for _, step := range []struct {
		about string
		do    func() error
		want  [][]byte
	}{
		{"remove from the middle", func() error { return n.RemoveKey(k[1]) }, [][]byte{k[0], k[2], k[3]}},
		{"remove an unknown key", func() error { return n.RemoveKey(k[1]) }, [][]byte{k[0], k[2], k[3]}},
		{"replace all but one", func() error { return n.SetKeys([][]byte{k[4], k[2]}) }, [][]byte{k[4], k[2]}},
		{"replace all", func() error { return n.SetKeys(k[:1]) }, k[:1]},
	} {
		if err := step.do(); err != nil {
			t.Errorf("%s: %v", step.about, err)
		}
		if got := n.Keys(); !slices.EqualFunc(got, step.want, bytes.Equal) {
			t.Errorf("%s: got %d keys %x, want %x", step.about, len(got), got, step.want)
		}
	}
	for about, keys := range map[string][][]byte{"no key": nil, "a short key": {k[0], {1, 2, 3}}} {
		if err := n.SetKeys(keys); err == nil || !bytes.Equal(n.Keys()[0], k[0]) {
			t.Errorf("%s: got %v and keys %x", about, err, n.Keys())
		}
	}
	if err := n.RemoveKey(k[0]); err == nil {
		t.Error("the key that encrypts was removed")
	}
}
