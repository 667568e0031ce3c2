package webhook

import (
	"bytes"
	"cmp"
	"encoding/json"
	"math"
	"regexp"
	"slices"
	"strconv"
)

var numericKey = regexp.MustCompile(`"[0-9]+":`)

// inScriptOrder sorts the keys in compact JSON as JavaScript does: array indexes come first, by their number. A worker
// whose framework has parsed a request can then restore the bytes that were signed.
func inScriptOrder(text []byte) ([]byte, error) {
	if (text[0] != '{' && text[0] != '[') || !numericKey.Match(text) {
		return text, nil
	}
	members, err := membersOf(text)
	if err != nil {
		return nil, err
	}
	slices.SortStableFunc(members, func(a, b member) int { return cmp.Compare(a.rank, b.rank) })
	ordered := append(make([]byte, 0, len(text)), text[0])
	for i, m := range members {
		value, err := inScriptOrder(m.value)
		if err != nil {
			return nil, err
		}
		if i > 0 {
			ordered = append(ordered, ',')
		}
		ordered = append(append(ordered, m.label...), value...)
	}
	return append(ordered, text[len(text)-1]), nil
}

// member is an entry of an object, or an element of an array.
type member struct {
	// label is the key with its quotes and its colon, or empty in an array.
	label []byte
	value json.RawMessage
	// rank is the key's number, or notAnIndex.
	rank uint64
}

const notAnIndex = math.MaxUint32

// membersOf splits an object or an array.
func membersOf(text []byte) (members []member, err error) {
	d := json.NewDecoder(bytes.NewReader(text))
	_, err = d.Token()
	for err == nil && d.More() {
		m := member{rank: notAnIndex}
		start := d.InputOffset()
		if text[0] == '{' {
			if _, err := d.Token(); err != nil {
				return nil, err
			}
			m.label = bytes.TrimPrefix(text[start:d.InputOffset()+1], []byte(","))
			m.rank = rankOf(string(m.label[1 : len(m.label)-len(`":`)]))
		}
		err = d.Decode(&m.value)
		members = append(members, m)
	}
	return members, err
}

func rankOf(key string) uint64 {
	n, err := strconv.ParseUint(key, 10, 32)
	if err != nil || strconv.FormatUint(n, 10) != key {
		return notAnIndex
	}
	return n
}
