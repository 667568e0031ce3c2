package api_test

import (
	"encoding/json"
	"net/http"
	"testing"

	"github.com/ringmaster/ringmaster/cluster/api"
)

// A form can be built from the schema: every type that a method uses is in it.
func TestSchemaIsComplete(t *testing.T) {
	n := start(t)
	var kinds api.KindsView
	if err := json.Unmarshal([]byte(n.do(http.MethodGet, "/v1/kinds", "").body), &kinds); err != nil || len(kinds.Kinds) == 0 {
		t.Fatalf("kinds: %v, %v", kinds, err)
	}
	for _, k := range kinds.Kinds {
		var s api.SchemaView
		err := json.Unmarshal([]byte(n.do(http.MethodGet, "/v1/schema?kind="+k.Kind, "").body), &s)
		if err != nil || len(s.Methods) != len(k.Methods) {
			t.Fatalf("%s: %d of %d methods, %v", k.Kind, len(s.Methods), len(k.Methods), err)
		}
		for name, m := range s.Messages {
			for _, f := range m.Fields {
				if _, known := s.Messages[f.Message]; f.Message != "" && f.WellKnown == "" && !known {
					t.Errorf("%s: %s.%s has the unknown type %s", k.Kind, name, f.Name, f.Message)
				}
				if f.Enum != "" && len(s.Enums[f.Enum]) == 0 {
					t.Errorf("%s: %s.%s has the unknown enum %s", k.Kind, name, f.Name, f.Enum)
				}
			}
		}
		for _, m := range s.Methods {
			if _, known := s.Messages[m.Request]; !known || m.GoRequest == "" {
				t.Errorf("%s.%s: the request %s (%s) is unknown", k.Kind, m.Name, m.Request, m.GoRequest)
			}
		}
	}
	if p := n.problem(n.do(http.MethodGet, "/v1/schema?kind=nothing", "")); p.Code != "not_found" {
		t.Errorf("unknown kind: %+v", p)
	}
}
