// Package actorcmd has the commands that call, list, inspect and delete actors, and that manage
// their failing work and the subscriptions to their events.
package actorcmd
