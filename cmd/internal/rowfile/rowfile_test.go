package rowfile

import (
	"bytes"
	"compress/gzip"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"testing"
	"unicode/utf16"
)

func read(text string) (r *Reader, rows []Row, err error) {
	return readWith(text, Options{})
}

func readWith(text string, o Options) (r *Reader, rows []Row, err error) {
	o.IsColumn, o.Note = func(name string) bool { return name == "key" || name == "name" }, func(string) {}
	if !o.Legacy {
		o, err = Survey(strings.NewReader(text), o)
	}
	if err == nil {
		r, err = Open(strings.NewReader(text), o)
	}
	for err == nil {
		var row Row
		row, err = r.Next()
		if err == nil {
			rows = append(rows, row)
		}
	}
	if errors.Is(err, io.EOF) {
		err = nil
	}
	return r, rows, err
}

func gzipped(text string) string {
	var out bytes.Buffer
	w := gzip.NewWriter(&out)
	w.Write([]byte(text))
	w.Close()
	return out.String()
}

func TestFilesAsPeopleSaveThem(t *testing.T) {
	wide := []byte("\xff\xfe")
	for _, unit := range utf16.Encode([]rune("key\tname\r\na\tZoë\r\n")) {
		wide = append(wide, byte(unit), byte(unit>>8))
	}
	for text, want := range map[string]string{
		"key,name\na,Zoë":                                    "2:a|Zoë",
		"\ufeffkey;name\r\n\r\n;\r\n a ; Zoë;\r\n":           "4:a|Zoë",
		"sep=|\nkey|name\na|1,5\n":                           "3:a|1,5",
		"Users, May, 2024\n\nkey;name\na;b\nkey;name\nc;d\n": "4:a|b 6:c|d",
		"key,name\ra,Zo\xeb\r":                               "2:a|Zoë",
		string(wide):                                         "2:a|Zoë",
		gzipped("key,name\na,b\n"):                           "2:a|b",
		"key,name\na,\"x\r\n\"\"y\"\"\"\nb,5\" disk\n":       "2:a|x\r\n\"y\" 4:b|5\" disk",
		"{\"a\":1}\r\n\n{\"a\":2}":                           `1:{"a":1} 3:{"a":2}`,
		"[\n {\"a\":\n \"]}\"},\n {\"a\":2}\n]":              `2:{"a":"]}"} 4:{"a":2}`,
		"{\n \"a\": 1\n}\n{\n \"a\": 2\n}":                   `1:{"a":1} 4:{"a":2}`,
	} {
		_, rows, err := read(text)
		var got []string
		for _, row := range rows {
			got = append(got, fmt.Sprintf("%d:%s%s%s", row.Line, strings.Join(row.Cells, "|"), row.JSON, row.Problem))
		}
		if err != nil || strings.Join(got, " ") != want {
			t.Errorf("%q: got %q, %v; want %q", text, got, err, want)
		}
	}
}

func TestProblemsNameTheirCause(t *testing.T) {
	whole := gzipped("key,name\na,b\nc,d")
	for text, want := range map[string]string{
		"PK\x03\x04[Content_Types].xml":        "Excel workbook",
		"PK\x03\x04users.csv":                  "zip archive",
		whole[:len(whole)-4]:                   "line 3: the file is truncated",
		"key,name\na,\"b\nc,d\n":               "line 2: a quote is not closed",
		"key,name\na,\"b\nc,\"d\"\n":           "line 2: a quote is not closed",
		"key,name\na,b,c\n":                    "3 cells, but the header has 2",
		"key,name\na,\xc8\xe2\xe0\xed\xee\xe2": `windows-1251  reads "Иванов"`,
		"key,name\na,Zoë\nb,Zo\xeb":            "other rows are",
		"{\"a\":1}\n{\"a\":\n":                 "not JSON",
		"[{\"a\":1},":                          "the array does not end",
	} {
		_, rows, err := read(text)
		got := fmt.Sprint(err)
		for _, row := range rows {
			got += row.Problem
		}
		if !strings.Contains(got, want) {
			t.Errorf("%q: got %q, want %q", text, got, want)
		}
	}
}

func TestBadRowsAreTextAndReadBack(t *testing.T) {
	for _, text := range []string{"key;name\n=1+1;'@x\n-5;\" +a,=b\n\"\n'q;-x\n", "{\"key\":\"=1\"}\n{}\n7\n"} {
		r, rows, _ := read(text)
		bad := r.BadHeader()
		for _, row := range rows {
			bad = r.AppendBad(bad, row, `=no "way"`)
		}
		for _, formula := range []string{";=", `;"=`, `;" +`, ";-x"} {
			if bytes.Contains(bad, []byte(formula)) {
				t.Errorf("%q has a cell that starts with %s", bad, formula)
			}
		}
		_, again, err := read(string(bad))
		same := func(a, b Row) bool { return slices.Equal(a.Cells, b.Cells) && bytes.Equal(a.JSON, b.JSON) }
		if err != nil || len(rows) != 3 || !slices.EqualFunc(rows, again, same) {
			t.Errorf("%q: read back %v, %v; want %v", bad, again, err, rows)
		}
	}
}
