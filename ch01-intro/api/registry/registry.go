// Package registry holds the descriptors of this project's protobuf messages and services.
//
// Generated code normally adds its descriptors to protobuf's global registry, which panics if a name
// appears twice. Our messages have the same names as etcd's, so they are kept here instead. A program can
// therefore link both this project and the official client.
//
// The price is that protobuf cannot find our messages by name. To decode one that is inside an Any, use
// UnmarshalTo, which takes a message of the right type.
package registry

import "google.golang.org/protobuf/reflect/protoregistry"

// Files and Types take the place of [protoregistry.GlobalFiles] and [protoregistry.GlobalTypes]. Each generated
// package adds to them when it is initialized. After that, they are only read, which is safe for concurrent use.
var (
	Files = new(protoregistry.Files)
	Types = new(protoregistry.Types)
)
