package conversation

import (
	"context"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	pb "github.com/ringmaster/ringmaster/examples/chat/chatpb"
)

// Model answers a prompt. It passes each new piece of text to emit, and returns emit's first error.
type Model func(ctx context.Context, prompt *pb.Prompt, emit func(text string) error) error

// answerMax is the size of the longest answer, in bytes. Each report has the whole text.
const answerMax = 32 << 10

// answerPolicy limits concurrency, so that a slow model leaves room for a node's other tasks.
var answerPolicy = actors.TaskPolicy{MaxAttempts: 3, Backoff: time.Second, Timeout: 3 * time.Minute, Concurrency: 100}

// answer runs one attempt. After an error or a crash, the next one continues the stored draft.
func (model Model) answer(ctx context.Context, prompt *pb.Prompt) (*pb.Draft, error) {
	last := &pb.Draft{}
	if _, err := actors.LastReport(ctx, last); err != nil {
		return nil, err
	}
	text := last.GetText()
	if text != "" {
		prompt.Messages = append(prompt.Messages, &pb.Message{Role: "assistant", Content: text})
	}
	err := model(ctx, prompt, func(piece string) error {
		if len(text)+len(piece) > answerMax {
			return actors.Reject("too_long", "the answer has more than %d bytes", answerMax)
		}
		text += piece
		return actors.Report(ctx, &pb.Draft{Text: text})
	})
	if err != nil {
		// This lets the page show the retry. If the context has ended, the notice is lost.
		_ = actors.Report(ctx, &pb.Draft{Text: text, Failed: true})
		return nil, err
	}
	return &pb.Draft{Text: text}, nil
}
