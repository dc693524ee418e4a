package auth

import (
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/rsa"
	"crypto/x509"
	"encoding/base64"
	"encoding/json"
	"encoding/pem"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/golang-jwt/jwt/v5"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// keyFiles are created once, because creating RSA keys is slow.
var keyFiles = sync.OnceValue(func() map[string][]byte {
	files := map[string][]byte{"hmac": []byte("a secret that only members know")}
	add := func(name string, private, public any) {
		der, err := x509.MarshalPKCS8PrivateKey(private)
		if err != nil {
			panic(err)
		}
		files[name+".key"] = pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: der})
		if der, err = x509.MarshalPKIXPublicKey(public); err != nil {
			panic(err)
		}
		files[name+".pub"] = pem.EncodeToMemory(&pem.Block{Type: "PUBLIC KEY", Bytes: der})
	}
	for _, name := range []string{"rsa", "other"} {
		k, err := rsa.GenerateKey(rand.Reader, 2048)
		if err != nil {
			panic(err)
		}
		add(name, k, &k.PublicKey)
	}
	for name, curve := range map[string]elliptic.Curve{"ec": elliptic.P256(), "ec384": elliptic.P384()} {
		k, err := ecdsa.GenerateKey(curve, rand.Reader)
		if err != nil {
			panic(err)
		}
		add(name, k, &k.PublicKey)
	}
	return files
})

// provider reads an --auth-token value in which the names of key files begin with DIR/.
func provider(t *testing.T, spec string) (TokenProvider, error) {
	t.Helper()
	dir := t.TempDir()
	for name, data := range keyFiles() {
		require.NoError(t, os.WriteFile(filepath.Join(dir, name), data, 0o600))
	}
	return NewTokenProvider(strings.ReplaceAll(spec, "DIR", dir), 0)
}

func mustProvide(t *testing.T, spec string) TokenProvider {
	t.Helper()
	p, err := provider(t, spec)
	require.NoError(t, err)
	return p
}

// A signed token reports its user and the auth revision at which it was signed (41), even when it is checked at a
// later revision (99). A token that has been tampered with is invalid.
func TestSignedTokensCarryNameAndRevision(t *testing.T) {
	for _, spec := range []string{
		"jwt,sign-method=RS256,priv-key=DIR/rsa.key", "jwt,sign-method=PS384,priv-key=DIR/rsa.key,pub-key=DIR/rsa.pub",
		"jwt,sign-method=ES256,priv-key=DIR/ec.key,ttl=1h", "jwt,sign-method=HS512,priv-key=DIR/hmac",
	} {
		p := mustProvide(t, spec)
		require.Empty(t, p.NewSecret()) // A signed token needs no random secret in its log entry.
		token, err := p.Assign(Entry{Index: 9}, "al", 41)
		require.NoError(t, err)
		who, ok := p.Info(context.Background(), token, 99)
		require.True(t, ok, spec)
		require.Equal(t, &Info{Username: "al", Revision: 41}, who, "the revision at which it was signed")

		// Flipping a bit in any character must make the token invalid.
		for i := range len(token) {
			broken := token[:i] + string(token[i]^1) + token[i+1:]
			if who, ok := p.Info(context.Background(), broken, 99); ok {
				// The last character of a signature has unused bits.
				require.Equal(t, len(token)-1, i, "%s: changed at %d and still valid for %v", spec, i, who)
			}
		}
	}
}

func TestASignedTokenExpires(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := mustProvide(t, "jwt,sign-method=HS256,priv-key=DIR/hmac,ttl=10m")
		token, err := p.Assign(Entry{}, "al", 1)
		require.NoError(t, err)
		time.Sleep(10*time.Minute - 2*time.Second)
		require.Equal(t, "al", owner(p, token))
		time.Sleep(3 * time.Second) // The token is now invalid, so it has no owner.
		require.Equal(t, "", owner(p, token), "regression A6: every token that a member issues must expire")
	})
}

func TestAPublicKeyOnlyVerifies(t *testing.T) {
	signer := mustProvide(t, "jwt,sign-method=RS256,priv-key=DIR/rsa.key")
	reader := mustProvide(t, "jwt,sign-method=RS256,pub-key=DIR/rsa.pub")
	token, err := signer.Assign(Entry{}, "al", 1)
	require.NoError(t, err)
	require.Equal(t, "al", owner(reader, token))
	_, err = reader.Assign(Entry{}, "al", 1)
	require.ErrorIs(t, err, ErrVerifyOnly)
}

