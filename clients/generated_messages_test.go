package clients_test

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"maps"
	"math"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/testing/protocmp"
	"google.golang.org/protobuf/types/known/emptypb"
	"google.golang.org/protobuf/types/known/structpb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/workflow"
	"github.com/ringmaster/ringmaster/cluster/client"
	"github.com/ringmaster/ringmaster/cluster/webhook"
	"github.com/ringmaster/ringmaster/internal/clienttypes"
	"github.com/ringmaster/ringmaster/internal/dev/specimens"
	"github.com/ringmaster/ringmaster/internal/dev/testkit"
)

type specimen = *specimens.Specimen

var (
	mirrorSet = actors.NewCommand[specimen, *emptypb.Empty]("mirror", "Set")
	mirrorGet = actors.NewQuery[*emptypb.Empty, specimen]("mirror", "Get")
	relay     = workflow.New[specimen, specimen]("relay")
)

func mirrorBehavior() *actors.Behavior {
	return actors.Define("mirror",
		actors.On(mirrorSet, func(tx *actors.Tx[specimen], m specimen) (*emptypb.Empty, error) {
			tx.State = m
			return nil, nil
		}),
		actors.Read(mirrorGet, func(v actors.View[specimen], _ *emptypb.Empty) (specimen, error) { return v.State, nil }))
}

// relayBehavior passes its input through the task that starts the run's ID.
func relayBehavior() *actors.Behavior {
	task := func(name string) actors.Task[specimen, specimen] {
		return actors.NewTask[specimen, specimen]("relay", name)
	}
	do := func(name string) actors.Option {
		worker := webhook.Worker{URL: os.Getenv(strings.ToUpper(name) + "_WORKER"), Secret: os.Getenv("WORKER_SECRET")}
		return webhook.Do(task(name), actors.TaskPolicy{MaxAttempts: 3, Backoff: 10 * time.Millisecond}, worker)
	}
	return workflow.Define(relay, func(r *workflow.Run, in specimen) (specimen, error) {
		name, _, _ := strings.Cut(r.ID(), "/")
		return workflow.Task(r, "relay", task(name), in).Get()
	}, do("Node"), do("Python"))
}

// mirrors has generated messages, each in the actor mirror/INDEX.
type mirrors struct {
	*stage
	client *client.Client
	sent   []specimen
}

// Generated messages pass through HTTP's JSON and both packages, as calls and as tasks, and come back equal. The other side has the
// nodes' type, or one with more or fewer fields. These differences are intended:
//
//   - A node refuses a field that it lacks, if the other side sets it.
//   - JSON has null both for an unset Value and for one that holds null.
//   - Python's dataclasses and protojson have no place for fields that they lack. TypeScript's objects keep them.
func (s *stage) testGeneratedMessages(t *testing.T) {
	c, err := client.Dial(limited(t), s.nodes.Addrs, client.WithToken(adminToken), client.WithTimeout(time.Minute))
	check(t, err)
	defer c.Close()
	m := &mirrors{stage: s, client: c, sent: []specimen{{}, allTexts()}}
	for seed := range uint64(60) {
		m.sent = append(m.sent, specimens.New(seed).Specimen())
	}
	for i, sent := range m.sent {
		_, err := mirrorSet.Call(t.Context(), c, strconv.Itoa(i), sent)
		check(t, err)
	}
	for name, release := range map[string]protoreflect.MessageType{
		"same": m.sent[0].ProtoReflect().Type(), "more": specimens.More(), "less": specimens.Less(),
	} {
		m.writeScripts(t, name, release)
		if name == "same" {
			t.Run("types", func(t *testing.T) { m.checkTypes(t, name) })
		}
		t.Run("HTTP/"+name, func(t *testing.T) { m.testHTTP(t, name, release) })
		t.Run("Node/"+name, func(t *testing.T) {
			m.testScript(t, "Node/"+name, s.nodes.SpareAddr(0), m.sent[0].ProtoReflect().Type(), "node", name+"/mirror.js")
		})
		t.Run("Python/"+name, func(t *testing.T) {
			m.testScript(t, "Python/"+name, s.nodes.SpareAddr(1), release, python, name+"/mirror.py")
		})
	}
}

