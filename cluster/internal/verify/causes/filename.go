package causes

import (
	"fmt"
	"hash/crc32"
	"strings"
	"unicode"

	"github.com/ringmaster/ringmaster/internal/schema"
)

// nameMax clips the names of files: keys can be too long for file names.
const nameMax = 120

// FileName returns a name for a file of a report. If name is not safe, a checksum stands for what is lost.
func FileName(name string) string {
	if safe := strings.Map(FileRune, schema.Clip(name, nameMax)); safe != name {
		return fmt.Sprintf("%s-%08x", safe, crc32.ChecksumIEEE([]byte(name)))
	}
	return name
}

// FileRune replaces characters that are not safe in a file name, a URL or a shell.
func FileRune(r rune) rune {
	if unicode.IsLetter(r) || unicode.IsDigit(r) || r == '_' || r == '.' {
		return r
	}
	return '-'
}
