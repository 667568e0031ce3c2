package simdriver

import (
	"slices"

	"google.golang.org/protobuf/encoding/protowire"

	"github.com/ringmaster/ringmaster/actors"
)

const (
	// textsMax limits the references of one actor, so that a long list does not fill the sample.
	textsMax = 64
	// depthMax limits the nesting of the messages that are searched.
	depthMax = 8
)

// texts adds the strings of an encoded message of any type that could be keys of actors.
func texts(list []string, message []byte) []string { return nestedTexts(list, message, depthMax) }

func nestedTexts(list []string, message []byte, depth int) []string {
	for depth > 0 && len(message) > 0 && len(list) < textsMax {
		_, wire, size := protowire.ConsumeField(message)
		if size < 0 {
			break
		}
		if wire == protowire.BytesType {
			_, _, tag := protowire.ConsumeTag(message)
			value, _ := protowire.ConsumeBytes(message[tag:])
			if len(value) <= actors.KeyBytesMax && actors.ValidateKey(string(value)) == nil && !slices.Contains(list, string(value)) {
				list = append(list, string(value))
			}
			list = nestedTexts(list, value, depth-1)
		}
		message = message[size:]
	}
	return list
}
