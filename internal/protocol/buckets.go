package protocol

import (
	"bytes"
	"cmp"
	"maps"
	"path"
	"runtime"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"unicode"
	"unicode/utf8"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
)

// This file finds the types of a kind's buckets, for exports and feeds. Stored entries don't name their type, behaviors
// don't list their buckets, and kinds may use one name for different types. So a token belongs to the kinds that are
// defined nearest to it in the source. No turn depends on the result.

const (
	// tokensMax limits the memory for a program that computes the names of its buckets.
	tokensMax = 4096
	// callersMax is enough to get from actors.Define, through generated code and libraries, to the program's own functions.
	callersMax = 16
)

// token holds a nil message pointer instead of a descriptor, because the descriptor may not exist yet
// while variables are initialized.
type token struct {
	bucket string
	value  proto.Message
	// caller is the program counter that created the token.
	caller uintptr
}

// tokenOrigin is where and when a token was created.
type tokenOrigin struct {
	place
	// created orders the tokens by their latest creation.
	created atomic.Int64
}

// place is a line of the source.
type place struct {
	pkg, function, file string
	line                int
}

// definedKind identifies a behavior. A simulation of a deploy has two behaviors of one name.
type definedKind struct {
	name  string
	state protoreflect.MessageDescriptor
}

// definition is where a kind was defined.
type definition struct {
	// callers lead to its actors.Define, and local are the tokens that these calls had created.
	callers map[place]bool
	local   map[token]bool
}

var (
	tokens                     sync.Map // from token to *tokenOrigin
	tokenCount, tokenCreations atomic.Int64

	definitionsMu sync.Mutex
	definitions   = map[definedKind]definition{}
)

// DeclareBucket records a token for the caller of actors.NewBucket. value is the nil pointer of its message.
func DeclareBucket(bucket string, value proto.Message) {
	var caller [1]uintptr
	runtime.Callers(3, caller[:])
	t := token{bucket, value, caller[0]}
	origin, known := tokens.Load(t)
	if !known {
		if tokenCount.Load() >= tokensMax {
			return
		}
		tokenCount.Add(1)
		origin, _ = tokens.LoadOrStore(t, &tokenOrigin{place: placesOf([]uintptr{t.caller})[0]})
	}
	origin.(*tokenOrigin).created.Store(tokenCreations.Add(1))
}

// DeclareKind records the callers of actors.Define.
func DeclareKind(name string, state protoreflect.MessageDescriptor) {
	counters := make([]uintptr, callersMax)
	callers := placesOf(counters[:runtime.Callers(3, counters)])
	definitionsMu.Lock()
	defer definitionsMu.Unlock()
	d, known := definitions[definedKind{name, state}]
	if !known {
		d = definition{map[place]bool{}, map[token]bool{}}
		definitions[definedKind{name, state}] = d
	}
	running := map[string]bool{}
	for _, caller := range callers {
		d.callers[caller] = true
		running[caller.function] = caller.function != caller.pkg+".init" // which creates the variables of the whole package
	}
	// A function that defines several kinds in turn creates a token for each on the same line.
	latest, created := map[place]token{}, map[place]int64{}
	for t, origin := range allTokens {
		if at := origin.created.Load(); running[origin.function] && at > created[origin.place] {
			latest[origin.place], created[origin.place] = t, at
		}
	}
	for _, t := range latest {
		d.local[t] = true
	}
}

func allTokens(yield func(token, *tokenOrigin) bool) {
	tokens.Range(func(t, origin any) bool { return yield(t.(token), origin.(*tokenOrigin)) })
}

func placesOf(counters []uintptr) (places []place) {
	frames := runtime.CallersFrames(counters)
	for more := true; more; {
		var f runtime.Frame
		f, more = frames.Next()
		parent, name := path.Split(f.Function)
		name, _, _ = strings.Cut(name, ".")
		places = append(places, place{parent + name, f.Function, f.File, f.Line})
	}
	return places
}

