// Package compat finds the changes of messages after which a program would misread the data and the
// requests of its predecessor, and counts the stored messages that they affect.
//
// It pairs messages by their role, such as the state of a kind or the request of a method, because
// stored data has no names of types. Where the old type is unknown, it reports what the bytes reveal.
// It decodes no message of the program: it walks the encoded fields, and only the fields that lead to a
// change.
package compat
