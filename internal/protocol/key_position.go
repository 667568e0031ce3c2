package protocol

import (
	"strings"

	"github.com/cespare/xxhash/v2"
)

// KeyPosition implements ring.Position, for the layers below the engine too. It must never change.
func KeyPosition(key string) uint64 { return xxhash.Sum64String(KeyTag(key)) }

// KeyTag implements ring.Tag.
func KeyTag(key string) string {
	_, rest, found := strings.Cut(key, "{")
	if !found {
		return key
	}
	tag, _, found := strings.Cut(rest, "}")
	if !found || tag == "" {
		return key
	}
	return tag
}
