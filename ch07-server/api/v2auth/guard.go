package v2auth

import (
	"errors"
	"net/http"
	"slices"
	"strings"

	"insideetcd/ch07-server/membership"
)

// MayUseKey reports whether the caller may read key or, if write is set, write it. If recursive is
// set, the caller must have the same permission for everything below key. The key must be a clean
// path as the client sees it, starting with "/", and ParseForm must have been called on r.
func (s *Store) MayUseKey(r *http.Request, key string, write, recursive bool) bool {
	if !s.Enabled() {
		return true
	}

	who, err := s.caller(r)
	if err == nil {
		if strings.HasSuffix(r.URL.Path, "/") && key != "/" {
			key += "/" // so that /a/* permits listing the directory
		}
		err = s.checkKey(who, key, write, recursive || s.expiresDirectory(r, key))
	}
	return s.permitted(r, who, err)
}

// expiresDirectory reports whether r sets a TTL on a directory. Everything in the directory will
// expire with it, so the caller needs permission for all of its contents. (etcd 3.4 checks only the
// directory's own name.)
func (s *Store) expiresDirectory(r *http.Request, key string) bool {
	if r.Method != http.MethodPut || r.Form.Get("ttl") == "" {
		return false
	}
	e, err := s.server.GetV2(membership.StoreKeysPrefix+key, false)
	return err == nil && e.Node.Dir
}

// MayManage reports whether the caller may change members, users and roles.
func (s *Store) MayManage(r *http.Request) bool {
	if !s.Enabled() {
		return true
	}
	who, err := s.caller(r)
	if err == nil && !slices.Contains(who.Roles, Root) {
		err = errors.New("the root role is required")
	}
	return s.permitted(r, who, err)
}

// IsUser reports whether authentication is enabled and the caller has authenticated as a user.
func (s *Store) IsUser(r *http.Request) bool {
	if !s.Enabled() {
		return false
	}
	who, err := s.caller(r)
	return err == nil && who.User != ""
}

// permitted reports whether err is nil. If there is an error, permitted logs the denial.
func (s *Store) permitted(r *http.Request, who User, err error) bool {
	if err != nil {
		s.lg.Warn("refused a v2 request", "method", r.Method, "path", r.URL.Path, "user", who.User, "reason", err)
	}
	return err == nil
}

// checkKey returns an error unless the user's roles, taken together, permit access to key.
func (s *Store) checkKey(who User, key string, write, recursive bool) error {
	if slices.Contains(who.Roles, Root) {
		return nil
	}

	var patterns []string
	for _, name := range who.Roles {
		role, err := s.Role(name)
		if err != nil {
			continue // the role has been deleted
		}
		if write {
			patterns = append(patterns, role.Permissions.KV.Write...)
		} else {
			patterns = append(patterns, role.Permissions.KV.Read...)
		}
	}
	if !permits(patterns, key, recursive) {
		return errors.New("no role permits it")
	}
	return nil
}

// caller identifies the user who made the request. Invalid credentials are an error, whereas a
// request without credentials is attributed to an anonymous user who has only the guest role.
func (s *Store) caller(r *http.Request) (User, error) {
	if r.Header.Get("Authorization") == "" {
		if u, err := s.User(s.commonName(r)); err == nil {
			return u, nil
		}
		return User{Roles: []string{Guest}}, nil
	}

	name, password, ok := r.BasicAuth()
	if !ok {
		return User{}, errors.New("the Authorization header does not use basic authentication")
	}

	// A hash may have to wait long for a CPU, so look the user up again once the password is proven.
	for {
		u, err := s.User(name)
		switch {
		case err != nil:
			return User{User: name}, err
		case s.passwords.isProven(u.Password, password):
			return u, nil
		case !s.passwords.prove(r.Context(), u.Password, password):
			return User{User: name}, errors.New("wrong password")
		}
	}
}

// commonName returns the common name in the client's certificate, or "" if there is none or
// certificates are not trusted. It ignores the rest of the chain, because a certificate authority's
// name could happen to match a user's.
func (s *Store) commonName(r *http.Request) string {
	if !s.trustCertificates || r.TLS == nil || len(r.TLS.VerifiedChains) == 0 {
		return ""
	}
	return r.TLS.VerifiedChains[0][0].Subject.CommonName
}

// Patterns are matched against keys as plain strings. A pattern matches exactly one key or, if it
// ends in "*", every key that starts with the text before the star:
//
//	/a    matches /a
//	/a*   matches /a, /ab and /a/b
//	/a/*  matches /a/b and /a/b/c, but not /a
//
// A star anywhere else is an ordinary character. Permission to read a directory includes listing
// it, which reveals the values of the keys directly inside it.

// matches reports whether a pattern matches a key.
func matches(pattern, key string) bool {
	if prefix, ok := strings.CutSuffix(pattern, "*"); ok {
		return strings.HasPrefix(key, prefix)
	}
	return pattern == key
}

// permits reports whether the patterns cover key and, if recursive is set, every possible key under
// it. Only a pattern that ends in a star can cover the keys under a directory. (In etcd 3.4, the
// pattern /a is enough to read or delete all of directory /a.)
func permits(patterns []string, key string, recursive bool) bool {
	permitted, below := false, !recursive
	everythingBelow := strings.TrimSuffix(key, "/") + "/"
	for _, p := range patterns {
		permitted = permitted || matches(p, key)
		prefix, star := strings.CutSuffix(p, "*")
		below = below || star && strings.HasPrefix(everythingBelow, prefix)
	}
	return permitted && below
}
