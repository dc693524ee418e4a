package auth

import (
	"crypto"
	"crypto/ecdsa"
	"crypto/rsa"
	"errors"
	"fmt"
	"os"
	"strings"
	"time"

	"github.com/golang-jwt/jwt/v5"
)

// ErrInvalidAuthOpts is wrapped by every error that NewTokenProvider returns.
var ErrInvalidAuthOpts = errors.New("auth: invalid auth options")

// DefaultJWTTTL is how long a signed token is valid if the ttl option is not given.
const DefaultJWTTTL = 5 * time.Minute

// NewTokenProvider returns the provider described by spec, the value of --auth-token. If spec is
// empty, no tokens are issued. Otherwise it has one of these forms:
//
//	simple
//	jwt,sign-method=RS256,priv-key=FILE,pub-key=FILE,ttl=5m
//
// The signing method is RS, PS, ES or HS, followed by 256, 384 or 512. For HS, priv-key names the
// shared secret. simpleTTL is the value of --auth-token-ttl, where 0 means DefaultTokenTTL.
//
// Unlike etcd 3.4, NewTokenProvider rejects unknown options, keys that do not form a pair, and ttl=0.
func NewTokenProvider(spec string, simpleTTL time.Duration) (TokenProvider, error) {
	kind, rest, _ := strings.Cut(spec, ",")
	switch kind {
	case "":
		return noTokens{}, nil
	case "simple":
		if rest != "" {
			return nil, fmt.Errorf("%w: simple tokens take no options: %q", ErrInvalidAuthOpts, rest)
		}
		return newSimpleTokens(simpleTTL), nil
	case "jwt":
		o, err := parseJWTOptions(rest)
		if err != nil {
			return nil, fmt.Errorf("%w: jwt: %w", ErrInvalidAuthOpts, err)
		}
		p, err := newSignedTokens(o)
		if err != nil {
			return nil, fmt.Errorf("%w: jwt: %w", ErrInvalidAuthOpts, err)
		}
		return p, nil
	}
	return nil, fmt.Errorf("%w: token type %q is neither simple nor jwt", ErrInvalidAuthOpts, kind)
}

type jwtOptions struct {
	method            jwt.SigningMethod
	pubFile, privFile string
	ttl               time.Duration
}

func parseJWTOptions(text string) (o jwtOptions, err error) {
	o.ttl = DefaultJWTTTL
	seen := map[string]bool{}
	for option := range strings.SplitSeq(text, ",") {
		if text == "" {
			break
		}
		name, value, ok := strings.Cut(option, "=")
		switch {
		case !ok:
			return o, fmt.Errorf("%q is not NAME=VALUE", option)
		case seen[name]:
			return o, fmt.Errorf("%s= is given twice", name)
		}
		seen[name] = true
		if err := o.set(name, value); err != nil {
			return o, err
		}
	}
	if o.method == nil {
		return o, errors.New("sign-method= is missing")
	}
	return o, nil
}

func (o *jwtOptions) set(name, value string) (err error) {
	switch name {
	case "sign-method":
		o.method = jwt.GetSigningMethod(value)
		if o.method == nil || o.method == jwt.SigningMethodNone {
			return fmt.Errorf("sign-method=%s is unknown: use RS, PS, ES or HS, followed by 256, 384 or 512", value)
		}
	case "pub-key":
		o.pubFile = value
	case "priv-key":
		o.privFile = value
	case "ttl":
		o.ttl, err = time.ParseDuration(value)
		if err != nil {
			return fmt.Errorf("ttl: %w", err)
		}
		if o.ttl <= 0 {
			return fmt.Errorf("ttl=%s must be positive", value)
		}
	default:
		return fmt.Errorf("%s= is unknown: the options are sign-method, pub-key, priv-key and ttl", name)
	}
	return nil
}

// A keyPair holds the keys for signing and verifying tokens. The signing key is nil on a member that
// can only verify tokens.
type keyPair struct{ sign, verify any }

func loadKeys(o jwtOptions) (k keyPair, err error) {
	priv, err := readKey("priv-key", o.privFile)
	if err != nil {
		return k, err
	}
	pub, err := readKey("pub-key", o.pubFile)
	if err != nil {
		return k, err
	}

	switch o.method.(type) {
	case *jwt.SigningMethodRSA, *jwt.SigningMethodRSAPSS:
		return pairOf(priv, pub, jwt.ParseRSAPrivateKeyFromPEM, jwt.ParseRSAPublicKeyFromPEM,
			func(k *rsa.PrivateKey) *rsa.PublicKey { return &k.PublicKey })
	case *jwt.SigningMethodECDSA:
		return pairOf(priv, pub, jwt.ParseECPrivateKeyFromPEM, jwt.ParseECPublicKeyFromPEM,
			func(k *ecdsa.PrivateKey) *ecdsa.PublicKey { return &k.PublicKey })
	case *jwt.SigningMethodHMAC:
		if len(priv) == 0 {
			return k, errors.New("missing key data: an HMAC's secret is in priv-key=FILE")
		}
		return keyPair{sign: priv, verify: priv}, nil
	}
	return k, fmt.Errorf("sign-method=%s is not supported here", o.method.Alg())
}

func readKey(option, file string) ([]byte, error) {
	if file == "" {
		return nil, nil
	}
	data, err := os.ReadFile(file)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", option, err)
	}
	return data, nil
}

// A publicKey is an RSA or ECDSA public key.
type publicKey interface {
	Equal(crypto.PublicKey) bool
}

// pairOf parses a key pair from PEM data. Either half may be nil. The public key can be derived
// from the private key, and without a private key the member can still verify tokens.
func pairOf[Private any, Public publicKey](
	priv, pub []byte,
	parsePrivate func([]byte) (Private, error),
	parsePublic func([]byte) (Public, error),
	public func(Private) Public,
) (k keyPair, err error) {
	if priv == nil && pub == nil {
		return k, errors.New("missing key data: priv-key=FILE, or pub-key=FILE to verify only")
	}

	if pub != nil {
		p, err := parsePublic(pub)
		if err != nil {
			return k, fmt.Errorf("pub-key: %w", err)
		}
		k.verify = p
	}

	if priv != nil {
		p, err := parsePrivate(priv)
		if err != nil {
			return k, fmt.Errorf("priv-key: %w", err)
		}
		if k.verify != nil && !public(p).Equal(k.verify.(crypto.PublicKey)) {
			return k, errors.New("pub-key and priv-key do not belong together")
		}
		k.sign, k.verify = p, public(p)
	}
	return k, nil
}
