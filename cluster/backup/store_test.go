package backup

import (
	"bytes"
	"errors"
	"net/http"
	"strings"
	"testing"

	"github.com/ringmaster/ringmaster/internal/dev/s3test"
	"github.com/ringmaster/ringmaster/internal/s3"
)

func verify(r *Reader, err error) error {
	if err != nil {
		return err
	}
	defer r.Close()
	report, err := Verify(r)
	if err == nil && (len(report.Problems) > 0 || report.Rows != 4) {
		return errors.New("wrong rows")
	}
	return err
}

// Each stored object is changed in turn. The writer notices that without a secret key, as does a
// later reader.
func TestDamageInAStoreIsFound(t *testing.T) {
	s := s3test.Start(t)
	for name, recipients := range map[string][]string{"clear": nil, "encrypted": {s3test.Recipient}} {
		w, err := CreateAt(t.Context(), s.Location(name), recipients...)
		if err != nil {
			t.Fatal(err)
		}
		m := writePartitions(t, w, sound(t))
		damage := func(read func() error) {
			if err := read(); err != nil {
				t.Fatalf("%s: %v", name, err)
			}
			for _, key := range s.Keys() {
				if !strings.HasPrefix(key, name+"/") {
					continue
				}
				whole := s.Get(key)
				flipped := bytes.Clone(whole)
				flipped[len(whole)-2] ^= 1
				for what, changed := range map[string][]byte{"changed": flipped, "truncated": whole[:len(whole)-2]} {
					s.Put(key, changed)
					if read() == nil {
						t.Errorf("%s is %s unnoticed", key, what)
					}
				}
				s.Put(key, whole)
			}
		}
		damage(func() error { return verify(w.ReadBack(m)) })
		if err := w.Finish(m); err != nil {
			t.Fatal(err)
		}
		damage(func() error { return verify(OpenFrom(t.Context(), s.Location(name), s3test.Identity)) })

		// An outage is no damage.
		s.SetFault(func(w http.ResponseWriter, r *http.Request) bool {
			return strings.Contains(r.URL.Path, "partition-00002") && s3test.Down(w, r)
		})
		err = verify(OpenFrom(t.Context(), s.Location(name), s3test.Identity))
		if e, ok := errors.AsType[*s3.Error](err); !ok || e.Cause != s3.Unreachable || strings.Contains(err.Error(), "damaged") {
			t.Errorf("%s during an outage: %v", name, err)
		}
		s.SetFault(nil)
	}
}
