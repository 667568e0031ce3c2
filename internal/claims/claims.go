// Package claims encodes what a call carries about its caller besides the name.
package claims

import (
	"maps"
	"slices"

	"github.com/ringmaster/ringmaster/messages"
)

// none is shared by all callers without claims.
var none = &messages.CallerClaims{}

// Encode returns the value of Call.claims, which is never nil and must not be changed.
func Encode(endUser bool, claims map[string][]string) *messages.CallerClaims {
	if !endUser && len(claims) == 0 {
		return none
	}
	m := &messages.CallerClaims{EndUser: endUser}
	for _, name := range slices.Sorted(maps.Keys(claims)) {
		m.Claims = append(m.Claims, &messages.CallerClaim{Name: name, Values: slices.Clone(claims[name])})
	}
	return m
}
