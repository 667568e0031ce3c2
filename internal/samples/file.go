package samples

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"os"

	"google.golang.org/protobuf/encoding/protodelim"

	"github.com/ringmaster/ringmaster/internal/backups"
	"github.com/ringmaster/ringmaster/internal/files"
	"github.com/ringmaster/ringmaster/messages"
)

// A file is encrypted with age. Its content is the line magic, and then each sample after its length.
const (
	magic    = "ringmaster sampled turns, format 1\n"
	ageMagic = "age-encryption.org/v1"
)

// Save creates a file with the samples that produce adds. The file appears only if produce succeeds.
func Save(name string, recipients []string, produce func(add func(*messages.TurnSample) error) error) error {
	return files.Create(name, func(file io.Writer) error {
		plain, err := backups.Encrypt(file, recipients)
		if err != nil {
			return err
		}
		if _, err := io.WriteString(plain, magic); err != nil {
			return err
		}
		err = produce(func(s *messages.TurnSample) error {
			_, err := protodelim.MarshalTo(plain, s)
			return err
		})
		if err != nil {
			return err
		}
		return plain.Close()
	})
}

// Read visits the samples of a file. Each identity is the text of an identity file.
func Read(name string, identities []string, visit func(*messages.TurnSample) error) error {
	file, err := os.Open(name)
	if err != nil {
		return err
	}
	defer file.Close()
	plain, err := decrypt(bufio.NewReader(file), identities)
	if err != nil {
		return fmt.Errorf("%s: %w", name, err)
	}
	for {
		if _, err := plain.Peek(1); errors.Is(err, io.EOF) {
			return nil
		}
		s := &messages.TurnSample{}
		if err := protodelim.UnmarshalFrom(plain, s); err != nil {
			return fmt.Errorf("%s: %w", name, damaged(err))
		}
		if err := visit(s); err != nil {
			return err
		}
	}
}

var errOtherFile = errors.New("it has no turns that this program can read; 'rehearse --live --save' writes such files")

func damaged(err error) error { return fmt.Errorf("it is truncated or damaged: %w", err) }

// decrypt returns the content after the line magic.
func decrypt(file *bufio.Reader, identities []string) (*bufio.Reader, error) {
	switch start, _ := file.Peek(len(ageMagic) + 1); string(start) {
	case ageMagic + "\n":
	case ageMagic + "\r":
		return nil, errors.New("it is damaged: a tool has converted its line endings. In Git, mark it as binary")
	default:
		return nil, errOtherFile
	}
	plain, err := backups.Decrypting(file, identities)
	if err != nil {
		return nil, err
	}
	start := make([]byte, len(magic))
	if _, err := io.ReadFull(plain, start); err != nil {
		return nil, damaged(err)
	}
	if string(start) != magic {
		return nil, errOtherFile
	}
	return bufio.NewReader(plain), nil
}
