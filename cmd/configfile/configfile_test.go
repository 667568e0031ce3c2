package configfile

import (
	"errors"
	"fmt"
	"regexp"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

// settingsText writes settings as LINE KEY=VALUE, and lists in brackets.
func settingsText(settings []Setting) string {
	var lines []string
	for _, s := range settings {
		value := strings.Join(s.Values, "|")
		if s.List {
			value = "[" + value + "]"
		}
		lines = append(lines, fmt.Sprintf("%d %s=%s", s.Line, s.Key, value))
	}
	return strings.Join(lines, "\n")
}

func TestFormats(t *testing.T) {
	for _, test := range []struct{ name, file, text, want string }{
		{
			"yaml", "a.yaml", "# comment\nlisten: :7420\njoin:\n  - n1:7422\n  - n2:7422 # second\nexpect: 3\ninsecure: yes\n",
			"2 listen=:7420\n3 join=[n1:7422|n2:7422]\n6 expect=3\n7 insecure=yes",
		},
		{
			"yaml with CRLF", "a.YML", "listen: :7420\r\nzone: 'a b'\r\njoin: [n1:1, \"n2:2\"]\r\n",
			"1 listen=:7420\n2 zone=a b\n3 join=[n1:1|n2:2]",
		},
		{"yaml with tabs between name and value", "a.yaml", "zone:\ta\nname:\t\tn1\t# comment\n", "1 zone=a\n2 name=n1"},
		{
			"yaml values that look like other types", "a.yaml", "name: 010\nzone: 1e3\ntimeout: 10:30\nweight: 0x10\n",
			"1 name=010\n2 zone=1e3\n3 timeout=10:30\n4 weight=0x10",
		},
		{"yaml anchors", "a.yaml", "name: &n x\nzone: *n\n", "1 name=x\n2 zone=x"},
		{"yaml without values", "a.yaml", "name:\nzone: ~\nlisten: \"\"\n", "1 name=\n2 zone=\n3 listen="},
		{"yaml with a document marker", "a.yaml", "---\nname: x\n...\n", "2 name=x"},
		{"only comments", "a.yaml", "# nothing\n", ""},
		{"empty", "a.yaml", "", ""},
		{"json", "a.json", "{\n\t\"name\": \"x\",\n\t\"join\": [\"n1:1\"]\n}", "2 name=x\n3 join=[n1:1]"},
		{
			"toml", "a.toml", "# comment\nlisten = \":7420\"\njoin = [\n  \"n1:7422\", " +
				"# first\n  'n2:7422',\n]\nexpect = 3\r\ninsecure = true\nmoves-max = 1_000\n",
			"2 listen=:7420\n3 join=[n1:7422|n2:7422]\n7 expect=3\n8 insecure=true\n9 moves-max=1_000",
		},
		{"toml with tabs and escapes", "a.TOML", "\tname\t=\t\"a\\\"b\"\n\"zone\" = 'c'\n", "1 name=a\"b\n2 zone=c"},
		{
			"json escapes", "a.json", `{"data-dir": "a\/b", "zone": "\ud83d\ude00",` + "\n" + `"expect"` + "\n" +
				`: 3, "insecure": true, "name": null}`, "1 data-dir=a/b\n1 zone=\U0001f600\n2 expect=3\n3 insecure=true\n3 name=",
		},
		{"json with a last comma", "a.json", `{"name": "x",}`, "1 name=x"},
		{"yaml between empty documents", "a.yaml", "---\n---\nname: x\n---\n", "3 name=x"},
		{"yaml block", "a.yaml", "name: >\n  x\n", "1 name=x"},
		{"yaml items", "a.yaml", "name: &n x\njoin:\n- *n\n- ~\n-\n", "1 name=x\n2 join=[x]"},
		{"empty toml", "a.toml", "", ""},
	} {
		t.Run(test.name, func(t *testing.T) {
			settings, problems, err := Parse(test.file, []byte(test.text))
			if diff := cmp.Diff(test.want, settingsText(settings)); diff != "" || len(problems) > 0 || err != nil {
				t.Errorf("error %v, problems %v (-want +got):\n%s", err, problems, diff)
			}
		})
	}
}

func TestProblems(t *testing.T) {
	for _, test := range []struct{ name, file, text, want string }{
		{"the same key twice", "a.yaml", "name: a\nzone: z\nname: b\n", "3: name is already set in line 1"},
		{"a table", "a.yaml", "node:\n  name: a\nlisten: {host: a, port: 1}\n", "1: node is a section\n3: listen is a section"},
		{"a list of lists", "a.yaml", "join: [[a], b]\n", "1: an item of join is not a plain value"},
		{"an ini file", "a.yaml", "\nlisten=:7420\nname=x\n", "2: write settings as NAME: VALUE"},
		{"no space after the colon", "a.yaml", "name:x\n", "1: write settings as NAME: VALUE, with a space"},
		{"no space after the second colon", "a.yaml", "name: x\nzone:y\n", "2: invalid YAML"},
		{"a tab at the start", "a.yaml", "name: x\njoin:\n\t- a\n", "3: the line is indented with a tab"},
		{"IPv6 without quotes", "a.yaml", "name: x\nlisten: [::1]:7420\n", "2: YAML does not take [::1]:7420 as text"},
		{
			"IPv6 in a list", "a.yaml", "name: x\njoin: [a:1, [fd00::1]:2]\n",
			"2: an item of join is not a plain value; put text with brackets",
		},
		{"IPv6 first in a list", "a.yaml", "name: x\njoin: [[::1]:2]\n", "2: an item of join is not a plain value; put text with brackets"},
		{"IPv6 as an item", "a.yaml", "join:\n- '[::1]:1'\n- [::2]:2\n", "3: YAML does not take [::2]:2 as text"},
		{"a wildcard", "a.yaml", "listen: *:7420\n", "1: YAML does not take *:7420 as text"},
		{"open quotes", "a.yaml", "name: x\nzone: \"y\nlisten: z\n", "2: invalid YAML"},
		{"two documents", "a.yaml", "name: x\n---\nname: y\n", "2: a second document begins"},
		{"a tag", "a.yaml", "zone: !env ZONE\njoin: !include [a]\n", "1: zone has the tag !env\n2: join has the tag !include"},
		{"json with a comment", "a.json", "{\n\t// the name\n\t\"name\": \"x\"\n}", "2: invalid JSON"},
		{"json without a comma", "a.json", "{\n\t\"name\": \"x\"\n\t\"zone\": \"y\"\n}", "3: invalid JSON"},
		{
			"json sections", "a.json", `{"node": {}, "join": [[]], "name": "a", "name": "b"}`,
			"1: node is a section\n1: an item of join\n1: name is already set",
		},
		{"the same toml key twice", "a.toml", "name = 'a'\nname = 'b'\n", "2: name is already set in line 1"},
		{"toml sections", "a.toml", "name = 'a'\n[node]\nzone = 'a'\n[[dev]]\nx.y = 1\n", "2: node is a section\n4: dev is a section"},
		{"toml tables", "a.toml", "a.b = 1\nlisten = {host = 'a'}\n", "1: a.b is a section\n2: listen is a section"},
		{"toml without quotes", "a.toml", "name = 'a'\nlisten = 127.0.0.1:7420\n", "2: invalid TOML"},
		{"yaml in a toml file", "a.toml", "name: a\n", "1: invalid TOML"},
		{"toml that ends early", "a.toml", "name = 'a'\nzone = \"b", "2: invalid TOML"},
		{"a toml key alone", "a.toml", "name = 'a'\nzone", "2: invalid TOML"},
	} {
		t.Run(test.name, func(t *testing.T) {
			_, problems, err := Parse(test.file, []byte(test.text))
			if err != nil {
				t.Fatal(err)
			}
			want := strings.Split(test.want, "\n")
			for i, p := range problems {
				if got := fmt.Sprintf("%d: %s", p.Line, p.Text); i >= len(want) || !strings.HasPrefix(got, want[i]) {
					t.Errorf("got problem %q, want %q", got, want)
				}
			}
			if len(problems) != len(want) {
				t.Errorf("got %d problems, want %d", len(problems), len(want))
			}
		})
	}
	if _, _, err := Parse("node.conf", nil); !errors.Is(err, ErrFormat) {
		t.Errorf("got %v for another extension, want ErrFormat", err)
	}
}

// Files come from anywhere: no content may crash the program.
func FuzzParse(f *testing.F) {
	f.Add("name: a\njoin: [b]\n")
	f.Add("name = 'a'\n[b]\nc.d = {e = 1}")
	f.Add("\r\r0")
	f.Add("\u2028\u2028a: b")
	lineBreak := regexp.MustCompile("\r\n|[\r\n\u0085\u2028\u2029]") // as in YAML 1.1
	f.Fuzz(func(t *testing.T, text string) {
		for _, name := range []string{"a.yaml", "a.json", "a.toml"} {
			settings, problems, err := Parse(name, []byte(text))
			if err != nil {
				t.Fatal(err)
			}
			lines := len(lineBreak.FindAllString(text, -1)) + 1
			if name == "a.toml" {
				lines = strings.Count(text, "\n") + 1
			}
			for _, p := range problems {
				if p.Line < 0 || p.Line > lines+1 {
					t.Errorf("%s: problem in line %d of %d: %s", name, p.Line, lines, p.Text)
				}
			}
			for _, s := range settings {
				if s.Line < 1 || s.Line > lines {
					t.Errorf("%s: %s is in line %d of %d", name, s.Key, s.Line, lines)
				}
			}
		}
	})
}
