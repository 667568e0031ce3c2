package cmd_test

import (
	"bytes"
	"compress/gzip"
	"errors"
	"os"
	"path/filepath"
	"testing"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster"
	"github.com/ringmaster/ringmaster/cmd"
	"github.com/ringmaster/ringmaster/examples/counter"
)

func TestImportOfADamagedFileAppliesNothing(t *testing.T) {
	t.Parallel()
	s := openShop(t, 1, cluster.Config{Partitions: 1, Behaviors: []*actors.Behavior{counter.Behavior()}})
	for text, arguments := range map[string]string{
		"key,delta\na,100\n": " counter Add", `{"kind":"counter","key":"a","state":{"value":"100"}}`: "",
	} {
		var packed bytes.Buffer
		w, _ := gzip.NewWriterLevel(&packed, gzip.NoCompression)
		_, err := w.Write([]byte(text))
		file := filepath.Join(t.TempDir(), "rows.gz")
		err = errors.Join(err, w.Close(), os.WriteFile(file, bytes.Replace(packed.Bytes(), []byte("100"), []byte("900"), 1), 0o600))
		if err != nil {
			t.Fatal(err)
		}
		s.expect("import "+file+arguments, cmd.ExitUsage, "the file is damaged .*copy or download it again")
		s.expect("actors counter --count", 0, "^0$")
	}
}
