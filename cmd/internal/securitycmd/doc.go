// Package securitycmd has the commands for certificates, access tokens, gossip keys and join tokens.
package securitycmd