// allTexts has each awkward text as a value and as a key.
func allTexts() specimen {
	s := &specimens.Specimen{RepeatedString: specimens.Texts, ByString: map[string]string{}}
	s.Struct = &structpb.Struct{Fields: map[string]*structpb.Value{}}
	for _, text := range specimens.Texts {
		s.ByString[text] = text
		s.Struct.Fields[text] = structpb.NewStringValue(text)
	}
	// A package must not take the entries of a Struct for unset fields.
	s.Struct.Fields["zero"] = structpb.NewNumberValue(0)
	s.Struct.Fields["negative zero"] = structpb.NewNumberValue(math.Copysign(0, -1))
	return s
}

// writeScripts fills a folder with both scripts, and with the types of a release.
func (m *mirrors) writeScripts(t *testing.T, folder string, release protoreflect.MessageType) {
	// Of the types with one name, the generator declares the first that it meets.
	first := actors.Define("first", actors.On(actors.NewCommand[number, number]("first", "Set"),
		func(*actors.Tx[number], number) (number, error) { return nil, nil }))
	first.Methods()[0].Request = release
	for file, language := range map[string]string{"api.ts": "typescript", "api.py": "python"} {
		source, err := clienttypes.Generate(language, []*actors.Behavior{first, mirrorBehavior(), relayBehavior()})
		check(t, err)
		for _, name := range []string{"addedPlainBool", "plainBool"} {
			if bytes.Contains(source, []byte(name)) != (release.Descriptor().Fields().ByJSONName(name) != nil) {
				t.Fatalf("%s/%s differs from its release in the field %s", folder, file, name)
			}
		}
		_, err = clienttypes.Save(filepath.Join(m.dir, folder, file), source)
		check(t, err)
	}
	for _, file := range []string{"mirror.ts", "mirror.py"} {
		script, err := os.ReadFile(filepath.Join(m.dir, file))
		check(t, err)
		check(t, os.WriteFile(filepath.Join(m.dir, folder, file), script, 0o600))
	}
	m.run(t, tool(t, "esbuild"), folder+"/mirror.ts", "--bundle", "--packages=external", "--format=esm", "--outdir="+folder,
		"--log-level=warning")
}

func (m *mirrors) checkTypes(t *testing.T, folder string) {
	const config = `{"extends": "../tsconfig.json", "files": ["mirror.ts"], "include": []}`
	check(t, os.WriteFile(filepath.Join(m.dir, folder, "tsconfig.json"), []byte(config), 0o600))
	m.run(t, tool(t, "tsc"), "-p", folder)
	m.run(t, "mypy", "--strict", "--cache-dir", os.DevNull, folder+"/api.py", folder+"/mirror.py")
}

func (m *mirrors) testHTTP(t *testing.T, prefix string, release protoreflect.MessageType) {
	for i, sent := range m.sent {
		key := fmt.Sprintf("HTTP-%s-%d", prefix, i)
		_, reply := m.post(t, fmt.Sprint(i, "/Get"), nil)
		read := release.New().Interface()
		check(t, protojson.UnmarshalOptions{DiscardUnknown: true}.Unmarshal(reply, read))
		request, err := protojson.MarshalOptions{UseProtoNames: i%2 == 0, UseEnumNumbers: i%3 == 0}.Marshal(read)
		check(t, err)
		m.post(t, key+"/Set", request)
		m.expectStored(t, key, knownTo(t, release, sent))
		m.post(t, key+"-verbatim/Set", reply)
		m.expectStored(t, key+"-verbatim", sent)
	}
	// A node can't tell an unset field of another release from a misspelled one.
	for _, request := range []string{`{"addedPlainString":"set"}`, `{"addedPlainString":""}`} {
		if status, reply := m.post(t, "refused/Set", []byte(request)); status != http.StatusBadRequest {
			t.Errorf("%s: got %d %s", request, status, reply)
		}
	}
}

