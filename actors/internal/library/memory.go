package library

import (
	"reflect"
	"slices"
	"strings"
)

// MemoryOf estimates the memory of a value and of all that it refers to. It stops soon after a limit.
func MemoryOf(value any, limit int) int {
	v := reflect.ValueOf(&value).Elem()
	if sized, ok := value.(Sized); ok && (v.Elem().Kind() != reflect.Pointer || !v.Elem().IsNil()) {
		return max(sized.MemoryBytes(), 0)
	}
	m := meter{seen: map[allocation]bool{}, open: []reflect.Value{v}}
	for len(m.open) > 0 && m.bytes <= limit {
		last := len(m.open) - 1
		v, m.open = m.open[last], m.open[:last]
		m.visit(v)
	}
	return m.bytes
}

// meter adds up allocations.
type meter struct {
	bytes int
	seen  map[allocation]bool
	// open has the targets of pointers that are not visited yet. Recursion would need a frame for each element of a linked list.
	open []reflect.Value
}

type allocation struct {
	address uintptr
	bytes   int
}

// add counts the target of a reference, and reports whether it is new.
func (m *meter) add(v reflect.Value, bytes int) bool {
	a := allocation{v.Pointer(), bytes}
	if a.address == 0 || m.seen[a] {
		return false
	}
	m.seen[a] = true
	m.bytes += bytes
	return true
}

// visit counts what a value refers to.
func (m *meter) visit(v reflect.Value) {
	switch t := v.Type(); v.Kind() {
	case reflect.String:
		m.visitString(v)
	case reflect.Interface:
		if !v.IsNil() {
			m.bytes += int(v.Elem().Type().Size())
			m.visit(v.Elem())
		}
	case reflect.Pointer:
		if !isShared(t.Elem()) && m.add(v, int(t.Elem().Size())) {
			m.open = append(m.open, v.Elem())
		}
	case reflect.Slice:
		if m.add(v, v.Len()*int(t.Elem().Size())) { // parts of one array would each count its capacity
			m.visitElements(v)
		}
	case reflect.Array:
		m.visitElements(v)
	case reflect.Map:
		if m.add(v, 2*v.Len()*int(t.Key().Size()+t.Elem().Size())) { // tables are about half full
			for key, value := range v.Seq2() {
				m.visit(key)
				m.visit(value)
			}
		}
	case reflect.Struct:
		m.visitFields(v)
	}
}

// visitString counts a long string once, however many nodes of a syntax tree refer to it.
func (m *meter) visitString(v reflect.Value) {
	const long = 64
	if v.Len() < long {
		m.bytes += v.Len()
	} else {
		m.add(v, v.Len())
	}
}

func (m *meter) visitElements(v reflect.Value) {
	if v.Type().Elem().Kind() <= reflect.Complex128 {
		return // numbers refer to nothing
	}
	for i := range v.Len() {
		m.visit(v.Index(i))
	}
}

// visitFields skips a struct with a lock, which other goroutines may be changing.
func (m *meter) visitFields(v reflect.Value) {
	if isShared(v.Type()) {
		return
	}
	for field := range v.Type().Fields() {
		if t := field.Type; t.PkgPath() == "sync" || (t.Kind() == reflect.Pointer && t.Elem().PkgPath() == "sync") {
			return
		}
	}
	for _, field := range v.Fields() {
		m.visit(field)
	}
}

// isShared reports whether the values of a type belong to the whole process, such as descriptors and time zones.
func isShared(t reflect.Type) bool {
	path := t.PkgPath()
	return slices.Contains([]string{"reflect", "internal/abi", "sync", "sync/atomic", "time"}, path) ||
		strings.HasPrefix(path, "google.golang.org/protobuf/internal/")
}
