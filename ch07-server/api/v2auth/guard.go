package v2auth

import (
	"errors"
	"net/http"
	"slices"
	"strings"

	"insideetcd/ch07-server/membership"
)

// MayUseKey reports whether the caller may read, or write, a key and with recursive all below it.
// key is as clients name it, from "/" on, and clean; r has parsed its form.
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

// expiresDirectory reports whether the request gives a directory a TTL. Everything in it will
// expire with it, so that needs permission for all of it. (In 3.4 permission for its name is
// enough.)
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

// IsUser reports whether authentication is on and the caller has proved to be one of the users.
func (s *Store) IsUser(r *http.Request) bool {
	if !s.Enabled() {
		return false
	}
	who, err := s.caller(r)
	return err == nil && who.User != ""
}

func (s *Store) permitted(r *http.Request, who User, err error) bool {
	if err != nil {
		s.lg.Warn("refused a v2 request", "method", r.Method, "path", r.URL.Path, "user", who.User, "reason", err)
	}
	return err == nil
}

// checkKey returns an error unless the roles of who together permit the key.
func (s *Store) checkKey(who User, key string, write, recursive bool) error {
	if slices.Contains(who.Roles, Root) {
		return nil
	}
	var patterns []string
	for _, name := range who.Roles {
		role, err := s.Role(name)
		if err != nil {
			continue // it was deleted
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

// caller returns the user of the request. A name with a wrong password is refused; without a name
// the user has only the role guest.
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
	u, err := s.User(name)
	if err != nil {
		return User{User: name}, err
	}
	if !s.passwords.match(r.Context(), u.Password, password) {
		return User{User: name}, errors.New("wrong password")
	}
	return u, nil
}

// commonName returns the common name of the client's certificate, "" if there is none or
// certificates are not trusted. The names of the authorities that signed it do not count: one of
// them could be the name of a user.
func (s *Store) commonName(r *http.Request) string {
	if !s.trustCertificates || r.TLS == nil || len(r.TLS.VerifiedChains) == 0 {
		return ""
	}
	return r.TLS.VerifiedChains[0][0].Subject.CommonName
}

// Patterns are compared with keys as strings. A pattern matches one key or, if it ends with "*",
// every key that begins with the part before the star:
//
//	/a    /a
//	/a*   /a, /ab, /a/b
//	/a/*  /a/b, /a/b/c, but not /a
//
// A star elsewhere is an ordinary character. Permission for the name of a directory includes
// listing it, with the values of the files directly in it.

// matches reports whether a pattern matches a key.
func matches(pattern, key string) bool {
	if prefix, ok := strings.CutSuffix(pattern, "*"); ok {
		return strings.HasPrefix(key, prefix)
	}
	return pattern == key
}

// permits reports whether the patterns permit a key and, with recursive, all possible keys below
// it. Only a pattern with a star permits these. (In etcd 3.4 the pattern /a is enough to read or
// delete the whole directory /a.)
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
