package actors

import (
	"fmt"
	"strings"

	"google.golang.org/protobuf/reflect/protoreflect"
)

// namesShownMax limits the names that a message lists; the rest are only counted.
const namesShownMax = 20

// Describe is for the engine: it returns a method's request message on one line, such as AddRequest { int64 delta }.
func Describe(m *Method) string { return DescribeMessage(m.Request.Descriptor()) }

// DescribeMessage is for the engine: it returns a message's fields on one line, by their JSON names.
func DescribeMessage(md protoreflect.MessageDescriptor) string {
	fields := make([]string, md.Fields().Len())
	for i := range fields {
		fd := md.Fields().Get(i)
		fields[i] = fieldType(fd) + " " + fd.JSONName()
	}
	if len(fields) == 0 {
		return string(md.Name()) + " {}"
	}
	return string(md.Name()) + " { " + joinLimited(fields, "; ") + " }"
}

// fieldType is the type of a field, as in a proto file.
func fieldType(fd protoreflect.FieldDescriptor) string {
	switch {
	case fd.IsMap():
		return "map<" + scalarType(fd.MapKey()) + ", " + scalarType(fd.MapValue()) + ">"
	case fd.IsList():
		return "repeated " + scalarType(fd)
	case fd.HasOptionalKeyword():
		return "optional " + scalarType(fd)
	}
	return scalarType(fd)
}

// scalarType is the type of one value of a field.
func scalarType(fd protoreflect.FieldDescriptor) string {
	switch {
	case fd.Message() != nil:
		return string(fd.Message().Name())
	case fd.Enum() != nil:
		return string(fd.Enum().Name())
	}
	return fd.Kind().String()
}

// Nearest is for the engine: it returns the candidate that is most similar to a misspelled name, or "" if none is
// close. Of equally close candidates, it returns the first.
func Nearest(name string, candidates []string) string {
	best, bestDistance := "", len(name)/3+2
	if len(name) > KindBytesMax {
		return ""
	}
	for _, candidate := range candidates {
		if len(candidate) > KindBytesMax {
			continue
		}
		if d := distance(strings.ToLower(name), strings.ToLower(candidate)); d < bestDistance && d < len(candidate) {
			best, bestDistance = candidate, d
		}
	}
	return best
}

// distance counts the insertions, deletions, replacements and swaps of neighbors between a and
// b.
func distance(a, b string) int {
	var older []int
	old := make([]int, len(b)+1)
	for j := range old {
		old[j] = j
	}
	for i := 1; i <= len(a); i++ {
		row := make([]int, len(b)+1)
		row[0] = i
		for j := 1; j <= len(b); j++ {
			replace := old[j-1]
			if a[i-1] != b[j-1] {
				replace++
			}
			row[j] = min(old[j]+1, row[j-1]+1, replace)
			if i > 1 && j > 1 && a[i-1] == b[j-2] && a[i-2] == b[j-1] {
				row[j] = min(row[j], older[j-2]+1)
			}
		}
		older, old = old, row
	}
	return old[len(b)]
}

// suggestion ends a sentence about a wrong name, and suggests a similar name if there is one.
func suggestion(name string, candidates []string) string {
	if near := Nearest(name, candidates); near != "" {
		return fmt.Sprintf(". Did you mean %q?", near)
	}
	return "."
}

// joinLimited joins names, at most namesShownMax of them.
func joinLimited(names []string, separator string) string {
	if more := len(names) - namesShownMax; more > 0 {
		return strings.Join(names[:namesShownMax], separator) + fmt.Sprintf("%sand %d more", separator, more)
	}
	return strings.Join(names, separator)
}
