package protocol

import (
	"bytes"
	"sync"
	"sync/atomic"
	"unicode"
	"unicode/utf8"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
)

// tokensMax limits the memory for a program that computes the names of its buckets.
const tokensMax = 4096

// token holds a nil message pointer instead of a descriptor, because the descriptor may not exist yet
// while variables are initialized.
type token struct {
	bucket string
	value  proto.Message
}

var (
	tokens     sync.Map
	tokenCount atomic.Int64
)

// DeclareBucket records the token of a bucket. value is the nil pointer of its message. A behavior does
// not list its buckets, so exports could otherwise show their values only in binary form.
func DeclareBucket(bucket string, value proto.Message) {
	if tokenCount.Load() >= tokensMax {
		return
	}
	if _, known := tokens.LoadOrStore(token{bucket, value}, nil); !known {
		tokenCount.Add(1)
	}
}

// BucketTypes returns the types of the buckets, among the declared types that fit. Kinds may use the same name
// for different buckets, so it omits a name for which several types fit.
func BucketTypes(fits func(protoreflect.MessageDescriptor) bool) map[string]protoreflect.MessageDescriptor {
	found, ambiguous := map[string]protoreflect.MessageDescriptor{}, map[string]bool{}
	for key := range tokens.Range {
		t := key.(token)
		if md := t.value.ProtoReflect().Descriptor(); fits(md) {
			ambiguous[t.bucket] = found[t.bucket] != nil
			found[t.bucket] = md
		}
	}
	for bucket, several := range ambiguous {
		if several {
			delete(found, bucket)
		}
	}
	return found
}

// IsTextKey reports whether exports, feeds and histories show the key of a bucket entry as text.
func IsTextKey(key []byte) bool {
	return utf8.Valid(key) && !bytes.ContainsFunc(key, unicode.IsControl)
}
