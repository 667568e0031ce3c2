package tpcc

import (
	_ "embed" // for schema
	"fmt"
	"strconv"
	"strings"
)

//go:embed postgres.sql
var schema string

// Schema returns the SQL that creates and fills PostgreSQL's tables, and defines the procedures of [Mix]. Its view "inconsistent"
// has a row for each warehouse or district that breaks one of the consistency conditions 1 to 4.
func Schema() string {
	return strings.NewReplacer("@warehouses", strconv.Itoa(Warehouses), "@shrink", strconv.Itoa(Shrink)).Replace(schema)
}

// Script returns the transaction's script for pgbench, in which each connection is a terminal.
func (t Transaction) Script() string {
	return fmt.Sprintf("select %[1]s(1 + :client_id %% %[2]d, 1 + :client_id / %[2]d %% %[3]d);\n", t.Procedure, Warehouses, districts)
}
