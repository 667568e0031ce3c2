//nolint:dupword // the expected results of rows repeat words
package rowfile

import (
	"strings"
	"testing"
	"time"
	_ "time/tzdata"

	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"
)

// convert surveys the first rows of a table and converts all. Bars separate rows, and tabs cells. It
// returns the values of the first field, "bad" or "total" for each row, or the error that ends the import.
func convert(t *testing.T, cfg MapperConfig, table string, surveyed int) string {
	cfg.Request = orderType(t)
	cfg.Key = "id"
	m, err := NewMapper(cfg)
	if err != nil {
		t.Fatal(err)
	}
	lines := strings.Split(table, "|")
	cells := func(line string) []string {
		if strings.HasPrefix(table, "id\t") {
			return strings.Split(line, "\t")
		}
		return strings.Split("id\t"+line, "\t")
	}
	if _, err := m.UseHeader(cells(lines[0]), '\t'); err != nil {
		t.Fatal(err)
	}
	for i, line := range lines[1:min(len(lines), surveyed+1)] {
		m.Survey(int64(i+2), cells(line), nil)
	}
	if err := m.Conclude(); err != nil {
		return "refused: " + err.Error()
	}
	var got []string
	for _, line := range lines[1:] {
		if m.IsTotal(cells(line)) {
			got = append(got, "total")
			continue
		}
		_, payload, err := m.Cells(cells(line))
		if isAmbiguity(err) {
			return "stopped: " + err.Error()
		}
		request := cfg.Request.New().Interface()
		if err != nil || proto.Unmarshal(payload, request) != nil {
			got = append(got, "bad")
			continue
		}
		text, _ := protojson.Marshal(request)
		_, value, _ := strings.Cut(string(text), ":")
		value, _, _ = strings.Cut(value, ",")
		got = append(got, strings.Trim(value, `"} `))
	}
	return strings.Join(got, " ")
}

func checkTable(t *testing.T, cfg MapperConfig, table string, surveyed int, want string) {
	t.Helper()
	got := convert(t, cfg, table, surveyed)
	start, rest, open := strings.Cut(want, "*")
	if got != want && (!open || !strings.HasPrefix(got, start) || !strings.Contains(got, rest)) {
		t.Errorf("%q: got %q, want %q", table, got, want)
	}
}

func TestConventionsBelongToTheColumn(t *testing.T) {
	for table, want := range map[string]string{
		"unit_price|1.234|12,5":                    "1234 12.5",
		"unit_price|1,234|12,5":                    "1.234 12.5",
		"unit_price|1,234|12.5":                    "1234 12.5",
		"unit_price|1.234|7":                       "1.234 7",
		"unit_price|1.500|7":                       "refused: line 2*--decimal",
		"unit_price|7|1,234":                       "refused: line 3*--decimal",
		"unit_price|12,5|1.5|1.234":                "refused: line 4*--decimal",
		"unit_price\tcount|1.234\t1.000.000":       "1234",
		"unit_price\tdue|1.234\t31.12.2024":        "refused: line 2*--decimal",
		"count|1.234|1.234.567":                    "1234 1234567",
		"due|2024/12/31|2024.1.2 3:04|2024年1月2日":   "2024-12-31T00:00:00Z 2024-01-02T03:04:00Z 2024-01-02T00:00:00Z",
		"due|01.02.2024|31.12.2024 23:59:01,5":     "2024-02-01T00:00:00Z 2024-12-31T23:59:01.500Z",
		"due|01/02/2024|31/12/2024":                "2024-02-01T00:00:00Z 2024-12-31T00:00:00Z",
		"due|1/2/2024 12:05 AM|12/31/2024 1:00 pm": "2024-01-02T00:05:00Z 2024-12-31T13:00:00Z",
		"due|01/01/2024|01/02/2024": "refused: line 3*may mean February 1 or January 2; " +
			"use --date-format",
		"due|31/12/2024|12/31/2024|01/02/2024":                          "refused: line 4*--date-format",
		"due|12/31/24":                                                  "refused: line 2*two digits",
		"due|Jan 2 2024|2-Feb-2024|March 3, 2024":                       "2024-01-02T00:00:00Z 2024-02-02T00:00:00Z 2024-03-03T00:00:00Z",
		"due|Tue, 31 Dec 2024 23:00:00 -0130":                           "2025-01-01T00:30:00Z",
		"due|2024-12-31 23:00:00 +0100 CET":                             "2024-12-31T22:00:00Z",
		"due|30.02.2024|0000-00-00|5|2024-01-02":                        "bad bad bad 2024-01-02T00:00:00Z",
		"due|0|1704164645.25":                                           "1970-01-01T00:00:00Z 2024-01-02T03:04:05.250Z",
		"due|1704164645123|-1000":                                       "2024-01-02T03:04:05.123Z 1969-12-31T23:59:59Z",
		"due|1704164645|1704164645123":                                  "refused: line 2*--date-format unix",
		"due|45657":                                                     "refused: line 2*excel",
		"due|20241231|20241231T235900Z":                                 "2024-12-31T00:00:00Z 2024-12-31T23:59:00Z",
		"id\tcount|a\t1|Summe:\t9|ИТОГО\t9|Total\t7":                    "1 total total total",
		"id\tcount|a\t1|b\t2|c\t3|total\t9|Suma\t1":                     "1 2 3 9 1",
		"id\tcount|a\t1|b\t2|Total 2024\t3":                             "1 2 total",
		"id\tunit_price\tphone|a\t0,1\tx|b\t0,2\ty|c\t2\tz|Kopā\t2,3\t": "0.1 0.2 2 total",
	} {
		checkTable(t, MapperConfig{Zone: time.UTC}, table, 100, want)
	}
}

