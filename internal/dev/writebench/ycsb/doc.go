// Package ycsb has the core workloads of the Yahoo! Cloud Serving Benchmark (Cooper, Silberstein, Tam, Ramakrishnan and Sears,
// 2010), for Ringmaster and for PostgreSQL. docs/scale.md says where they depart from the original.
package ycsb
