// Package authpb defines users, roles and permissions in the form that the backend stores them. A
// user has roles, a role has permissions, and each permission covers an interval of keys.
package authpb
