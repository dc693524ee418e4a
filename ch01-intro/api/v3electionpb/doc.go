// Package v3electionpb defines the requests and responses of the Election service, in which the
// server runs the client library's leader election on behalf of a client.
package v3electionpb
