package term

import (
	"encoding/json"
	"math"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"go.yaml.in/yaml/v4"
)

func TestYAML(t *testing.T) {
	for document, want := range map[string]string{
		`{"a":1,"b":"x: y","c":null,"d":true}`: "a: 1\nb: \"x: y\"\nc: null\nd: true\n",
		`{"list":[1,"two",[3],{"k":"v","l":[]}],"none":{},"z":"0"}`: `list:
  - 1
  - "two"
  - - 3
  - k: "v"
    l: []
none: {}
z: "0"
`,
		`[]`:                    "[]\n",
		`"text"`:                "\"text\"\n",
		`[{"a":{"b":[{}]}}]`:    "- a:\n    b:\n      - {}\n",
		`{"big":1234567890123}`: "big: 1234567890123\n",
	} {
		got, err := yamlOf([]byte(document))
		if err != nil {
			t.Errorf("%s: %v", document, err)
		}
		if diff := cmp.Diff(want, string(got)); diff != "" {
			t.Errorf("%s (-want +got):\n%s", document, diff)
		}
	}
	long := `"` + strings.Repeat("a long text ", 20) + `"`
	if got, err := yamlOf([]byte(long)); err != nil || string(got) != long+"\n" {
		t.Errorf("a long text became %q, %v", got, err)
	}
	if _, err := yamlOf([]byte(`{"a":`)); err == nil {
		t.Error("half a document: no error")
	}
}

// Keys and strings that look like other types, or need escapes, are read back unchanged.
func TestYAMLReadsBack(t *testing.T) {
	for _, text := range []string{
		"no", "Off", "y", "null", "~", "", "1e3", "007", "0x1F", "1:30", "2026-01-31", ".inf", "<<", "@type", "- a", "a: b", "a #b", " a ",
		"two\nlines\n", "\ttab\r\n", "\x00\x7f\u0085\u2028\ufeff", `"\`, "größe 🙂", strings.Repeat("long text ", 200),
	} {
		document, err := json.Marshal(map[string]any{text: []string{text}})
		if err != nil {
			t.Fatal(err)
		}
		out, err := yamlOf(document)
		if err != nil {
			t.Fatalf("%q: %v", text, err)
		}
		var got map[any]any
		if err := yaml.Unmarshal(out, &got); err != nil {
			t.Fatalf("%q: %v in\n%s", text, err, out)
		}
		if diff := cmp.Diff(map[any]any{text: []any{text}}, got); diff != "" {
			t.Errorf("%q (-want +got):\n%s", text, diff)
		}
	}
}

func TestYAMLKeepsNumbersAndOrder(t *testing.T) {
	out, err := yamlOf([]byte(`{"z":18446744073709551615,"no":-9223372036854775808,"a":9007199254740993,"7":0.25}`))
	want := "z: 18446744073709551615\n\"no\": -9223372036854775808\na: 9007199254740993\n\"7\": 0.25\n"
	if err != nil || string(out) != want {
		t.Fatalf("got %v and\n%swant\n%s", err, out, want)
	}
	var got struct {
		Z     uint64
		No, A int64
	}
	if err := yaml.Unmarshal(out, &got); err != nil || got.Z != math.MaxUint64 || got.No != math.MinInt64 || got.A != 1<<53+1 {
		t.Errorf("read back %+v, %v", got, err)
	}
}
