package cmd_test

import (
	"net/http"
	"strings"
	"sync"
	"testing"

	"github.com/rogpeppe/go-internal/testscript"

	"github.com/ringmaster/ringmaster/internal/dev/s3test"
)

// storeCommand returns the script command that runs an S3-compatible store:
//
//	store start       starts it, and sets the variables of AWS
//	store fail TEXT   breaks the requests whose method and path contain TEXT
//	store damage KEY  changes the last byte of an object as soon as it is written
func storeCommand(t *testing.T) func(*testscript.TestScript, bool, []string) {
	var servers sync.Map
	return func(ts *testscript.TestScript, _ bool, args []string) {
		if args[0] == "start" {
			s := s3test.New(t)
			servers.Store(ts, s)
			for _, variable := range s.Env() {
				name, value, _ := strings.Cut(variable, "=")
				ts.Setenv(name, value)
			}
			return
		}
		value, _ := servers.Load(ts)
		s := value.(*s3test.Server)
		s.SetFault(func(w http.ResponseWriter, r *http.Request) bool {
			if args[0] == "fail" {
				return strings.Contains(r.Method+" "+r.URL.Path, args[1]) && s3test.Down(w, r)
			}
			if r.Method != http.MethodPut || !strings.HasSuffix(r.URL.Path, args[1]) {
				return false
			}
			s.Store.ServeHTTP(w, r)
			content := s.Get(args[1])
			content[len(content)-1]++
			s.Put(args[1], content)
			return true
		})
	}
}
