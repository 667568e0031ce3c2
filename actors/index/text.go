package index

import (
	"bytes"
	"encoding/base64"
	"encoding/binary"
	"errors"
	"fmt"
	"math"
	"strconv"
	"strings"
	"time"

	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/reflect/protoreflect"
)

// parseValue converts a value of a filter to its form in entries.
func parseValue(fd protoreflect.FieldDescriptor, text string) ([]byte, error) {
	switch fd.Kind() {
	case protoreflect.StringKind:
		return parseText([]byte(text))
	case protoreflect.BytesKind:
		data, err := base64.StdEncoding.DecodeString(text)
		if err != nil {
			return nil, errors.New("use base64")
		}
		return parseText(data)
	case protoreflect.MessageKind:
		t, err := time.Parse(time.RFC3339, text)
		if err != nil {
			t, err = time.Parse(time.DateOnly, text)
		}
		return appendTime(nil, t.Unix(), uint32(t.Nanosecond())), advise(err, "a time such as 2030-01-31T12:00:00Z")
	case protoreflect.BoolKind:
		is, err := strconv.ParseBool(text)
		return appendUint(nil, protowire.EncodeBool(is)), advise(err, "true or false")
	case protoreflect.EnumKind:
		return parseEnum(fd.Enum().Values(), text)
	case protoreflect.FloatKind, protoreflect.DoubleKind:
		f, err := strconv.ParseFloat(text, floatBits(fd))
		if math.IsNaN(f) {
			err = strconv.ErrSyntax
		}
		return appendFloat(nil, f), advise(err, "a number")
	case protoreflect.Uint32Kind, protoreflect.Uint64Kind, protoreflect.Fixed32Kind, protoreflect.Fixed64Kind:
		n, err := strconv.ParseUint(text, 10, 64)
		return appendUint(nil, n), advise(err, "an unsigned integer of at most 64 bits")
	default:
		n, err := strconv.ParseInt(text, 10, 64)
		return appendInt(nil, n), advise(err, "an integer of at most 64 bits")
	}
}

// advise replaces a parser's error with what the user should write.
func advise(err error, valid string) error {
	if err != nil {
		return errors.New("use " + valid)
	}
	return nil
}

func parseText(text []byte) ([]byte, error) {
	if len(text) > TextBytesMax {
		return nil, fmt.Errorf("it has %d bytes, and the limit is %d", len(text), TextBytesMax)
	}
	return appendText(nil, text), nil
}

func parseEnum(values protoreflect.EnumValueDescriptors, text string) ([]byte, error) {
	if v := values.ByName(protoreflect.Name(text)); v != nil {
		return appendInt(nil, int64(v.Number())), nil
	}
	names := make([]string, values.Len())
	for i := range names {
		names[i] = string(values.Get(i).Name())
	}
	n, err := strconv.ParseInt(text, 10, 32)
	return appendInt(nil, n), advise(err, strings.Join(names, ", ")+" or a number")
}

func floatBits(fd protoreflect.FieldDescriptor) int {
	if fd.Kind() == protoreflect.FloatKind {
		return 32
	}
	return 64
}

// Values returns the indexed values of an encoded state as text; empty for a field without a
// value. A text of more than TextBytesMax bytes is cut off and ends with an ellipsis. The value of a list is
// the element that a lookup has selected, or else the first one.
func (x *Index) Values(state []byte) []string {
	values := make([]string, len(x.Fields))
	for i, f := range x.Fields {
		if value := appendField(nil, f, state); value[0] == present {
			values[i] = formatValue(x.descriptors[i], value[1:])
		}
	}
	if x.element != nil {
		values[0] = *x.element
	}
	return values
}

func isText(fd protoreflect.FieldDescriptor) bool {
	return fd.Kind() == protoreflect.StringKind || fd.Kind() == protoreflect.BytesKind
}

func formatValue(fd protoreflect.FieldDescriptor, value []byte) string {
	if isText(fd) {
		return formatText(fd, bytes.ReplaceAll(value[:len(value)-len(textEnd)], []byte{0, 0xff}, []byte{0}))
	}
	n := binary.BigEndian.Uint64(value)
	signed := int64(n ^ signBit)
	switch fd.Kind() {
	case protoreflect.MessageKind:
		return time.Unix(signed, int64(binary.BigEndian.Uint32(value[8:]))).UTC().Format(time.RFC3339Nano)
	case protoreflect.BoolKind:
		return strconv.FormatBool(n != 0)
	case protoreflect.FloatKind, protoreflect.DoubleKind:
		bits := n ^ signBit
		if n < signBit {
			bits = ^n
		}
		return strconv.FormatFloat(math.Float64frombits(bits), 'g', -1, floatBits(fd))
	case protoreflect.Uint32Kind, protoreflect.Uint64Kind, protoreflect.Fixed32Kind, protoreflect.Fixed64Kind:
		return strconv.FormatUint(n, 10)
	case protoreflect.EnumKind:
		if v := fd.Enum().Values().ByNumber(protoreflect.EnumNumber(signed)); v != nil {
			return string(v.Name())
		}
		fallthrough
	default:
		return strconv.FormatInt(signed, 10)
	}
}

func formatText(fd protoreflect.FieldDescriptor, text []byte) string {
	ellipsis := ""
	if len(text) > TextBytesMax {
		text, ellipsis = text[:TextBytesMax], "…"
	}
	if fd.Kind() == protoreflect.BytesKind {
		return base64.StdEncoding.EncodeToString(text) + ellipsis
	}
	return strings.ToValidUTF8(string(text), "") + ellipsis
}
