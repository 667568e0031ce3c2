package protocol_test

import (
	"encoding/json"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/ringmaster/ringmaster/internal/protocol"
)

func TestJSONTextIsRefusedIfDecodingAltersIt(t *testing.T) {
	parts := rapid.SampledFrom([]string{`a`, `😀`, "\xff", `\\`, `\"`, `\n`, `\u00e9`, `\ud83d`, `\uD83E`, `\ude00`, `ud83d`})
	rapid.Check(t, func(t *rapid.T) {
		text := []byte(`"` + strings.Join(rapid.SliceOfN(parts, 0, 5).Draw(t, "parts"), "") + `"`)
		var decoded string
		if err := json.Unmarshal(text, &decoded); err != nil {
			t.Fatal(err)
		}
		if err := protocol.CheckJSONText(text); (err != nil) != strings.Contains(decoded, "\ufffd") {
			t.Errorf("%s decodes to %q, but the check says: %v", text, decoded, err)
		}
	})
}

func TestMalformedEscapesAreLeftToTheDecoder(t *testing.T) {
	for _, text := range []string{`"\`, `"\u`, `"\ud83`, `"\uzzzz"`, `"\ufffd"`} {
		if err := protocol.CheckJSONText([]byte(text)); err != nil {
			t.Errorf("%s: %v", text, err)
		}
	}
}
