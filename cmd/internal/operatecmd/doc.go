// Package operatecmd has the commands that change a running cluster: its members, the placement
// of replicas, backups, restores, recoveries and upgrades.
package operatecmd