// Another program that holds the key may sign tokens with unusual claims. Our server must accept these, as etcd
// does.
func TestTokensThatWereSignedElsewhere(t *testing.T) {
	p := mustProvide(t, "jwt,sign-method=HS256,priv-key=DIR/hmac")
	soon := time.Now().Add(time.Hour).Unix()
	for name, claims := range map[string]jwt.MapClaims{
		"no expiry time":              {"username": "al", "revision": 7},
		"a number as the subject":     {"username": "al", "revision": 7, "exp": soon, "sub": 1234},
		"a decimal point in a number": {"username": "al", "revision": json.Number("7.0"), "exp": soon},
	} {
		token, err := jwt.NewWithClaims(jwt.SigningMethodHS256, claims).SignedString(keyFiles()["hmac"])
		require.NoError(t, err)
		who, _ := p.Info(t.Context(), token, 7)
		assert.Equal(t, &Info{Username: "al", Revision: 7}, who, name)
	}
}

// A token must be refused, without a panic, if it is malformed, is signed with the wrong key or method, or has
// invalid claims (regression A6).
func TestForgedTokens(t *testing.T) {
	p := mustProvide(t, "jwt,sign-method=RS256,priv-key=DIR/rsa.key").(*signedTokens)
	soon := time.Now().Add(time.Minute).Unix()
	good := jwt.MapClaims{"username": "root", "revision": 1, "exp": soon}
	without := func(name string) jwt.MapClaims {
		c := jwt.MapClaims{}
		for k, v := range good {
			if k != name {
				c[k] = v
			}
		}
		return c
	}
	with := func(name string, v any) jwt.MapClaims {
		c := without(name)
		c[name] = v
		return c
	}
	signed := func(method jwt.SigningMethod, key any, c jwt.Claims) string {
		text, err := jwt.NewWithClaims(method, c).SignedString(key)
		require.NoError(t, err)
		return text
	}
	private := p.keys.sign
	otherKey, err := jwt.ParseRSAPrivateKeyFromPEM(keyFiles()["other.key"])
	require.NoError(t, err)
	b64 := base64.RawURLEncoding.EncodeToString
	require.Equal(t, "root", owner(p, signed(jwt.SigningMethodRS256, private, good)),
		"the token that the cases below modify must be valid")

	for _, row := range []struct{ name, token string }{
		{"no signature", signed(jwt.SigningMethodNone, jwt.UnsafeAllowNoneSignatureType, good)},
		{"signed with the public key", signed(jwt.SigningMethodHS256, keyFiles()["rsa.pub"], good)},
		{"another method", signed(jwt.SigningMethodPS256, private, good)},
		{"another key", signed(jwt.SigningMethodRS256, otherKey, good)},
		{"no name", signed(jwt.SigningMethodRS256, private, without("username"))},
		{"an empty name", signed(jwt.SigningMethodRS256, private, with("username", ""))},
		{"a number for a name", signed(jwt.SigningMethodRS256, private, with("username", 7))},
		{"no revision", signed(jwt.SigningMethodRS256, private, without("revision"))},
		{"a word for a revision", signed(jwt.SigningMethodRS256, private, with("revision", "x"))},
		{"a negative revision", signed(jwt.SigningMethodRS256, private, with("revision", -1))},
		{"a fractional revision", signed(jwt.SigningMethodRS256, private, with("revision", 1.5))},
		{"expired", signed(jwt.SigningMethodRS256, private, with("exp", 1))},
		{"not valid yet", signed(jwt.SigningMethodRS256, private, with("nbf", soon))},
		{"claims that are not an object", b64([]byte(`{"alg":"RS256"}`)) + "." + b64([]byte(`[]`)) + ".AA"},
		{"claims that are not JSON", b64([]byte(`{"alg":"RS256"}`)) + "." + b64([]byte("\xff")) + ".AA"},
		{"nothing between the dots", ".."},
		{"the form of a simple token", "DFQOvjOBfMIMNlDp.102"},
		{"a hundred thousand dots", strings.Repeat(".", 100_000)},
	} {
		who, ok := p.Info(context.Background(), row.token, 1)
		require.Falsef(t, ok, "A6: %s: accepted as %+v", row.name, who)
	}
}

