package workflow_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/emptypb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/workflow"
)

func TestDefinePanicsOnMistakes(t *testing.T) {
	with := func(options ...actors.Option) func() { return func() { workflow.Define(flow, broken, options...) } }
	otherTypes := func(*workflow.Run, *emptypb.Empty) (Text, error) { return nil, nil }
	passOn := func(_ *actors.Call[proto.Message], next actors.Next) (proto.Message, error) { return next() }
	daily := actors.Every(day)
	for _, c := range []struct {
		define func()
		want   string
	}{
		{func() { workflow.Define(flow, nil) }, `workflow.Define("flow"): the function is nil`},
		{func() { workflow.Define(workflow.New[Text, Text]("no/name"), broken) }, `"no/name"`},
		{func() { actors.Define("flow", workflow.Deadline(day)) }, "option 1 is for workflow.Define"},
		{with(workflow.Version(2), nil), "option 2 is nil"},
		{with(workflow.Version(0)), "versions start at 1"},
		{with(actors.Version(2)), "actors.Version would prevent rollbacks; use workflow.Version"},
		{with(workflow.KeepVersion(1, broken)), "KeepVersion(1) has the version of the main function"},
		{with(workflow.KeepVersion(2, broken), workflow.Version(2)), "KeepVersion(2) has the version of the main function"},
		{with(workflow.KeepVersion(2, broken), workflow.KeepVersion(2, broken)), "can have one function"},
		{with(workflow.KeepVersion(0, broken)), "from 1 on"},
		{with(workflow.KeepVersion[Text, Text](2, nil)), "KeepVersion(2)"},
		{with(workflow.KeepVersion(2, otherTypes)), "input or result is not that of the workflow"},
		{with(actors.Around(passOn)), "actors.Around wraps handlers, and a workflow has none of its own"},
		{with(workflow.Deadline(0)), "Deadline(0s) is not a positive duration"},
		{with(workflow.Retention(time.Second)), "Retention(1s) is less than a minute"},
		{with(workflow.Accept(ping), workflow.Accept(ping)), "signal Ping is accepted twice"},
		{with(workflow.Accept(workflow.NewSignal[Text]("other", "Ping"))), "other.Ping belongs to another kind"},
		{with(workflow.Accept(workflow.NewSignal[Text]("flow", "Cancel"))), "method Cancel is defined twice"},
		{with(workflow.Accept(workflow.NewSignal[Text]("flow", "go on"))), `"go on" is not a method's name`},
		{with(workflow.Schedule("a", &emptypb.Empty{}, daily)), "the input is a google.protobuf.Empty, which is not that of the workflow"},
		{with(workflow.Schedule("a", say(large), daily)), "the input has 2097157 bytes"},
		{with(workflow.Schedule("a", say("\xff"), daily)), "the input does not encode"},
		{with(workflow.Schedule("a", say(""))), "it does not repeat"},
		{with(workflow.Schedule("", say(""), daily)), "name"},
		{with(workflow.Schedule("a", say(""), daily), workflow.Schedule("a", say(""), daily)), `two schedules named "a"`},
	} {
		func() {
			defer func() {
				if got := fmt.Sprint(recover()); !strings.Contains(got, c.want) {
					t.Errorf("the panic is %q, want %q", got, c.want)
				}
			}()
			c.define()
		}()
	}
}
