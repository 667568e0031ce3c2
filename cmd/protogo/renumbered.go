package protogo

import "github.com/ringmaster/ringmaster/internal/protochange"

// Renumbered compares two versions of generated code, and describes the fields and enum values
// whose numbers differ. Stored messages have only the numbers, so they would be misread.
func Renumbered(before, after []byte) []string {
	file := func(text []byte) map[string]*protochange.Code {
		return map[string]*protochange.Code{"": protochange.Parse(text)}
	}
	return protochange.Compare(file(before), file(after)).Renumbered
}
