//go:build linux

package main

import (
	"fmt"
	"strings"

	"github.com/jackc/pgx/v5"
)

// effectTables takes the number of rows, and the entries of each.
const effectTables = `
	CREATE TABLE tally (id int PRIMARY KEY, value bigint);
	CREATE TABLE item (id int PRIMARY KEY, value bigint);
	CREATE INDEX ON item (value);
	CREATE TABLE entry (id int, n bigint, body text, PRIMARY KEY (id, n));
	INSERT INTO tally SELECT i, %[2]d FROM generate_series(1, %[1]d) i;
	INSERT INTO item SELECT i, random() * %[1]d FROM generate_series(1, %[1]d) i;
	INSERT INTO entry SELECT i, n, repeat('0123456789abcdef', 4) FROM generate_series(1, %[2]d) n, generate_series(1, %[1]d) i;
	ANALYZE`

// effectStatements do in SQL what the effects of these names do. k and v are random.
var effectStatements = map[string]string{
	"read":   "SELECT value FROM tally WHERE id = :k",
	"page":   "SELECT count(body) FROM (SELECT body FROM entry WHERE id = :k ORDER BY n DESC LIMIT 20) e",
	"lookup": "SELECT * FROM item WHERE value = :v ORDER BY id LIMIT 20",
	"plain":  "UPDATE tally SET value = value + 1 WHERE id = :k RETURNING value",
	"index":  "UPDATE item SET value = :v WHERE id = :k",
	"append": "WITH t AS (UPDATE tally SET value = value + 1 WHERE id = :k RETURNING id, value) " +
		"INSERT INTO entry SELECT id, value, repeat('0123456789abcdef', 4) FROM t",
}

// readingConnections is less than postgresConnections, because reads have no commits to share.
const readingConnections = 16

func priceOnPostgres(r *run, o options) (pricer, error) {
	conn, err := pgx.Connect(r.ctx, postgresURL(r.addresses[0]))
	if err != nil {
		return nil, err
	}
	defer func() { _ = conn.Close(r.ctx) }()
	_, err = conn.Exec(r.ctx, fmt.Sprintf(effectTables, tallies, pageEntries))
	return func(e effect) (result, error) { return priceStatement(r, o, effectStatements[e.name]) }, err
}

func priceStatement(r *run, o options, statement string) (result, error) {
	bench := pgbenchRun{
		connections: postgresConnections, flags: []string{"--file=-"},
		stdin: fmt.Sprintf("\\set k random(1, %[1]d)\n\\set v random(1, %[1]d)\n%[2]s;\n", tallies, statement),
	}
	if strings.HasPrefix(statement, "SELECT") {
		bench.connections = readingConnections
	}
	return bench.measure(r.ctx, o, r.cluster, o.duration)
}
