package ycsb

import (
	"fmt"
	"strings"
)

// Schema returns the SQL that creates and fills the table.
func Schema() string {
	return fmt.Sprintf(`
		CREATE TABLE usertable (key text PRIMARY KEY%s);
		INSERT INTO usertable SELECT %s%s FROM generate_series(0, %d - 1) i;
		CREATE SEQUENCE inserted START %[4]d`,
		eachField("field# text"), sqlKey("i"), eachField(sqlValue("i + #")), Records)
}

// eachField repeats a text after commas, with each field's number in place of #.
func eachField(text string) string {
	var all strings.Builder
	for field := range fields {
		all.WriteString(", " + strings.ReplaceAll(text, "#", fmt.Sprint(field)))
	}
	return all.String()
}

func sqlKey(number string) string { return "'user' || abs(hashint8extended(" + number + ", 0))" }

func sqlValue(seed string) string {
	return fmt.Sprintf("substr(repeat(md5((%s)::text), 4), 1, %d)", seed, fieldBytes)
}

// A Script is an operation for pgbench, with its share of the workload.
type Script struct {
	Name, Text string
	Percent    int
}

// Scripts returns the two operations of the workload.
func (w Workload) Scripts() []Script {
	return []Script{{string(w.usual), w.usual.script(), w.percent}, {string(w.other), w.other.script(), 100 - w.percent}}
}

func (op operation) script() string {
	choose := popular.script() + fmt.Sprintf("\\set n abs(hash_fnv1a(:rank) / 2) %% %d\n", Records)
	read := "SELECT * FROM usertable WHERE key = " + sqlKey(":n") + ";\n"
	// A prepared statement can't choose its column, so all updates change the same field.
	update := "UPDATE usertable SET field3 = " + sqlValue(":u") + " WHERE key = " + sqlKey(":n") + ";\n"
	return map[operation]string{
		opRead:   choose + read,
		opUpdate: choose + update,
		opModify: choose + read + update,
		opScan: choose + fmt.Sprintf("\\set length random(1, %d)\n", scanMax) +
			"SELECT * FROM usertable WHERE key >= " + sqlKey(":n") + " ORDER BY key LIMIT :length;\n",
		opReadLatest: recent.script() +
			"SELECT * FROM usertable WHERE key = " + sqlKey("(SELECT last_value FROM inserted) - 1 - :rank") + ";\n",
		// OFFSET 0 keeps the planner from computing the value once for each field.
		opInsert: "INSERT INTO usertable SELECT " + sqlKey("i") + eachField("v") +
			" FROM (SELECT i, " + sqlValue("i") + " v FROM nextval('inserted') i OFFSET 0) s;\n",
	}[op]
}

// script is draw for pgbench. It sets the variables u and rank.
func (z zipf) script() string {
	return "\\set u random(0, 999999999) / 1000000000.0\n" + fmt.Sprintf(
		"\\set rank case when :u * %[1]f < 1 then 0 when :u * %[1]f < %[2]f then 1 "+
			"else int(%[3]f * pow(%.9[4]f * (:u - 1) + 1, %[5]f)) end\n",
		z.zeta, z.firstTwo, z.n, z.eta, 1/(1-theta))
}
