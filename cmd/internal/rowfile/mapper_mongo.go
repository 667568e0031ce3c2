package rowfile

import (
	"encoding/json"
	"strconv"
	"strings"
	"time"

	"google.golang.org/protobuf/reflect/protoreflect"
)

// holdsJSON reports whether a field stores any JSON as it is.
func holdsJSON(field protoreflect.FieldDescriptor) bool {
	if field.IsMap() {
		field = field.MapValue()
	}
	return field.Message() != nil && field.Message().ParentFile().Path() == "google/protobuf/struct.proto"
}

// withoutMongoTypes replaces the objects by which MongoDB's Extended JSON marks types, such as
// {"$oid":"65a1..."}, by their values. The JSON value must be valid.
func withoutMongoTypes(value string, depth int) string {
	if (value[0] != '{' && value[0] != '[') || !strings.Contains(value, `"$`) || depth > depthMax {
		return value
	}
	var parts []string
	if value[0] == '[' {
		var elements []json.RawMessage
		_ = json.Unmarshal([]byte(value), &elements) // it is valid
		for _, element := range elements {
			parts = append(parts, withoutMongoTypes(string(element), depth+1))
		}
		return "[" + strings.Join(parts, ",") + "]"
	}
	var plain string
	for name, member := range members(value) {
		member = withoutMongoTypes(member, depth+1)
		quoted, _ := json.Marshal(name) // a string always encodes
		parts = append(parts, string(quoted)+":"+member)
		plain = mongoValue(name, member)
	}
	if len(parts) == 1 && plain != "" {
		return plain
	}
	return "{" + strings.Join(parts, ",") + "}"
}

// mongoValue returns the JSON for the member of such an object; empty if the member marks no type.
func mongoValue(name, value string) string {
	switch isString := value[0] == '"'; name {
	case "$oid", "$uuid", "$symbol":
		return value
	case "$numberInt", "$numberLong", "$numberDouble", "$numberDecimal":
		if number := strings.Trim(value, `"`); json.Valid([]byte(number)) && strings.IndexByte("-0123456789", number[0]) >= 0 {
			return number
		}
		return value // NaN or Infinity
	case "$date":
		if milliseconds, err := strconv.ParseInt(value, 10, 64); err == nil {
			return strconv.Quote(time.UnixMilli(milliseconds).UTC().Format(time.RFC3339Nano))
		} else if isString {
			return value
		}
	case "$binary":
		var binary struct{ Base64 json.RawMessage }
		if json.Unmarshal([]byte(value), &binary) == nil {
			return string(binary.Base64)
		}
	}
	return ""
}
