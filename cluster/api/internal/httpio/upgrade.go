package httpio

import (
	"net/http"

	"golang.org/x/net/http/httpguts"
)

// Upgrades reports whether a request asks to switch to a protocol. Both headers are lists, which may span several lines.
func Upgrades(r *http.Request, protocol string) bool {
	return r.ProtoMajor == 1 && httpguts.HeaderValuesContainsToken(r.Header["Connection"], "upgrade") &&
		httpguts.HeaderValuesContainsToken(r.Header["Upgrade"], protocol)
}