func (m *mirrors) post(t *testing.T, path string, body []byte) (status int, reply []byte) {
	url := m.nodes.URLs[0] + "/v1/actors/mirror/" + path
	request, err := http.NewRequestWithContext(t.Context(), http.MethodPost, url, bytes.NewReader(body))
	check(t, err)
	request.Header.Set("Authorization", "Bearer "+adminToken)
	request.Header.Set("Content-Type", "application/json")
	response, err := http.DefaultClient.Do(request)
	check(t, err)
	defer response.Body.Close()
	reply, err = io.ReadAll(response.Body)
	check(t, err)
	return response.StatusCode, reply
}

// testScript runs a script, which copies each message to the key PREFIX/INDEX, and then serves tasks at an address. The fields of
// kept must come back.
func (m *mirrors) testScript(t *testing.T, prefix, address string, kept protoreflect.MessageType, program, script string) {
	ctx, cancel := context.WithCancelCause(limited(t))
	process := m.command(ctx, program, script, prefix, strconv.Itoa(len(m.sent)))
	process.Env = append(process.Env, "PYTHONPATH="+m.dir)
	process.Stderr = t.Output()
	check(t, process.Start())
	ended := make(chan error, 1)
	go func() {
		err := process.Wait()
		cancel(fmt.Errorf("%s has ended: %w", script, err))
		ended <- err
	}()
	defer func() {
		_ = process.Process.Signal(syscall.SIGTERM) // it may have ended
		check(t, <-ended)
	}()
	testkit.Poll{Every: 20 * time.Millisecond, Within: patience}.UntilNil(t, "the worker listens", func() error {
		check(t, context.Cause(ctx))
		conn, err := new(net.Dialer).DialContext(ctx, "tcp", address)
		if err != nil {
			return err
		}
		return conn.Close()
	})
	run := func(id string, input specimen) (specimen, error) {
		_, err := relay.Start(ctx, m.client, id, input)
		check(t, err)
		return relay.Wait(ctx, m.client, id)
	}
	for i, sent := range m.sent {
		key := fmt.Sprint(prefix, "/", i)
		want := knownTo(t, kept, sent)
		m.expectStored(t, key, want)
		got, err := run(key, sent)
		check(t, err)
		expectEqual(t, "the task of "+key, got, want)
	}
	if _, err := run(prefix+"/refused", nil); err == nil || !strings.Contains(err.Error(), "unknown field") {
		t.Errorf("a result with a field that the node lacks: got %v", err)
	}
}

func (m *mirrors) expectStored(t *testing.T, key string, want specimen) {
	t.Helper()
	got, err := mirrorGet.Call(t.Context(), m.client, key, nil)
	check(t, err)
	expectEqual(t, "the call for "+key, got, want)
}

// knownTo returns a message without the fields that a release lacks.
func knownTo(t *testing.T, release protoreflect.MessageType, m specimen) specimen {
	known := release.New().Interface()
	check(t, proto.UnmarshalOptions{DiscardUnknown: true}.Unmarshal(specimens.Encode(m), known))
	return specimens.As(m.ProtoReflect().Type(), known).(specimen)
}

// expectEqual compares encodings, which also tells the two zeros apart.
func expectEqual(t *testing.T, what string, got, want specimen) {
	t.Helper()
	got = withoutNullValues(proto.CloneOf(got))
	want = withoutNullValues(proto.CloneOf(want))
	if !bytes.Equal(specimens.Encode(got), specimens.Encode(want)) {
		t.Fatalf("%s has changed the message (-want +got):\n%s", what, cmp.Diff(want, got, protocmp.Transform(), cmpopts.EquateNaNs()))
	}
}

func withoutNullValues(m specimen) specimen {
	if _, null := m.GetValue().GetKind().(*structpb.Value_NullValue); null {
		m.Value = nil
	}
	for _, nested := range append(slices.Collect(maps.Values(m.GetByFixed64())), m.GetChild()) {
		if nested != nil {
			withoutNullValues(nested)
		}
	}
	return m
}
