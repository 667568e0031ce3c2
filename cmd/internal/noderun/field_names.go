package noderun

import (
	"reflect"
	"regexp"

	"github.com/ringmaster/ringmaster/cluster"
)

// fieldAndFlag is how package cluster names a setting, as in "Listen (--listen)".
var fieldAndFlag = regexp.MustCompile(`\b([A-Z][A-Za-z]+) \((--[a-z-]+)\)`)

// WithoutFieldNames removes the names of cluster.Config's fields from a message, and leaves their flags.
func WithoutFieldNames(message string) string {
	return fieldAndFlag.ReplaceAllStringFunc(message, func(setting string) string {
		names := fieldAndFlag.FindStringSubmatch(setting)
		if _, isField := reflect.TypeFor[cluster.Config]().FieldByName(names[1]); isField {
			return names[2]
		}
		return setting
	})
}