// FuzzSignedTokens checks that no input makes Info panic, and that no token is accepted without our signature.
func FuzzSignedTokens(f *testing.F) {
	p := &signedTokens{
		ttl:    time.Hour,
		method: jwt.SigningMethodHS256,
		keys:   keyPair{sign: []byte("k"), verify: []byte("k")},
		parser: jwt.NewParser(jwt.WithValidMethods([]string{"HS256"})),
	}
	token, err := p.Assign(Entry{}, "al", 1)
	require.NoError(f, err)
	f.Add(token)
	f.Add("..")
	f.Fuzz(func(t *testing.T, text string) {
		if who, ok := p.Info(context.Background(), text, 1); ok && who.Username != "al" {
			t.Fatalf("%q is accepted as %+v", text, who)
		}
	})
}

// An invalid value of --auth-token is refused with an error that names the problem. A valid value selects the kind
// of token, which gets its default TTL unless another is given.
func TestAuthTokenOptions(t *testing.T) {
	for _, row := range []struct{ spec, want string }{
		{"foo", `token type "foo" is neither simple nor jwt`},
		{"simple,a=b", "simple tokens take no options"},
		{"jwt", "sign-method= is missing"},
		{"jwt,priv-key=DIR/rsa.key", "sign-method= is missing"},
		{"jwt,sign-method=RS256", "missing key data"},
		{"jwt,sign-method=NOPE,priv-key=DIR/rsa.key", "sign-method=NOPE is unknown"},
		{"jwt,sign-method=none,priv-key=DIR/rsa.key", "sign-method=none is unknown"},
		{"jwt,sign-method=EdDSA,priv-key=DIR/rsa.key", "is not supported here"},
		{"jwt,sign-method=RS256,priv-key=DIR/none", "priv-key: open"},
		{"jwt,sign-method=RS256,pub-key=DIR/none", "pub-key: open"},
		{"jwt,sign-method=RS256,priv-key=DIR/ec.key", "priv-key:"},
		{"jwt,sign-method=RS256,pub-key=DIR/hmac", "pub-key:"},
		{"jwt,sign-method=RS256,priv-key=DIR/rsa.key,pub-key=DIR/other.pub", "do not belong together"},
		{"jwt,sign-method=ES256,priv-key=DIR/ec384.key", "sign a token"}, // ES256 needs a 256-bit key.
		{"jwt,sign-method=HS256,pub-key=DIR/hmac", "missing key data"},
		{"jwt,sign-method=RS256,priv-key=DIR/rsa.key,ttl=0s", "ttl=0s"},
		{"jwt,sign-method=RS256,priv-key=DIR/rsa.key,ttl=-1s", "ttl=-1s"},
		{"jwt,sign-method=RS256,priv-key=DIR/rsa.key,ttl=abc", "invalid duration"},
		{"jwt,sign-method=RS256,priv-key=DIR/rsa.key,foo=bar", "foo= is unknown"},
		{"jwt,sign-method=RS256,priv-key=DIR/rsa.key,foo", `"foo" is not NAME=VALUE`},
		{"jwt,sign-method=RS256,sign-method=RS256,priv-key=DIR/rsa.key", "sign-method= is given twice"},
	} {
		_, err := provider(t, row.spec)
		require.ErrorContains(t, err, row.want, row.spec)
		require.ErrorIs(t, err, ErrInvalidAuthOpts, row.spec)
	}
	require.Equal(t, noTokens{}, mustProvide(t, ""))
	require.Equal(t, DefaultTokenTTL, mustProvide(t, "simple").(*simpleTokens).ttl)
	simple, err := NewTokenProvider("simple", time.Second)
	require.NoError(t, err)
	require.Equal(t, time.Second, simple.(*simpleTokens).ttl)
	require.Equal(t, DefaultJWTTTL, mustProvide(t, "jwt,sign-method=HS256,priv-key=DIR/hmac").(*signedTokens).ttl)
}

func BenchmarkSignedInfo(b *testing.B) {
	k, err := rsa.GenerateKey(rand.Reader, 2048)
	require.NoError(b, err)
	s := &signedTokens{ttl: time.Hour, keys: keyPair{sign: k, verify: &k.PublicKey}, method: jwt.SigningMethodRS256,
		parser: jwt.NewParser(jwt.WithValidMethods([]string{"RS256"}))}
	token, err := s.Assign(Entry{}, "al", 1)
	require.NoError(b, err)
	ctx := context.Background()
	b.ReportAllocs()
	for b.Loop() {
		if _, ok := s.Info(ctx, token, 7); !ok {
			b.Fatal("the token was rejected")
		}
	}
}
