package cluster

import (
	"context"
	"errors"
	"io"
	"net"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/metadata"
	reflectionpb "google.golang.org/grpc/reflection/grpc_reflection_v1"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/anypb"
	"google.golang.org/protobuf/types/known/durationpb"
	"google.golang.org/protobuf/types/known/timestamppb"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/internal/dev/testkit"
	"github.com/ringmaster/ringmaster/internal/sched"
	"github.com/ringmaster/ringmaster/messages/runpb"
)

// runClient calls WorkflowService with grpc-go.
type runClient struct {
	*grpc.ClientConn
	t *testing.T
}

func startRunClient(t *testing.T) runClient {
	cfg := testConfig(t)
	cfg.Behaviors = []*actors.Behavior{reviewBehavior()}
	conn, err := dialGRPC(startLocal(t, 1, cfg).Addrs()[0])
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = conn.Close() })
	return runClient{conn, t}
}

func (c runClient) must(err error) {
	c.t.Helper()
	if err != nil {
		c.t.Fatal(err)
	}
}

func (c runClient) pack(m proto.Message) *anypb.Any {
	packed, err := anypb.New(m)
	c.must(err)
	return packed
}

func (c runClient) start(id, text string, wait time.Duration) *runpb.StartRunRequest {
	return &runpb.StartRunRequest{Kind: "review", Id: id, Input: c.pack(wrapperspb.String(text)), Wait: durationpb.New(wait)}
}

// expect checks the status of the run that an RPC returns.
func (c runClient) expect(ctx context.Context, method string, request proto.Message, want string) *runpb.Info {
	c.t.Helper()
	info := &runpb.Info{}
	if err := c.Invoke(ctx, workflowService+method, request, info); err != nil || !strings.HasPrefix(info.GetStatus(), want) {
		c.t.Errorf("%s %v: got %v, %v; want %s", method, request, info, err, want)
	}
	return info
}

func TestWorkflowsOverGRPC(t *testing.T) {
	testkit.Slow(t)
	inVirtualTime(t, testWorkflowsOverGRPC)
}

func testWorkflowsOverGRPC(t *testing.T) {
	c := startRunClient(t)
	ctx := within(t, 2*patience)
	if info := c.expect(ctx, "StartRun", c.start("a", "quick", time.Minute),
		"completed"); !proto.Equal(info.GetResult(), c.pack(wrapperspb.String("fine"))) {
		t.Errorf("the result: %v", info)
	}
	c.expect(ctx, "StartRun", c.start("b", "spam", time.Minute), "failed")
	c.expect(ctx, "StartRun", c.start("c", "text", 0), "running")
	c.expect(within(t, 2*time.Second), "StartRun", c.start("d", "text", time.Hour), "running") // answered before the deadline
	c.expect(ctx, "CancelRun", &runpb.CancelRunRequest{Kind: "review", Id: "d"}, "")
	c.expect(ctx, "GetRun", &runpb.GetRunRequest{Kind: "review", Id: "d", Wait: durationpb.New(time.Minute)}, "canceled")

	stream, err := c.NewStream(ctx, &grpc.StreamDesc{ServerStreams: true}, workflowService+"FollowRun")
	c.must(err)
	info := &runpb.Info{}
	c.must(errors.Join(stream.SendMsg(&runpb.FollowRunRequest{Kind: "review", Id: "c"}), stream.CloseSend(), stream.RecvMsg(info)))
	signal := &runpb.SignalRunRequest{
		Kind: "review", Id: "c", Name: "Decide", Message: c.pack(wrapperspb.String("yes")), IdempotencyKey: "once",
	}
	c.expect(ctx, "SignalRun", signal, "")
	for err == nil {
		err = stream.RecvMsg(info)
	}
	if !errors.Is(err, io.EOF) || info.GetStatus() != "completed" {
		t.Errorf("the stream ended with %v after %v", err, info)
	}
	c.expect(ctx, "SignalRun", signal, "") // without the key, the run would reject it

	timeline, page := &runpb.Timeline{}, &runpb.ListRunsResponse{}
	c.must(c.Invoke(ctx, workflowService+"GetTimeline", &runpb.GetTimelineRequest{Kind: "review", Id: "c", Offset: 1}, timeline))
	if steps := timeline.GetSteps(); len(steps) != 1 || !proto.Equal(steps[0].GetResult(), signal.GetMessage()) {
		t.Errorf("the timeline: %v", timeline)
	}
	list := &runpb.ListRunsRequest{
		Kind: "review", Statuses: []string{"completed"}, Before: timestamppb.New(time.Now().Add(time.Hour)), Limit: 1,
	}
	for _, want := range []string{"c", "a"} {
		c.must(c.Invoke(ctx, workflowService+"ListRuns", list, page))
		list.After = page.GetNext()
		if len(page.GetRuns()) != 1 || page.GetRuns()[0].GetId() != want || (list.After == "") != (want == "a") {
			t.Errorf("the page with %s: %v", want, page)
		}
	}
	c.must(c.Invoke(ctx, workflowService+"ForkRun", &runpb.ForkRunRequest{Kind: "review", Id: "c", NewId: "fork"}, info))
	if info.GetId() != "fork" || info.GetForkedFrom().GetSteps() != 2 {
		t.Errorf("the fork: %v", info)
	}
	c.checkErrors(ctx)
	c.checkReflection(ctx)
}

