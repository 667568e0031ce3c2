package apitypes

import "encoding/json"

// EntriesView is the response of GET /v1/actors/{kind}/{key}?bucket: one page of a bucket, in the order of its keys.
type EntriesView struct {
	Kind    string      `json:"kind"`
	Key     string      `json:"key"`
	Bucket  string      `json:"bucket"`
	Entries []EntryView `json:"entries"`
	// NextHex is the parameter from_hex of the next page; empty on the last page.
	NextHex string `json:"next_hex,omitempty"`
}

// EntryView is an entry of a bucket.
type EntryView struct {
	// KeyHex is the key's bytes in hexadecimal. Key is the same as text, unless it is binary.
	Key    string `json:"key,omitempty"`
	KeyHex string `json:"key_hex"`
	// Bytes is the size of the stored value.
	Bytes int `json:"bytes"`
	// Value is the value in protobuf's JSON form, and Type its message type. If Value is absent or incomplete, Payload has
	// the value in base64, and Note says why.
	Type    string          `json:"type,omitempty"`
	Value   json.RawMessage `json:"value,omitempty"`
	Payload string          `json:"payload,omitempty"`
	Note    string          `json:"note,omitempty"`
}
