package logqueue

import (
	"bytes"
	"fmt"
	"log/slog"
	"net/netip"
	"net/url"
	"reflect"
	"slices"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/runtime/protoimpl"
)

// omitted replaces a value that has no copy, in a line whose author did not wait.
const omitted = "(omitted: the log is behind)"

// depthMax ends the copy of a cyclic value.
const depthMax = 32

// immutable are types whose private references never change.
var immutable = []reflect.Type{reflect.TypeFor[time.Time](), reflect.TypeFor[netip.Addr](), reflect.TypeFor[*url.Userinfo]()}

// lockFree are packages whose methods take no lock for exported data, such as that of a URL or an IP address.
var lockFree = []string{"time", "net", "net/url", "net/http", "encoding/json"}

// A snapshot copies attributes, so that they stay the same when their author continues, who may have logged an actor's state.
//
// Every copy has the type of its original, because a handler may hide secrets by their types. A snapshot copies only plain data.
// Private fields and methods may stand for a lock, and reading a map without its lock ends the process.
type snapshot struct {
	// size is about the bytes of the copies.
	size int
	// incomplete means that a value was omitted.
	incomplete bool
}

func (s *snapshot) attrs(attrs []slog.Attr) []slog.Attr {
	own := make([]slog.Attr, len(attrs))
	for i, a := range attrs {
		own[i] = s.attr(a)
	}
	return own
}

func (s *snapshot) attr(a slog.Attr) slog.Attr {
	switch a.Value.Kind() {
	case slog.KindString:
		s.size += len(a.Value.String())
	case slog.KindGroup:
		a.Value = slog.GroupValue(s.attrs(a.Value.Group())...)
	case slog.KindAny, slog.KindLogValuer:
		before := s.size
		own, ok := s.boxed(a.Value.Any(), 0)
		if !ok {
			s.size, s.incomplete, own = before, true, omitted
		}
		a.Value = slog.AnyValue(own)
	}
	return a
}

// boxed copies the value of an interface. That value itself can't change, but what it refers to can.
func (s *snapshot) boxed(value any, depth int) (own any, ok bool) {
	v := reflect.ValueOf(value)
	if value == nil || s.selfContained(v) {
		return value, true
	}
	if err, ok := value.(error); ok { // errors don't change, by convention
		s.size += len(fmt.Sprint(err)) // unlike Error, it recovers from a panic
		return err, true
	}
	to := reflect.New(v.Type()).Elem()
	ok = s.copy(to, v, depth)
	return to.Interface(), ok
}

// selfContained reports whether a value refers to nothing that can change.
func (s *snapshot) selfContained(v reflect.Value) bool {
	if slices.Contains(immutable, v.Type()) {
		return true
	}
	switch v.Kind() {
	case reflect.Pointer, reflect.Map, reflect.Slice, reflect.Interface, reflect.Func, reflect.Chan, reflect.UnsafePointer:
		return v.IsNil()
	case reflect.String:
		s.size += v.Len()
	case reflect.Array:
		for i := range v.Len() {
			if !s.selfContained(v.Index(i)) {
				return false
			}
		}
	case reflect.Struct:
		for _, field := range v.Fields() {
			if !s.selfContained(field) {
				return false
			}
		}
	}
	return true
}

// copy sets to, which is zero, to a deep copy of from. It reports whether from is plain data that fits into a queue.
func (s *snapshot) copy(to, from reflect.Value, depth int) bool {
	t := from.Type()
	s.size += int(t.Size())
	switch {
	case depth > depthMax || s.size > bytesMax:
		return false
	case t.Kind() != reflect.Struct && t.Kind() != reflect.Array && s.selfContained(from), slices.Contains(immutable, t):
		to.Set(from)
		return true
	case t.Kind() == reflect.Interface:
		own, ok := s.boxed(from.Interface(), depth+1)
		to.Set(reflect.ValueOf(own))
		return ok
	case isMessage(t):
		m, _ := reflect.TypeAssert[proto.Message](from)
		s.size += proto.Size(m)
		to.Set(reflect.ValueOf(proto.Clone(m)))
		return true
	}
	return !mayLock(t) && s.copyParts(to, from, depth+1)
}

func (s *snapshot) copyParts(to, from reflect.Value, depth int) bool {
	switch t := from.Type(); t.Kind() {
	case reflect.Pointer:
		to.Set(reflect.New(t.Elem()))
		return s.copy(to.Elem(), from.Elem(), depth)
	case reflect.Struct:
		for i := range t.NumField() {
			if !t.Field(i).IsExported() || !s.copy(to.Field(i), from.Field(i), depth) {
				return false
			}
		}
	case reflect.Map:
		to.Set(reflect.MakeMap(t))
		for key, value := range from.Seq2() {
			own := reflect.New(t.Elem()).Elem()
			if !s.selfContained(key) || !s.copy(own, value, depth) {
				return false
			}
			to.SetMapIndex(key, own)
		}
	case reflect.Slice, reflect.Array:
		return s.copyElements(to, from, depth)
	default:
		return false
	}
	return true
}

func (s *snapshot) copyElements(to, from reflect.Value, depth int) bool {
	if t := from.Type(); t.Kind() == reflect.Slice {
		if t.Elem().Kind() == reflect.Uint8 {
			s.size += from.Len()
			to.SetBytes(bytes.Clone(from.Bytes()))
			return true
		}
		to.Set(reflect.MakeSlice(t, from.Len(), from.Len()))
	}
	for i := range from.Len() {
		if !s.copy(to.Index(i), from.Index(i), depth) {
			return false
		}
	}
	return true
}

// isMessage reports whether t is a generated message. A type that embeds one has the same methods, but its clone has another type.
func isMessage(t reflect.Type) bool {
	if t.Kind() != reflect.Pointer || t.Elem().Kind() != reflect.Struct || t.Elem().NumField() == 0 {
		return false
	}
	return t.Elem().Field(0).Type == reflect.TypeFor[protoimpl.MessageState]() && t.Implements(reflect.TypeFor[proto.Message]())
}

// mayLock reports whether a type has methods, which may be the only safe way to read it.
func mayLock(t reflect.Type) bool {
	if t.Kind() == reflect.Pointer {
		t = t.Elem()
	}
	return reflect.PointerTo(t).NumMethod() > 0 && !slices.Contains(lockFree, t.PkgPath())
}
