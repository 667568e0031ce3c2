package auth

import (
	"cmp"
	"testing"

	"github.com/ringmaster/ringmaster/cluster/access"
)

func TestKeyFilter(t *testing.T) {
	filter := KeyFilter{Served: func(kind string) bool { return kind == "room" || kind == "doc" }}
	for text, want := range map[string]string{
		`{"actor":"room/doc/1","n":18446744073709551615,"fix":"see /var/lib, 3/4"}`: "",
		`{"state":{"actor":"doc/1"},"key":"doc/1"}`:                                 "",

		`{"state":{},"to":"doc/a \"b\"","n":1}`: `{"state":{},"to":"doc/(hidden)","n":1}`,
		`{"actors":["room/1","removed/1"]}`:     `{"actors":["room/1","removed/(hidden)"]}`,
		`["room/1 waits for doc/a, b"]`:         `["room/1 waits for doc/(hidden)"]`,
		`["ringmaster-topic/news/a"]`:           `["ringmaster-topic/(hidden)"]`,
		`["the topic news/a is full"]`:          `["the topic news/(hidden)"]`,
		`["9 full topics (such as a, b/c)"]`:    `["9 full topics (such as a, b/(hidden)"]`,
		`{"target":"key=a"}`:                    `{"target":"key=(hidden)"}`,

		`{"interactions":["published to news","notified room/1","asked doc.Get"]}`: "",

		`{"interactions":["published to news/a"]}`:        `{"interactions":["published to news/(hidden)"]}`,
		`{"interactions":["subscribed to room/a"]}`:       `{"interactions":["subscribed to room/(hidden)"]}`,
		`{"interactions":["unsubscribed from news/a/b"]}`: `{"interactions":["unsubscribed from news/(hidden)"]}`,
		`{"interactions":["notified removed/a"]}`:         `{"interactions":["notified removed/(hidden)"]}`,
		`{"interactions":["stopped watching removed/a"]}`: `{"interactions":["stopped watching removed/(hidden)"]}`,
		`{"from":"removed/a","to":"removed/b"}`:           `{"from":"removed/(hidden)","to":"removed/(hidden)"}`,
		`{"full_topic_names":["news","room/a"]}`:          `{"full_topic_names":["news","room/(hidden)"]}`,
	} {
		got, err := filter.Apply(&access.Identity{Kinds: []string{"room"}}, []byte(text))
		if err != nil || string(got) != cmp.Or(want, text) {
			t.Errorf("%s: got %s, %v", text, got, err)
		}
	}
}
