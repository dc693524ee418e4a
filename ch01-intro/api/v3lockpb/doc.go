// Package v3lockpb defines the requests and responses of the Lock service, in which the server runs
// the client library's mutex on behalf of a client.
package v3lockpb