func TestFlagsSettleConventions(t *testing.T) {
	berlin, err := time.LoadLocation("Europe/Berlin")
	if err != nil {
		t.Fatal(err)
	}
	for test, want := range map[string]string{
		"dmy due|01/02/2024|31-Dec-68|1.2.69|12/31/2024":            "2024-01-31T23:00:00Z 2068-12-30T23:00:00Z 1969-01-31T23:00:00Z bad",
		"mdy due|01/02/24|2024/01/02":                               "2024-01-01T23:00:00Z 2024-01-01T23:00:00Z",
		"ymd due|24/01/02":                                          "2024-01-01T23:00:00Z",
		"unix due|45657|1704164645123":                              "1970-01-01T12:40:57Z bad",
		"excel due|45657|45657,5|7":                                 "2024-12-30T23:00:00Z 2024-12-31T11:00:00Z bad",
		"dmy due|2024-03-31 02:30|2024-10-27 02:30|2024-10-27 3:00": "bad bad 2024-10-27T02:00:00Z",
	} {
		cfg := MapperConfig{Zone: berlin}
		format, table, _ := strings.Cut(test, " ")
		if err := cfg.SetDateFormat(format); err != nil {
			t.Fatal(err)
		}
		checkTable(t, cfg, table, 100, want)
	}
	checkTable(t, MapperConfig{}, "due|2024-01-02T00:00:00Z|2024-01-02", 100, "refused: line 3*--time-zone")
	checkTable(t, MapperConfig{Decimal: ',', Nulls: []string{"NA"}}, "unit_price|1.234|NA|1.5", 100, "1234  bad")
}

func TestStreamStopsWhereItsSampleMisled(t *testing.T) {
	checkTable(t, MapperConfig{}, "unit_price|1.234|12,5", 1, "stopped*contradicts how earlier rows")
	checkTable(t, MapperConfig{}, "unit_price|7|1,234", 1, "stopped*--decimal")
	checkTable(t, MapperConfig{}, "unit_price|7|12,5|1.234", 1, "7 12.5 1234")
}

func TestLegacyRulesReadEachValueByItself(t *testing.T) {
	cfg := MapperConfig{Legacy: true, Zone: time.UTC}
	checkTable(t, cfg, "id\tunit_price|a\t12,5|b\t1.234|c\t1,234|Summe\t1|Total\t1|d\t1.500", 0, "12.5 1.234 bad 1 total 1.5")
	checkTable(t, cfg, "due|2024/12/31|1704164645|2024-01-02", 0, "bad bad 2024-01-02T00:00:00Z")
}
