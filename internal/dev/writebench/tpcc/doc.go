// Package tpcc has the five transactions of TPC-C 5.11, a specification of the Transaction Processing Performance Council, as
// actors and as stored procedures of PostgreSQL. Its rates are not TPC-C results. docs/scale.md lists where it departs from the
// specification.
//
// A node serves [Behaviors]. A client fills a [Database], runs the transactions of its terminals, and then checks the
// specification's consistency conditions 1 to 4.
package tpcc