// KindBucket is what a program knows about the bucket of one name in one kind, which need not use it.
type KindBucket struct {
	// Types are the types of all tokens with the name, sorted by their names.
	Types []protoreflect.MessageDescriptor
	// Own is the kind's type; nil if the source leaves that open.
	Own protoreflect.MessageDescriptor
	// Near is set if a package that takes part in the kind's definition has a token with the name.
	Near bool
}

// BucketsOf returns the buckets of a kind, from the tokens whose types fit.
func BucketsOf(name string, state protoreflect.MessageDescriptor, fits func(protoreflect.MessageDescriptor) bool) map[string]KindBucket {
	definitionsMu.Lock()
	defer definitionsMu.Unlock()
	kind, buckets := definedKind{name, state}, map[string]KindBucket{}
	// These are the types of the tokens that belong to the kind alone, and also to others.
	sole, shared := map[string][]protoreflect.MessageDescriptor{}, map[string][]protoreflect.MessageDescriptor{}
	for t, origin := range allTokens {
		md := t.value.ProtoReflect().Descriptor()
		if !fits(md) {
			continue
		}
		b := buckets[t.bucket]
		b.Types = withType(b.Types, md)
		b.Near = b.Near || definitions[kind].calledIn(func(p place) bool { return p.pkg == origin.pkg })
		buckets[t.bucket] = b
		owners := nearestKinds(t, origin.place)
		// Files share their variables, so a file counts only for a kind that it defines alone.
		inFile := narrowed(owners, func(k definedKind) bool {
			return definitions[k].calledIn(func(p place) bool { return p.file == origin.file })
		})
		if slices.Equal(inFile, []definedKind{kind}) {
			sole[t.bucket] = withType(sole[t.bucket], md)
		} else if slices.Contains(owners, kind) {
			shared[t.bucket] = withType(shared[t.bucket], md)
		}
	}
	for bucket, b := range buckets {
		for _, types := range [][]protoreflect.MessageDescriptor{sole[bucket], shared[bucket], b.Types} {
			if len(types) == 1 {
				b.Own = types[0]
			}
			if len(types) > 0 {
				break
			}
		}
		buckets[bucket] = b
	}
	return buckets
}

// nearestKinds narrows all kinds down to those of a token's function call, Go package and proto file.
func nearestKinds(t token, at place) []definedKind {
	kinds := narrowed(slices.Collect(maps.Keys(definitions)), func(k definedKind) bool { return definitions[k].local[t] })
	kinds = narrowed(kinds, func(k definedKind) bool {
		return definitions[k].calledIn(func(p place) bool { return p.pkg == at.pkg })
	})
	file := t.value.ProtoReflect().Descriptor().ParentFile()
	return narrowed(kinds, func(k definedKind) bool { return k.state.ParentFile() == file && file.Package() != "google.protobuf" })
}

// narrowed returns the kinds in a scope, or all if the scope has none.
func narrowed(kinds []definedKind, inScope func(definedKind) bool) []definedKind {
	if within := slices.DeleteFunc(slices.Clone(kinds), func(k definedKind) bool { return !inScope(k) }); len(within) > 0 {
		return within
	}
	return kinds
}

func (d definition) calledIn(scope func(place) bool) bool {
	for caller := range d.callers {
		if scope(caller) {
			return true
		}
	}
	return false
}

func withType(types []protoreflect.MessageDescriptor, md protoreflect.MessageDescriptor) []protoreflect.MessageDescriptor {
	i, found := slices.BinarySearchFunc(types, md, func(a, b protoreflect.MessageDescriptor) int {
		return cmp.Compare(a.FullName(), b.FullName())
	})
	if found {
		return types
	}
	return slices.Insert(types, i, md)
}

// IsTextKey reports whether exports, feeds and histories show the key of a bucket entry as text.
func IsTextKey(key []byte) bool {
	return utf8.Valid(key) && !bytes.ContainsFunc(key, unicode.IsControl)
}
