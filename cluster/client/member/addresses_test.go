package member

import (
	"strings"
	"testing"
)

func TestAddresses(t *testing.T) {
	for text, want := range map[string]string{
		"a:1, 'b:2/'": "a:1 b:2", "a:1/rm/": "a:1/rm", "https://app.test/x/rm": "app.test:443/x/rm", "http://[::1]/rm": "[::1]:80/rm",
		"http://[::1]:8/a%20b": "[::1]:8/a%20b", "a/rm": "", "/rm": "", "a:1/rm?x": "", "a:1/%": "", "ftp://a:1/rm": "", "https://": "",
	} {
		got, err := addresses([]string{text}, true)
		if strings.Join(got, " ") != want || (err != nil) != (want == "") {
			t.Errorf("%q: got %q, %v; want %q", text, got, err, want)
		}
	}
}
