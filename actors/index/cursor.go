package index

import (
	"bytes"
	"encoding/base64"
	"fmt"
	"slices"
	"strings"
)

// boundMark separates the position in a cursor from its bound.
const boundMark = "."

// Cursor returns the text with which a client continues after a position.
func Cursor(position []byte) string { return base64.RawURLEncoding.EncodeToString(position) }

// BoundedCursor is [Cursor] for a page that ends among tied entries. The position precedes them all, and may be a [Prefix].
func BoundedCursor(position []byte, bound Bound) string {
	if bound == nil {
		return Cursor(position)
	}
	return Cursor(position) + boundMark + Cursor(bound)
}

// ParseCursor returns the position in a cursor. The empty text is the start.
func ParseCursor(text string) ([]byte, error) {
	position, _, err := ParseBoundedCursor(text)
	return position, err
}

// ParseBoundedCursor reverses BoundedCursor.
func ParseBoundedCursor(text string) (position []byte, bound Bound, err error) {
	first, second, bounded := strings.Cut(text, boundMark)
	position, err = base64.RawURLEncoding.DecodeString(first)
	valid := text == "" || len(position) > IDBytes
	if err == nil && bounded {
		bound, err = base64.RawURLEncoding.DecodeString(second)
		valid = len(position) >= IDBytes && bytes.HasPrefix(bound, position[:IDBytes])
	}
	if err != nil || !valid {
		return nil, nil, fmt.Errorf("%.40q is not a cursor; with a filter, continue after the value of next in the previous page", text)
	}
	return position, bound, nil
}

// CheckNotCursor fails if the key after which a list continues is the cursor of a lookup in one of the kind's indexes.
func CheckNotCursor(indexes []*Index, after string) error {
	position, _ := ParseCursor(after) // most keys are no cursors at all
	if slices.ContainsFunc(indexes, func(x *Index) bool { return bytes.HasPrefix(position, Prefix(x.ID)) }) {
		return fmt.Errorf("%.40q is the cursor of a list by an index, not a key; repeat the previous page's filter and order", after)
	}
	return nil
}
