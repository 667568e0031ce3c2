// Package ulid writes and reads the IDs of nodes and stores. They have the form of a ULID: 48 bits of time in milliseconds
// and 80 random bits, as 26 digits of Crockford's base 32. IDs sort by age.
package ulid

import (
	"encoding/binary"
	"fmt"
	"io"
	"strings"
)

const (
	digits     = "0123456789ABCDEFGHJKMNPQRSTVWXYZ"
	timeDigits = 10
)

// New returns an ID for a Unix time in milliseconds.
func New(millis int64, random io.Reader) (string, error) {
	var b [16]byte
	binary.BigEndian.PutUint64(b[:8], uint64(millis)<<16)
	if _, err := io.ReadFull(random, b[6:]); err != nil {
		return "", fmt.Errorf("generate a node ID: %w", err)
	}
	hi := binary.BigEndian.Uint64(b[:8])
	lo := binary.BigEndian.Uint64(b[8:])
	var text [26]byte
	for i := len(text) - 1; i >= 0; i-- {
		text[i] = digits[lo&31]
		lo = lo>>5 | hi<<59
		hi >>= 5
	}
	return string(text[:]), nil
}

// Millis returns the Unix time of an ID in milliseconds.
func Millis(id string) (millis int64) {
	for _, digit := range id[:min(len(id), timeDigits)] {
		millis = millis*int64(len(digits)) + int64(strings.IndexRune(digits, digit))
	}
	return millis
}
