package webhook

import (
	"bytes"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"
)

func TestReceive(t *testing.T) {
	const body = `{"id":"1"}`
	secret := NewSecret()
	for _, test := range []struct {
		name, id, body string
		signer         Secret
		age            time.Duration
		valid          bool
	}{
		{"valid", "1", body, secret, 0, true},
		{"other secret", "1", body, NewSecret(), 0, false},
		{"other ID", "2", body, secret, 0, false},
		{"other body", "1", body + " ", secret, 0, false},
		{"old", "1", body, secret, time.Hour, false},
		{"from the future", "1", body, secret, -time.Hour, false},
	} {
		r := httptest.NewRequestWithContext(t.Context(), http.MethodPost, "/", strings.NewReader(test.body))
		test.signer.Sign(r.Header, "1", time.Now().Add(-test.age), []byte(body))
		r.Header.Set(headerID, test.id)
		if _, err := Receive(r, secret); (err == nil) != test.valid {
			t.Errorf("%s: error %v", test.name, err)
		}
	}
}

func TestParseSecret(t *testing.T) {
	want := NewSecret()
	for _, text := range []string{want.Text(), " " + want.Text() + "\r\n", strings.TrimPrefix(want.Text(), secretPrefix)} {
		if got, err := ParseSecret(text); err != nil || !bytes.Equal(got, want) {
			t.Errorf("ParseSecret(%q) = %x, %v", text, got, err)
		}
	}
	for _, text := range []string{"", "password", make(Secret, 23).Text(), make(Secret, 65).Text()} {
		if _, err := ParseSecret(text); err == nil {
			t.Errorf("ParseSecret(%q) succeeded", text)
		}
	}
}
