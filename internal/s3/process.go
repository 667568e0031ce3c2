package s3

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os/exec"
	"runtime"
	"strings"
	"time"

	"github.com/minio/minio-go/v7/pkg/credentials"
)

// processTimeout limits a credential_process, as AWS's SDK for Go does.
const processTimeout = time.Minute

// process gets credentials from the credential_process of a profile. The provider of minio-go knows
// no quotes, needs an argument, and has no time limit.
type process struct {
	command string
	// renewAt is zero for credentials that do not expire.
	renewAt time.Time
}

// RetrieveWithCredContext implements credentials.Provider.
func (p *process) RetrieveWithCredContext(*credentials.CredContext) (credentials.Value, error) {
	return p.Retrieve()
}

// IsExpired implements credentials.Provider.
func (p *process) IsExpired() bool { return !p.renewAt.IsZero() && !time.Now().Before(p.renewAt) }

// Retrieve implements credentials.Provider.
func (p *process) Retrieve() (credentials.Value, error) {
	words, err := splitCommand(p.command, runtime.GOOS != "windows")
	if err != nil {
		return credentials.Value{}, err
	}
	ctx, cancel := context.WithTimeout(context.Background(), processTimeout)
	defer cancel()
	command := exec.CommandContext(ctx, words[0], words[1:]...)
	command.WaitDelay = time.Second // a child may keep the output open
	out, err := command.Output()
	switch failed, ran := errors.AsType[*exec.ExitError](err); {
	case ctx.Err() != nil:
		return credentials.Value{}, fmt.Errorf("credential_process timed out after %v", processTimeout)
	case ran:
		return credentials.Value{}, fmt.Errorf("credential_process failed with %w: %.200s", err, strings.TrimSpace(string(failed.Stderr)))
	case err != nil && !errors.Is(err, exec.ErrWaitDelay):
		return credentials.Value{}, fmt.Errorf("credential_process: %w", err)
	}
	var keys struct {
		Version                                    int
		AccessKeyID, SecretAccessKey, SessionToken string
		Expiration                                 time.Time
	}
	if json.Unmarshal(out, &keys) != nil || keys.Version != 1 || keys.AccessKeyID == "" || keys.SecretAccessKey == "" {
		return credentials.Value{}, errors.New(`credential_process must print JSON with "Version": 1, AccessKeyId and SecretAccessKey`)
	}
	p.renewAt = keys.Expiration
	if !p.renewAt.IsZero() {
		p.renewAt = p.renewAt.Add(-max(0, time.Until(p.renewAt)/5))
	}
	return staticKeys(keys.AccessKeyID, keys.SecretAccessKey, keys.SessionToken).Value, nil
}

// splitCommand splits a command into words as AWS's CLI does: with quotes, but without a shell.
func splitCommand(command string, escapes bool) (words []string, err error) {
	var word []byte
	var quote byte
	var begun bool
	for i := 0; i < len(command); i++ {
		switch c := command[i]; {
		case c == '\\' && escapes && i+1 < len(command) && (quote == 0 || (quote == '"' && strings.IndexByte(`"\`, command[i+1]) >= 0)):
			i++
			word = append(word, command[i])
			begun = true
		case quote != 0 && c == quote:
			quote = 0
		case quote == 0 && (c == '"' || (c == '\'' && escapes)):
			quote, begun = c, true
		case quote != 0 || (c != ' ' && c != '\t'):
			word = append(word, c)
			begun = true
		case begun:
			words = append(words, string(word))
			word, begun = nil, false
		}
	}
	if begun {
		words = append(words, string(word))
	}
	if quote != 0 || len(words) == 0 {
		return nil, errors.New("credential_process is empty, or has a quote that is not closed")
	}
	return words, nil
}
