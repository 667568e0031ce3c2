package protogo

import "github.com/ringmaster/ringmaster/internal/schema"

// Renumbered compares two versions of generated code, and describes the fields and enum values
// whose numbers differ. Stored messages have only the numbers, so they would be misread.
func Renumbered(before, after []byte) []string {
	file := func(text []byte) map[string]*schema.Code {
		return map[string]*schema.Code{"": schema.ParseCode(text)}
	}
	return schema.CompareCode(file(before), file(after)).Renumbered
}
