package actordata

import (
	"bytes"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"

	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/internal/protocol"
)

// Line is a line of an export.
type Line struct {
	// Actor has only its kind and key in the line of an entry.
	Actor Actor
	// Entry is nil in the line of an actor.
	Entry *Entry
}

// lineFields are the fields of both sorts of lines.
type lineFields struct {
	Kind        string          `json:"kind"`
	Key         string          `json:"key"`
	Version     uint64          `json:"version"`
	Entries     uint32          `json:"entries"`
	State       json.RawMessage `json:"state"`
	StateBase64 []byte          `json:"state_base64"`

	Bucket      string          `json:"bucket"`
	Entry       string          `json:"entry"`
	EntryBase64 []byte          `json:"entry_base64"`
	Type        string          `json:"type"`
	Value       json.RawMessage `json:"value"`
	ValueBase64 []byte          `json:"value_base64"`
}

// AppendActor appends the line of an actor. binary reports whether its state needed base64.
func (t *Types) AppendActor(line []byte, a Actor) (_ []byte, binary bool) {
	line = strconv.AppendUint(append(t.appendStart(line, a.Key), `,"version":`...), a.Version, 10)
	if a.Entries > 0 {
		line = strconv.AppendInt(append(line, `,"entries":`...), int64(a.Entries), 10)
	}
	state := t.toText(t.State, a.State)
	return append(state.append(line, "state"), "}\n"...), state.binary != nil
}

// AppendEntry appends the line of a bucket entry. binary reports whether its value needed base64.
func (t *Types) AppendEntry(line []byte, key string, e *Entry) (_ []byte, binary bool) {
	line = appendString(append(t.appendStart(line, key), `,"bucket":`...), e.GetBucket())
	if protocol.IsTextKey(e.GetKey()) {
		line = appendString(append(line, `,"entry":`...), string(e.GetKey()))
	} else {
		line = appendBase64(line, "entry", e.GetKey())
	}
	mt := t.entryType(e)
	value := t.toText(mt, e.GetValue())
	if value.json != nil {
		line = appendString(append(line, `,"type":`...), string(mt.Descriptor().FullName()))
	}
	return append(value.append(line, "value"), "}\n"...), value.binary != nil
}

func (t *Types) appendStart(line []byte, key string) []byte {
	return appendString(append(appendString(append(line, `{"kind":`...), t.Kind), `,"key":`...), key)
}

func (m text) append(line []byte, field string) []byte {
	if m.json != nil {
		line = append(append(append(append(line, `,"`...), field...), `":`...), m.json...)
	}
	if m.binary != nil {
		line = appendBase64(line, field, m.binary)
	}
	return line
}

func appendBase64(line []byte, field string, data []byte) []byte {
	line = append(append(append(line, `,"`...), field...), `_base64":"`...)
	return append(base64.StdEncoding.AppendEncode(line, data), '"')
}

// appendString appends valid UTF-8 as a JSON string.
func appendString(line []byte, s string) []byte {
	line = append(line, '"')
	for _, r := range s {
		switch {
		case r == '"' || r == '\\':
			line = append(line, '\\', byte(r))
		case unicode.IsControl(r):
			line = fmt.Appendf(line, `\u%04x`, r)
		default:
			line = utf8.AppendRune(line, r)
		}
	}
	return append(line, '"')
}

// KindOf returns the kind of a line of an export; "" if it is no such line.
func KindOf(line []byte) string {
	var f lineFields
	if json.Unmarshal(line, &f) != nil || f.Key == "" || (f.State == nil && f.StateBase64 == nil && f.Bucket == "") {
		return ""
	}
	return f.Kind
}

// IsLine reports whether a line has the format of an export.
func IsLine(line []byte) bool { return KindOf(line) != "" }

// ParseLine reads a line of an export of this kind.
func (t *Types) ParseLine(line []byte) (Line, error) {
	var f lineFields
	if err := protocol.CheckJSONText(line); err != nil {
		return Line{}, fmt.Errorf("the line is damaged: %w", err)
	}
	d := json.NewDecoder(bytes.NewReader(line))
	d.DisallowUnknownFields()
	if err := d.Decode(&f); err != nil {
		return Line{}, fmt.Errorf("not a line of an export: %s", jsonProblem(err))
	}
	if len(bytes.TrimSpace(line[d.InputOffset():])) > 0 {
		return Line{}, errors.New("not a line of an export: text follows the object")
	}
	if f.Kind != t.Kind {
		return Line{}, fmt.Errorf("the line has the kind %.80q, not %q", f.Kind, t.Kind)
	}
	if err := actors.ValidateKey(f.Key); err != nil {
		return Line{}, err
	}
	parsed := Line{Actor: Actor{Kind: t.Kind, Key: f.Key}}
	hasState, hasValue := f.State != nil || f.StateBase64 != nil, f.Value != nil || f.ValueBase64 != nil
	var err error
	switch {
	case hasState && f.Bucket == "" && !hasValue:
		parsed.Actor.Version, parsed.Actor.Entries = f.Version, int(f.Entries)
		parsed.Actor.State, err = t.fromText(t.State, text{f.State, f.StateBase64})
		if err != nil {
			err = fmt.Errorf("state: %w", err)
		}
	case !hasState && f.Bucket != "" && hasValue:
		parsed.Entry, err = t.parseEntry(&f)
	default:
		err = errors.New(`a line has either "state", or "bucket", "entry" and "value"`)
	}
	return parsed, err
}

func jsonProblem(err error) string {
	if wrong, ok := errors.AsType[*json.UnmarshalTypeError](err); ok {
		if wrong.Field == "" {
			return "it is not an object"
		}
		return fmt.Sprintf("%q cannot be a JSON %.40s", wrong.Field, wrong.Value)
	}
	if errors.Is(err, io.ErrUnexpectedEOF) {
		return "it ends early"
	}
	return fmt.Sprintf("%.200s", strings.TrimPrefix(err.Error(), "json: "))
}

func (t *Types) parseEntry(f *lineFields) (*Entry, error) {
	e := &Entry{Bucket: f.Bucket, Key: f.EntryBase64}
	if (f.Entry == "") == (len(f.EntryBase64) == 0) {
		return nil, errors.New(`an entry of a bucket has either "entry" or "entry_base64"`)
	}
	if f.Entry != "" {
		e.Key = []byte(f.Entry)
	}
	var mt protoreflect.MessageType
	if f.Value != nil {
		// The program's own type comes first, because the message may have been renamed. But releases up to 0.6.0 may have
		// written the value as another kind's type, and only that type gives its bytes back.
		var ok bool
		mt, ok = t.message(t.described.Buckets[f.Bucket])
		if !ok || slices.Contains(t.described.SharedBuckets[f.Bucket], f.Type) {
			mt, ok = t.message(f.Type)
		}
		if !ok {
			return nil, fmt.Errorf("the proto files of %s have no type %.80q for the bucket %.80q", t.Kind, f.Type, f.Bucket)
		}
	}
	var err error
	e.Value, err = t.fromText(mt, text{f.Value, f.ValueBase64})
	if err != nil {
		return nil, fmt.Errorf("value: %w", err)
	}
	return e, nil
}
