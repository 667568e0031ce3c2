package protocol

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/ringmaster/ringmaster/messages"
)

const (
	// ClaimBytesMax limits the names and values of a caller's claims: the facts that each call carries
	// about its caller besides the name.
	ClaimBytesMax = 4 << 10
	// SubjectBytesMax limits the name of an end user, which is stored with each turn.
	SubjectBytesMax = 256
	// overhead is added to the size of each name and value, so that empty strings count.
	overhead = 4
)

// CheckSubject returns the mistake in the name of an end user, as the rest of a sentence.
func CheckSubject(name string) error {
	switch {
	case name == "":
		return errors.New("is empty")
	case len(name) > SubjectBytesMax:
		return fmt.Errorf("has %d bytes; the limit is %d", len(name), SubjectBytesMax)
	case !utf8.ValidString(name) || strings.ContainsFunc(name, unicode.IsControl):
		return errors.New("is not printable UTF-8")
	}
	return nil
}

// CheckClaims rejects claims that a call cannot carry. Its errors begin with "claims".
func CheckClaims(claims map[string][]string) error {
	size := 0
	for name, values := range claims {
		for _, text := range append([]string{name}, values...) {
			if !utf8.ValidString(text) {
				return errors.New("claims are not valid UTF-8")
			}
			size += len(text) + overhead
		}
	}
	if size > ClaimBytesMax {
		return fmt.Errorf("claims have %d bytes; the limit is %d", size, ClaimBytesMax)
	}
	return nil
}

// noClaims is shared by all callers without claims.
var noClaims = &messages.CallerClaims{}

// EncodeClaims returns the value of Call.claims, which is never nil and must not be changed.
func EncodeClaims(endUser bool, claims map[string][]string) *messages.CallerClaims {
	if !endUser && len(claims) == 0 {
		return noClaims
	}
	m := &messages.CallerClaims{EndUser: endUser}
	for _, name := range slices.Sorted(maps.Keys(claims)) {
		m.Claims = append(m.Claims, &messages.CallerClaim{Name: name, Values: slices.Clone(claims[name])})
	}
	return m
}

// TicketGrant is what a ticket allows in one kind.
type TicketGrant struct {
	Kind string `json:"kind"`
	// The holder may use the actors whose key is one of Keys, or continues one of KeyPrefixes.
	Keys        []string `json:"keys,omitempty"`
	KeyPrefixes []string `json:"key_prefixes,omitempty"`
	// Methods and ReadState are as in the ticket, for these actors only.
	Methods   []string `json:"methods,omitempty"`
	ReadState bool     `json:"read_state,omitempty"`
}
