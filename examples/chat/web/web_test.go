package web_test

import (
	"encoding/base64"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/ringmaster/ringmaster/cluster/access"
	"github.com/ringmaster/ringmaster/examples/chat/web"
)

func TestTicketsNameOnlyTheUsersActors(t *testing.T) {
	token, _ := access.NewToken()
	backend := web.Handler(token, nil)
	const grants = `"grants":[{"keys":["ann"],"kind":"inbox","methods":["List","Open","Windows"]},` +
		`{"key_prefixes":["ann/"],"kind":"conversation","methods":["Ask","Stop","Retry","Read"]}]`
	for _, test := range []struct {
		user, path, site string
		status           int
		want             string
	}{
		{"ann", "/ticket", "same-origin", 200, grants},
		{"ann", "/ticket", "cross-site", 403, ""},
		{"ann/7", "/ticket", "same-origin", 401, ""},
		{"", "/ticket", "same-origin", 401, ""},
		{"", "/login?user=ann/7", "same-origin", 400, ""},
	} {
		r := httptest.NewRequest(http.MethodPost, test.path, nil)
		w := httptest.NewRecorder()
		r.AddCookie(&http.Cookie{Name: "demo-user", Value: test.user})
		r.Header.Set("Sec-Fetch-Site", test.site)
		backend.ServeHTTP(w, r)
		// The claims of a ticket are between its dots.
		claims, _ := base64.RawURLEncoding.DecodeString(strings.Split(w.Body.String()+".", ".")[1])
		if w.Code != test.status || !strings.Contains(string(claims), test.want) {
			t.Errorf("%+v: %d %s %s", test, w.Code, w.Body, claims)
		}
	}
}
