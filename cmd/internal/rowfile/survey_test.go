package rowfile

import (
	"fmt"
	"strings"
	"testing"
)

// describe returns the rows of a text, with their problems, or its error.
func describe(text string, o Options) string {
	_, rows, err := readWith(text, o)
	if err != nil {
		return "error: " + err.Error()
	}
	var all []string
	for _, row := range rows {
		all = append(all, strings.TrimSuffix(strings.Join(row.Cells, "|")+" ! "+row.Problem, " ! "))
	}
	return strings.Join(all, " / ")
}

func TestConventionsBelongToTheFile(t *testing.T) {
	const unclearQuote, unclearBackslash = "error: line 2: a cell starts with a quote*", "error: line 2: a backslash may*"
	for _, test := range []struct {
		text    string
		options Options
		want    string // a star at the end stands for any rest
	}{
		{"key\tname\na\t\"Heroes\nb\tplain\nc\t12\"\n", Options{}, unclearQuote},
		{"key\tname\na\t\"Heroes\nb\tplain\nc\t12\"\n", Options{Quoting: NoQuoting}, `a|"Heroes / b|plain / c|12"`},
		{"key\tname\na\t\"x\nb\ty\"\n", Options{Quoting: Quotes}, "a|x\nb\ty"},
		{"key\tname\na\t\"Heroes\nb\tplain\n", Options{}, `a|"Heroes / b|plain`},
		{"key|name\na|\"Weird\" Al\n", Options{}, `a|"Weird" Al`},
		{"key\tname\n\"a\t12\"\n", Options{}, unclearQuote},
		{"key\tname\na\t\"Heroes\"\nb\t12\"\n", Options{}, unclearQuote},
		{"key\tname\r\na\t\"x\ny\"\r\nb\t\"12\"\"\"\r\n", Options{}, "a|x\ny / b|12\""},
		{"key\tname\na\t\\N\nb\t\"x\\ty\\\\N\nc\tx\\\ny\\\tz\n\\.\n", Options{}, "a| / b|\"x\ty\\N / c|x\ny\tz"},
		{"key\tname\na\t\\N\nb\tAC\\DC\n", Options{}, `a| / b|AC\DC`},
		{"key\tname\na\tC:\\temp\\new\n", Options{}, unclearBackslash},
		{"key\tname\na\tC:\\temp\\Docs\n", Options{}, `a|C:\temp\Docs`},
		{"key,name\na,\\N\nb,\"\\N\"\nc,C:\\Docs\n", Options{}, `a| / b|\N / c|C:\Docs`},
		{"key,name\na,\"x\\\"y\"\nb,\\N\n", Options{}, unclearBackslash},
		{"key,name\na,\"x\\\",y\"\nb,\\N", Options{Quoting: Backslash}, `a|x",y / b|`},
		{"key,name\na,\"x\n", Options{Quoting: Backslash}, "error: line 2: the row does not end*"},
		{"key,name\na,NA\nb,\"NA\"\nc,\\N\n", Options{Nulls: []string{"NA"}}, `a| / b|NA / c|\N`},
		{"key,name\na,=\"007\"\n", Options{}, "a|007"},
		{" key | name\n-----+------\n a   | Ann\n(1 row)\n\n", Options{}, "a|Ann"},
		{"key,name,x\na,Ann\nb\n", Options{}, "a|Ann| / b||"},
		{"key,name,x\na,An", Options{}, "a|An ! the last row has 2 cells and no line end*"},
		{"key,name\nSource: a bank\n", Options{}, "Source: a bank ! the row looks like a remark*"},
		{"key,name\na;Ann\n", Options{}, "a;Ann ! the row looks like a remark*"},
		{"key,name\nNew York,\n,\nAs of May,\n", Options{}, "New York| / As of May| ! the row looks like a remark*"},
		{"a;1,5\nb;2\n", Options{Columns: []string{"key", "name"}}, "a|1,5 / b|2"},
		{"name,key\na,b\n", Options{Columns: []string{"key", "name"}}, "a|b"},
		{
			"key\tname\na\t\\N\nb\t\"x\r\ny\"\nc\nd\tWroc\xb3aw\n",
			Options{Legacy: true},
			"a|\\N / b|x\ny / c ! the row has 1 cell, but the header has 2 / d|Wroc³aw",
		},
	} {
		got := describe(test.text, test.options)
		if start, open := strings.CutSuffix(test.want, "*"); got != test.want && (!open || !strings.HasPrefix(got, start)) {
			t.Errorf("%q: got %q, want %q", test.text, got, test.want)
		}
	}
}

func TestCodePagesAreRightOrRefused(t *testing.T) {
	for name, words := range map[string]string{
		"windows-1252": "Müller,José,Zoë,Crème brûlée,São Paulo,Peña,Søren,Åsa," +
			"Tromsø,Città,François,Straße,Genève,Hélène,Besançon,O’Brien," +
			"5 €,£5,20 °C,12 m²,Conceição,Camões,Anaïs,à la carte,cœur,“Café”," +
			"MÜNCHEN,Ærø,L’Oréal®,Forêt,Liège,Málaga,Citroën,Jyväskylä,Niño",
		"windows-1250": "Wrocław,Łódź,Michał,Gdańsk,Poznań,Dvořák,Plzeň,Čech," +
			"Třebíč,Petrović,Kovač,Győr,Bacău,Iaşi,Košice,Wałęsa,Dąbrowa,Růžena",
		"windows-1251": "Уфа,Москва,Ян,Київ",
		"windows-1253": "Αθήνα,Κως",
		"windows-1254": "İzmir,Şişli,Doğan,Yılmaz",
		"windows-1255": "חיפה",
		"windows-1257": "Šiauliai,Panevėžys",
		"macintosh":    "Müller,José,Köln,Peña,Jäger",
		"cp850":        "Müller,José,Köln,Jäger",
		"shift_jis":    "東京,ソニー",
		"gbk":          "北京,张三",
		"euc-kr":       "서울",
	} {
		e, err := ParseEncoding(name)
		if err != nil {
			t.Fatal(err)
		}
		for word := range strings.SplitSeq(words, ",") {
			text, err := e.NewEncoder().String(fmt.Sprintf("key;name\r\na;plain\r\nb;%s\r\n", word))
			if err != nil {
				t.Fatal(err)
			}
			want := "a|plain / b|" + word
			if got := describe(text, Options{Encoding: e}); got != want {
				t.Errorf("%s with its name: got %q, want %q", name, got, want)
			}
			got := describe(text, Options{})
			if refused := strings.HasPrefix(got, "error: line 3 is not UTF-8"); got != want && (!refused || name == "windows-1252") {
				t.Errorf("%s in %s: got %q", word, name, got)
			}
		}
	}
}

func TestNamedEncodingLeavesUTF8Alone(t *testing.T) {
	e, _ := ParseEncoding("cp1250")
	want := "a|Łódź / b|Wrocław"
	if got := describe("key,name\na,Łódź\nb,Wroc\xb3aw\n", Options{Encoding: e}); got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

// The flags of the original file do no harm to its bad rows.
func TestBadRowsOfADumpReadBack(t *testing.T) {
	o := Options{Columns: []string{"key", "name"}, Quoting: Backslash}
	r, rows, _ := readWith("a\t\\\\N\nb\t\\N\nc\t\"x\\ny\n", o)
	bad := r.BadHeader()
	for _, row := range rows {
		bad = r.AppendBad(bad, row, "no")
	}
	want := "a|\\N / b| / c|\"x\ny"
	if got := describe(string(bad), o); got != want {
		t.Errorf("%q: got %q, want %q", bad, got, want)
	}
}
