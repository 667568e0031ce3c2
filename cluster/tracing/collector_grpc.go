package tracing

import (
	"context"
	"errors"
	"maps"

	"connectrpc.com/connect"
	otlp "go.opentelemetry.io/proto/otlp/trace/v1"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/durationpb"
	"google.golang.org/protobuf/types/known/emptypb"
)

const exportMethod = "/opentelemetry.proto.collector.trace.v1.TraceService/Export"

// overGRPC prepares a batch for OTLP/gRPC.
func (c *collectorClient) overGRPC(batch *otlp.TracesData) (attempt, error) {
	options := []connect.ClientOption{connect.WithGRPC(), connect.WithReadMaxBytes(answerBytesMax)}
	if c.gzip {
		options = append(options, connect.WithSendGzip())
	}
	client := connect.NewClient[otlp.TracesData, emptypb.Empty](c.http, c.url+exportMethod, options...)
	return func(ctx context.Context) error {
		request := connect.NewRequest(batch)
		maps.Copy(request.Header(), c.headers.Clone())
		response, err := client.CallUnary(ctx, request)
		if err != nil {
			return classify(err)
		}
		return rejection(response.Msg.ProtoReflect().GetUnknown())
	}, nil
}

// classify marks the errors after which OTLP allows another attempt.
func classify(err error) error {
	status, ok := errors.AsType[*connect.Error](err)
	if !ok {
		return err
	}
	temporary, invited := &temporaryError{error: err}, false
	for _, detail := range status.Details() {
		var pause durationpb.Duration
		delay, _ := field(detail.Bytes(), 1)
		if detail.Type() == "google.rpc.RetryInfo" && proto.Unmarshal(delay, &pause) == nil {
			temporary.pause = pause.AsDuration()
			invited = true
		}
	}
	switch status.Code() {
	case connect.CodeCanceled, connect.CodeDeadlineExceeded, connect.CodeAborted, connect.CodeOutOfRange,
		connect.CodeUnavailable, connect.CodeDataLoss:
		return temporary
	case connect.CodeResourceExhausted:
		if invited {
			return temporary
		}
		return err
	default:
		return err
	}
}
