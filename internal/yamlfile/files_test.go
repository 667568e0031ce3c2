package yamlfile_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/ringmaster/ringmaster/cluster/access"
	"github.com/ringmaster/ringmaster/cmd/configfile"
)

var samples = map[string]string{
	"access.yaml": `revision: 3
tokens:
  - name: web
    hash: ` + access.HashOf("web").String() + `
    role: caller
    kinds:
      - counter
    methods: [Add]
    expires: 2099-01-31
    revoked: false
certificates:
  - name: laptop
    revoked: true
users:
  - {name: eve, revoked: true}
oidc:
  - issuer: https://login.example
    audience: shop
    claim: teams
    claims: [org]
    grants:
      - role: user
        value: buyers
        kinds: [cart]
        keys: ["{sub}"]
`,
	"node.yaml": "name: n1\njoin:\n  - a:1\nzone: z\n",
	"node.toml": "name = 'n1'\njoin = [\n  'a:1',\n]\nzone = 'z'\n",
	"node.json": "{\n  \"name\": \"n1\",\n  \"join\": [\"a:1\"],\n  \"zone\": \"z\"\n}\n",
}

// meaning describes what the product reads in a file, or why it refuses the file.
func meaning(t *testing.T, name, text string) string {
	t.Helper()
	if name != "access.yaml" {
		settings, problems, err := configfile.Parse(name, []byte(text))
		if err != nil {
			t.Fatal(err)
		}
		if len(problems) > 0 {
			return fmt.Sprintf("line %d: %s", problems[0].Line, problems[0].Text)
		}
		var all []string
		for _, s := range settings {
			all = append(all, s.Key+"="+strings.Join(s.Values, ","))
		}
		return strings.Join(all, " ") + "."
	}
	name = filepath.Join(t.TempDir(), name)
	if err := os.WriteFile(name, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	f, err := access.ReadFile(name)
	if err != nil {
		return strings.TrimPrefix(err.Error(), "access file "+name+": ")
	}
	return fmt.Sprintf("%d users, %d certificates: %v", len(f.Users), len(f.Certificates), *f)
}

const same, end, nbsp = "the same meaning", "the end of the file", "\u00a0"

// handEdits replace a text in a sample. want is the beginning of its meaning then.
var handEdits = map[string][]struct{ old, with, want string }{
	"access.yaml": {
		// Commented lines.
		{"      - counter", "#      - counter", "line 6: kinds has no value"},
		{"- counter", "- # counter", "line 7: an item of kinds has no value"},
		{"[Add]", "# [Add]", "line 8: methods has no value"},
		{"[Add]", "[\n#     Add\n    ]", "line 3: token web has an empty list"},
		{"    role: caller", "#    role: caller", "line 3: token web has no role"},
		{"    revoked: true", "#    revoked: true", "line 12: certificate laptop has no role"},
		{"  - name: laptop", "#  - name: laptop", "line 13: certificates is a list"},
		{"    audience", "#    audience", "line 17: oidc: the issuer https://login.example has no audience"},
		{"        kinds: [cart]", "#", "line 22: the grant for buyers of https://login.example has the role user, which needs kinds"},
		{"  - {name: eve", "#  - {name: eve", "0 users, 1 certificates"},
		{"      - counter", "      - counter\n#      - account", same},
		// Blank values and nulls.
		{"revision: 3", "revision:", "line 1: revision has no value"},
		{"[Add]", "null", "line 8: methods has no value"},
		{"[Add]", "~", "line 8: methods has no value"},
		{"[Add]", `""`, "line 8: methods has no value"},
		{"[Add]", "[Add, null]", "line 8: an item of methods has no value"},
		{"methods: [Add]", "keys:", "line 8: keys has no value"},
		{"methods: [Add]", "<<: {methods: }", "line 8: methods has no value"},
		{"methods: [Add]", "<<: [{methods: }]", "line 8: methods has no value"},
		{" 2099-01-31", "", "line 9: expires has no value"},
		{"revoked: false", "revoked:", "line 10: revoked has no value"},
		{"eve, revoked: true", "eve, revoked", "line 15: revoked has no value"},
		{"audience: shop", "audience:", "line 18: audience has no value"},
		{"claim: teams", "claim:", "line 19: claim has no value"},
		{"value: buyers", "value:", "line 23: value has no value"},
		{"value: buyers", "value: ''", "line 23: value has no value"},
		{`["{sub}"]`, "", "line 25: keys has no value"},
		{"users:\n", "users:\n  -\n", "line 15: an item of users has no value"},
		{" [org]", "", "1 users, 1 certificates"},
		// Repeated keys.
		{"methods: [Add]", "kinds: [cart]", "line 8: kinds is already set in line 6"},
		{end, "certificates:\n  - {name: phone, revoked: true}\n", "line 26: certificates is already set in line 11"},
		// Documents.
		{end, "---\ncertificates:\n  - {name: phone, revoked: true}\n", "line 26: a second document begins"},
		{end, "...\ncertificates: []\n", "line 27: a second document begins"},
		{end, "---\n# users: []\n", same},
		{"revision: 3", "---\n# rules\n---\nrevision: 3", same},
		// Values of another type.
		{"\n      - counter", " counter", "line 6: kinds is a list; write kinds: [counter]"},
		{`["{sub}"]`, "[{sub}]", "line 25: an item of keys is a single value; text in braces needs quotes"},
		{"revoked: false", `revoked: "true"`, "line 10: revoked is true or false"},
		{"revoked: false", "revoked: no", same},
		{"revision: 3", "revision: three", "line 1: revision is a whole number"},
		{"audience: shop", "audience: [shop]", "line 18: audience is a single value"},
		{"role: caller", "role: [caller]", same},
		{"name: laptop", "name: !env LAPTOP", "line 12: name has the tag !env"},
		{"methods:", "method:", `line 8: unknown field "method" here. Did you mean "methods"?`},
		// Spaces.
		{"role: caller", "role:" + nbsp + "caller", "line 5: the line has a no-break space"},
		{"revision: 3", "revision:" + nbsp + "3", "line 1: the line has a no-break space"},
		{"- name: laptop", "-" + nbsp + "name: laptop", "line 12: the line has a no-break space"},
		{"    methods", strings.Repeat(nbsp, 4) + "methods", "line 8: the line has a no-break space"},
		{"laptop", "laptop" + nbsp, "line 12: the line has a no-break space"},
		{"laptop", "laptop" + nbsp + "# stolen", "line 12: the line has a no-break space"},
		{"laptop", "\u200blaptop", "line 12: the line has an unusual or invisible space (U+200B)"},
		{"laptop", "laptop # was" + nbsp + "stolen" + nbsp, same},
		{"laptop", "laptop\xa0", "line 12: invalid YAML"},
		{"name: laptop", "name:laptop", "line 12: invalid YAML: write a space after the colon"},
		{"    claim:", "   claim:", "line 19: invalid YAML"},
		{"    claim:", "\tclaim:", "line 19: the line is indented with a tab"},
		{"[org]", "[org", "line 20: invalid YAML"},
		{"[org]", "*claims", "line 20: invalid YAML: unknown anchor"},
	},
	"node.yaml": {
		{"  - a:1", "#  - a:1", "name=n1 join= zone=z."},
		{"zone: z", "#zone: z", "name=n1 join=a:1."},
		{"zone: z", "zone:", "name=n1 join=a:1 zone=."},
		{"zone: z", "zone: null", "name=n1 join=a:1 zone=."},
		{"join:", "#join:", "line 3: invalid YAML"},
		{end, "name: n2\n", "line 5: name is already set in line 1"},
		{end, "---\nexpect: 3\n", "line 5: a second document begins"},
		{end, "---\n", same},
		{"name: n1", "name:" + nbsp + "n1", "line 1: the line has a no-break space"},
		{"zone: z", "zone:" + nbsp + "z", "line 4: the line has a no-break space"},
		{"  - a:1", nbsp + nbsp + "- a:1", "line 3: the line has a no-break space"},
		{"n1", "n1" + nbsp, "line 1: the line has a no-break space"},
		{"zone: z", "zone: 'z" + nbsp + "'", "name=n1 join=a:1 zone=z" + nbsp + "."},
	},
	"node.toml": {
		{"  'a:1'", "#  'a:1'", "name=n1 join= zone=z."},
		{"zone", "#zone", "name=n1 join=a:1."},
		{"'n1'", "", "line 1: invalid TOML"},
		{"'n1'", "null", "line 1: invalid TOML"},
		{"'z'", "''", "name=n1 join=a:1 zone=."},
		{end, "name = 'n2'\n", "line 6: name is already set in line 1"},
		{end, "---\nexpect = 3\n", "line 6: invalid TOML"},
		{"name =", "name" + nbsp + "=", "line 1: the line has a no-break space"},
	},
	"node.json": {
		{`  "join"`, `//  "join"`, "line 3: invalid JSON"},
		{`"z"`, "null", "name=n1 join=a:1 zone=."},
		{`"z"`, `""`, "name=n1 join=a:1 zone=."},
		{`"zone"`, `"name"`, "line 4: name is already set in line 2"},
		{end, `{"expect": 3}`, "line 6: invalid JSON"},
		{`: "n1"`, ":" + nbsp + `"n1"`, "line 2: the line has a no-break space"},
	},
}

// Each edit has its obvious meaning, or is refused with its line.
func TestHandEdits(t *testing.T) {
	for name, edits := range handEdits {
		for _, e := range edits {
			text := strings.Replace(samples[name]+end, e.old, e.with, 1)
			text = strings.TrimSuffix(text, end)
			if text == samples[name] {
				t.Fatalf("%s has no %q", name, e.old)
			}
			if e.want == same {
				e.want = meaning(t, name, samples[name])
			}
			if got := meaning(t, name, text); !strings.HasPrefix(got, e.want) {
				t.Errorf("%s with %q for %q:\ngot  %s\nwant %s", name, e.with, e.old, got, e.want)
			}
		}
	}
}
