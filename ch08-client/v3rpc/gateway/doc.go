// Package gateway serves the v3 API as JSON over plain HTTP, as etcd 3.4 does. It is meant for shell
// scripts, browsers, and languages that have no gRPC library.
//
//	POST /v3/kv/put {"key":"Zm9v","value":"YmFy"}
//	  │ routes: find the gRPC method and message types for the path
//	  │ decodeMessage: JSON → PutRequest
//	  ├──▶ a gRPC connection to the server ──▶ the same checks as for any other client
//	  │ appendMessage: PutResponse → JSON
//	  ▼
//	{"header":{"cluster_id":"14841639068965178418","member_id":"…","revision":"2","raft_term":"2"}}
//
// etcd 3.4's JSON format predates protobuf's current JSON mapping, and clients depend on its details.
// This package therefore has a small codec of its own, built on encoding/json.
//
// In a request, a field may be named as in the proto file or in camelCase. If both forms are present,
// the camelCase one wins. Unknown fields are ignored, and null is the same as leaving a field out.
// Numbers may be quoted, and enums may be given by name or by number. For a value of the wrong type,
// the client gets the error message from encoding/json.
//
// In a response, fields are named as in the proto file, and zero values are omitted except in a
// oneof. 64-bit numbers are quoted and 32-bit numbers are not. Bytes are written in base64, and enums
// by name.
//
// A unary method ignores anything after the first JSON value in the body. A streaming method reads any
// number of values, and writes each response immediately as one line of the form {"result":{…}}. A
// watch continues after the request body has ended, until the client closes the connection.
//
// Start reading with routes.go, then handler.go for unary calls and stream.go for streaming ones. The
// codec is in decode.go and encode.go, and limit_nesting.go bounds the cost of deeply nested JSON.
package gateway
