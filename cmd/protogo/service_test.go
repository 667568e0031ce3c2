package protogo_test

import (
	"strings"
	"testing"
	"testing/fstest"

	"github.com/ringmaster/ringmaster/cmd/protogo"
)

func TestServices(t *testing.T) {
	const (
		options = `import "ringmaster/options.proto"; `
		add     = ` rpc Add(M) returns (M); }`
		keyed   = options + `service Counter { rpc Add(K) returns (M); } message K `
		key     = ` [(ringmaster.actor.key) = true]; `
		none    = "no service code"
	)
	for _, test := range []struct{ source, want string }{
		{`service Counter {` + add, `Add(ctx context.Context, key string, req *M, options ...actors.CommandOption) (*M, error)`},
		{`service Counter {` + add, `CounterActorKind = "counter"`},
		{`service HTTPSessionV2Service {` + add, `HTTPSessionV2ActorKind = "http_session_v2"`},
		{`service Service {` + add, `ServiceActorKind = "service"`},
		{options + `service Counter { option (ringmaster.actor.kind) = "my-tally";` + add, `CounterActorKind = "my-tally"`},
		{
			`service Counter { rpc get_all(M) returns (M) { option idempotency_level = NO_SIDE_EFFECTS; } }`,
			`CounterGetAllQuery = actors.NewQuery[*M, *M](CounterActorKind, "get_all")`,
		},
		{
			`import "google/protobuf/empty.proto"; service Counter { rpc Add(M) returns (google.protobuf.Empty); }`,
			`NewCommand[*M, *emptypb.Empty]`,
		},
		{
			options + `service C { rpc Add(M) returns (M) { option (ringmaster.actor.internal) = true; } }`,
			`CAddCommand = actors.NewInternalCommand[*M, *M]`,
		},
		{keyed + `{ int32 n = 1; optional string user_id = 2` + key + `}`, `req.GetUserId(), req`},

		{`service Feed { rpc Follow(M) returns (stream M); }`, none},
		{options + `service Payments { option (ringmaster.actor.ignore) = true;` + add, none},

		{options + "service Feed {\n  rpc Follow(M) returns (stream M); }", "shop.proto:4:3: Feed.Follow: methods of actors cannot stream"},
		{
			options + `service Feed { rpc Follow(M) returns (stream M) { option (ringmaster.actor.live) = "Get"; } }`,
			`must name a query of Feed, and "Get" is none`,
		},
		{
			options + `service Feed { rpc Follow(M) returns (stream M) { option (ringmaster.actor.live) = "Put"; ` +
				`} rpc Put(M) returns (M); }`, "Put is a command",
		},
		{
			options + `service Feed { rpc Follow(M) returns (M) { option (ringmaster.actor.live) = "Get"; ` +
				`} rpc Get(M) returns (M) { option (ringmaster.actor.query) = true; } }`,
			"declare it as rpc Follow(M) returns (stream M)",
		},
		{options + `service Counter {}`, "has no methods"},
		{`service RingService {` + add, `shop.proto:3:1: RingService: the kind "ring" is reserved`},
		{options + `service Counter { option (ringmaster.actor.kind) = "Tally";` + add, `"Tally" is not a name`},
		{options + `service Counter { option (ringmaster.actor.key_header) = "Cart Id";` + add, "not a header name"},
		{options + `service Counter { option (ringmaster.actor.key_header) = "Authorization";` + add, "is reserved"},
		{
			options + `service C { rpc Get(M) returns (M) { option (ringmaster.actor.query) = true; ` +
				`option (ringmaster.actor.internal) = true; } }`, "cannot be internal",
		},
		{`service Counter { rpc _add(M) returns (M); }`, "starts with a letter"},
		{`service Counter { option (ringmaster.actor.kind) = "a";` + add, `import "ringmaster/options.proto"`},
		{keyed + `{ int64 id = 1` + key + `}`, "K.id: a key field must be a single string"},
		{keyed + `{ repeated string id = 1` + key + `}`, "must be a single string"},
		{keyed + `{ oneof o { string id = 1` + key + `} }`, "outside a oneof"},
		{keyed + `{ string a = 1` + key + `string b = 2` + key + `}`, "K.b: a is already the key field"},
		{`message CounterAddCommand {} service Counter {` + add, "both need the Go name CounterAddCommand"},
		{`service Counter {` + add + ` service CounterService {` + add, "CounterService and Counter both need"},
	} {
		root := fstest.MapFS{"shop.proto": proto(`option go_package = "example.com/shop"; message M {}`, test.source)}
		got := none
		if files, err := protogo.Generate(t.Context(), root, "example.com/shop", "shop.proto"); err != nil {
			got = err.Error()
		} else if len(files) > 1 {
			got = string(files[1].Content)
		}
		if !strings.Contains(got, test.want) {
			t.Errorf("%s\nwant %s\ngot %s", test.source, test.want, got)
		}
	}
}