func (c runClient) checkErrors(ctx context.Context) {
	for _, test := range []struct {
		method          string
		request         proto.Message
		code            codes.Code
		rejection, part string
	}{
		{"StartRun", c.start("a", "other", 0), codes.FailedPrecondition, "already_started", ""},
		{"GetRun", &runpb.GetRunRequest{Kind: "review", Id: "none"}, codes.FailedPrecondition, "no_run", ""},
		{"RetryRun", &runpb.RetryRunRequest{Kind: "review", Id: "none"}, codes.FailedPrecondition, "no_run", ""},
		{"ForkRun", &runpb.ForkRunRequest{Kind: "review", Id: "c", NewId: "a"}, codes.FailedPrecondition, "already_started", ""},
		{"StartRun", c.start("", "text", 0), codes.InvalidArgument, "", "empty"},
		{"StartRun", c.start("e", "text", -time.Second), codes.InvalidArgument, "", "below zero"},
		{"StartRun", &runpb.StartRunRequest{Kind: "review", Id: "e"}, codes.InvalidArgument, "", "has no message"},
		{
			"StartRun", &runpb.StartRunRequest{Kind: "review", Id: "e", Input: c.pack(wrapperspb.Bytes(nil))},
			codes.InvalidArgument, "", "takes a google.protobuf.StringValue",
		},
		{"GetRun", &runpb.GetRunRequest{Kind: "reviews", Id: "a"}, codes.NotFound, "", `Did you mean "review"`},
		{"SignalRun", &runpb.SignalRunRequest{Kind: "review", Id: "a", Name: "Cancel"}, codes.NotFound, "", "review has Decide"},
	} {
		var trailer metadata.MD
		err := c.Invoke(ctx, workflowService+test.method, test.request, &runpb.Info{}, grpc.Trailer(&trailer))
		if status.Code(err) != test.code || strings.Join(trailer.Get("actor-rejection"), "") != test.rejection ||
			!strings.Contains(err.Error(), test.part) {
			c.t.Errorf("%s %v: %v, %v", test.method, test.request, err, trailer)
		}
	}
}

func (c runClient) checkReflection(ctx context.Context) {
	stream, err := reflectionpb.NewServerReflectionClient(c).ServerReflectionInfo(ctx)
	c.must(err)
	name := strings.Trim(workflowService, "/")
	c.must(stream.Send(&reflectionpb.ServerReflectionRequest{MessageRequest: &reflectionpb.ServerReflectionRequest_ListServices{}}))
	services, err := stream.Recv()
	c.must(err)
	c.must(stream.Send(&reflectionpb.ServerReflectionRequest{
		MessageRequest: &reflectionpb.ServerReflectionRequest_FileContainingSymbol{FileContainingSymbol: name},
	}))
	files, err := stream.Recv()
	c.must(err)
	if !slices.ContainsFunc(services.GetListServicesResponse().GetService(), func(s *reflectionpb.ServiceResponse) bool {
		return s.GetName() == name
	}) ||
		len(files.GetFileDescriptorResponse().GetFileDescriptorProto()) == 0 {
		c.t.Errorf("reflection: %v, %v", services, files)
	}
}

func dialGRPC(address string) (*grpc.ClientConn, error) {
	return grpc.NewClient(address, grpc.WithTransportCredentials(insecure.NewCredentials()),
		grpc.WithContextDialer(func(ctx context.Context, address string) (net.Conn, error) { return sched.Dial(ctx, "tcp", address) }))
}
