package noderun

import (
	"errors"
	"os"
	"path/filepath"
	"testing"
)

func TestOnlyNewNodesNeedRoom(t *testing.T) {
	tooSmall := errors.New("too small")
	var s Settings
	s.Dir = t.TempDir()
	if err := s.checkRoom(tooSmall); !errors.Is(err, tooSmall) {
		t.Errorf("a new node got %v", err)
	}
	if err := os.Mkdir(filepath.Join(s.Dir, storeDir), 0o700); err != nil {
		t.Fatal(err)
	}
	if err := s.checkRoom(tooSmall); err != nil {
		t.Errorf("an existing node got %v", err)
	}
}
