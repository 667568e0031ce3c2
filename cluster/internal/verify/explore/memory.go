package explore

import (
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"
)

// memory is a sample of the values that were seen in one place.
type memory struct {
	texts   sample[string]
	numbers sample[int64]
}

// add remembers the value of a field.
func (m *memory) add(r *rand.Rand, l leaf) {
	switch v := l.value.Interface().(type) {
	case string:
		m.texts.add(r, l.path, v)
	case []byte:
		if utf8.Valid(v) {
			m.texts.add(r, l.path, string(v))
		}
	default:
		if n, ok := numberOf(l.value); ok {
			m.numbers.add(r, l.path, n)
		}
	}
}

// pathOf returns the path of a remembered value that equals that of a field; "" if there is none.
// Small numbers are equal by chance.
func (m *memory) pathOf(l leaf) string {
	if text, ok := l.value.Interface().(string); ok {
		return m.texts.pathOf(text)
	}
	if n, _ := numberOf(l.value); uint64(n) > 9 {
		return m.numbers.pathOf(n)
	}
	return ""
}

// addWords remembers the words and numbers of a text.
func (m *memory) addWords(r *rand.Rand, text string) {
	for word := range strings.FieldsFuncSeq(text, func(c rune) bool {
		return !unicode.IsLetter(c) && !unicode.IsDigit(c) && c != '-' && c != '_'
	}) {
		if n, err := strconv.ParseInt(word, 10, 64); err == nil {
			m.numbers.add(r, "", n)
		} else {
			m.texts.add(r, "", word)
		}
	}
}

// sample holds up to sampleMax different values.
type sample[T comparable] []seen[T]

const sampleMax = 48

// seen is a value and the path of the field that had it.
type seen[T comparable] struct {
	value T
	path  string
}

// add adds a value. In a full sample, it replaces a random one, or none if r is nil.
func (s *sample[T]) add(r *rand.Rand, path string, value T) {
	switch v := (seen[T]{value, path}); {
	case slices.Contains(*s, v):
	case len(*s) < sampleMax:
		*s = append(*s, v)
	case r != nil:
		(*s)[r.IntN(sampleMax)] = v
	}
}

func (s sample[T]) pathOf(value T) string {
	if i := slices.IndexFunc(s, func(v seen[T]) bool { return v.value == value }); i >= 0 {
		return s[i].path
	}
	return ""
}

// at returns the values with a path.
func (s sample[T]) at(path string) sample[T] {
	return slices.DeleteFunc(slices.Clone(s), func(v seen[T]) bool { return v.path != path })
}

// draw returns a value for a field, usually one of a field with the same name if there is any.
func (s sample[T]) draw(r *rand.Rand, path string) (value T, ok bool) {
	if len(s) == 0 {
		return value, false
	}
	value = oneOf(r, s).value
	if r.IntN(4) > 0 {
		name := path[strings.LastIndexByte(path, '.'):]
		matches := 0
		for _, v := range s {
			if strings.HasSuffix(v.path, name) {
				matches++
				if r.IntN(matches) == 0 {
					value = v.value
				}
			}
		}
	}
	return value, true
}
