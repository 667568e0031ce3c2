package webhook

import "testing"

func TestKeysAreInScriptOrder(t *testing.T) {
	for text, want := range map[string]string{
		`{"b":{},"a":[]}`: `{"b":{},"a":[]}`,
		`{"":0,"-1":0,"01":0,"10":0,"9":-0,"a":1e-7}`: `{"9":-0,"10":0,"":0,"-1":0,"01":0,"a":1e-7}`,
		`{"a":0,"4294967295":0,"4294967294":0}`:       `{"4294967294":0,"a":0,"4294967295":0}`,
		`{"\u003c\",":[null,{"a":"\"1\":","0":[]}]}`:  `{"\u003c\",":[null,{"0":[],"a":"\"1\":"}]}`,
	} {
		if got, err := inScriptOrder([]byte(text)); err != nil || string(got) != want {
			t.Errorf("%s: got %s and %v, want %s", text, got, err, want)
		}
	}
}
