package simmember

import (
	"encoding/json"
	"errors"
	"fmt"
	"regexp"
	"strings"

	"insideetcd/ch01-intro/model"
	"insideetcd/ch01-intro/model/v2"
	"insideetcd/ch06-storage/lease"
	"insideetcd/ch06-storage/mvcc"
	"insideetcd/ch06-storage/v2store"
	"insideetcd/ch07-server/apply"
	"insideetcd/ch07-server/auth"
	"insideetcd/ch07-server/membership"
)

// The members and the model use different types for responses, so the oracle compares them in the
// encoded form that a client would receive.

// encode returns the encoding of a response, or nil if there is no response.
func encode(response any) []byte {
	switch a := response.(type) {
	case interface {
		Size() int
		AppendTo([]byte) []byte
	}:
		return a.AppendTo(make([]byte, 0, a.Size()))
	case interface{ MarshalVT() ([]byte, error) }:
		b, err := a.MarshalVT()
		if err != nil {
			panic(fmt.Sprintf("simmember: cannot encode a response: %v", err))
		}
		return b
	case *v2store.Event:
		a = a.Clone()
		withoutNamespace(a.Node)
		withoutNamespace(a.PrevNode)
		return encodeV2(a)
	case *v2.Event:
		return encodeV2(a)
	}
	return nil
}

// withoutNamespace removes the /1 prefix from the keys of n and its descendants.
func withoutNamespace(n *v2store.NodeExtern) {
	if n == nil {
		return
	}
	n.Key = strings.TrimPrefix(n.Key, membership.StoreKeysPrefix)
	for _, child := range n.Nodes {
		withoutNamespace(child)
	}
}

// timeLeft matches a node's remaining TTL, which has to be ignored because it depends on the
// member's clock.
var timeLeft = regexp.MustCompile(`"ttl":-?[0-9]+,`)

func encodeV2(event any) []byte {
	text, err := json.Marshal(event)
	if err != nil {
		panic(fmt.Sprintf("simmember: cannot encode an event: %v", err))
	}
	return timeLeft.ReplaceAll(text, nil)
}

// refusals maps the members' errors to those of the reference model. In a real server, the gRPC layer
// does the same conversion.
var refusals = map[error]*model.Error{
	apply.ErrKeyNotFound: model.ErrKeyNotFound,
	mvcc.ErrCompacted:    model.ErrCompacted,
	mvcc.ErrFutureRev:    model.ErrFutureRev,

	lease.ErrLeaseNotFound:    model.ErrLeaseNotFound,
	lease.ErrLeaseExists:      model.ErrLeaseExist,
	lease.ErrLeaseTTLTooLarge: model.ErrLeaseTTLTooLarge,

	auth.ErrRootUserNotExist:     model.ErrRootUserNotExist,
	auth.ErrRootRoleNotExist:     model.ErrRootRoleNotExist,
	auth.ErrUserAlreadyExist:     model.ErrUserAlreadyExist,
	auth.ErrUserEmpty:            model.ErrUserEmpty,
	auth.ErrUserNotFound:         model.ErrUserNotFound,
	auth.ErrRoleAlreadyExist:     model.ErrRoleAlreadyExist,
	auth.ErrRoleNotFound:         model.ErrRoleNotFound,
	auth.ErrRoleEmpty:            model.ErrRoleEmpty,
	auth.ErrPermissionNotGiven:   model.ErrPermissionNotGiven,
	auth.ErrAuthFailed:           model.ErrAuthFailed,
	auth.ErrNoPasswordUser:       model.ErrNoPasswordUser,
	auth.ErrPermissionDenied:     model.ErrPermissionDenied,
	auth.ErrRoleNotGranted:       model.ErrRoleNotGranted,
	auth.ErrPermissionNotGranted: model.ErrPermissionNotGranted,
	auth.ErrAuthNotEnabled:       model.ErrAuthNotEnabled,
	auth.ErrInvalidAuthToken:     model.ErrInvalidAuthToken,
	auth.ErrInvalidAuthMgmt:      model.ErrInvalidAuthMgmt,
}

// refusal converts a member's error into the corresponding error of the reference model.
func refusal(err error) error {
	if known := refusals[err]; known != nil {
		return known
	}
	var own *v2store.Error
	if errors.As(err, &own) {
		cause := strings.TrimPrefix(own.Cause, membership.StoreKeysPrefix)
		return &v2.Error{Code: own.ErrorCode, Message: own.Message, Cause: cause, Index: own.Index}
	}
	return err
}

func sameRefusal(a, b error) bool {
	if a == nil || b == nil {
		return a == b
	}
	a, b = refusal(a), refusal(b)
	if a == b {
		return true
	}

	x, aIsV2 := a.(*v2.Error)
	y, bIsV2 := b.(*v2.Error)
	return aIsV2 && bIsV2 && *x == *y
}
