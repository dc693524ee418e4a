package auth

import (
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"encoding/binary"
	"fmt"

	"golang.org/x/crypto/bcrypt"
	//nolint:staticcheck // bcrypt is built on Blowfish, and package bcrypt takes no given salt
	"golang.org/x/crypto/blowfish"
)

// Costs of bcrypt: 2^cost rounds. 10 takes about 50 ms, which every member spends at apply.
const (
	MinBcryptCost     = bcrypt.MinCost
	MaxBcryptCost     = bcrypt.MaxCost
	DefaultBcryptCost = bcrypt.DefaultCost
)

// At identifies the entry that is being applied.
type At struct {
	Index     uint64 // in the raft log; 0 leaves the consistent index unchanged
	RequestID uint64 // from the entry's header
}

// saltFor derives the salt of a password from its entry. A salt must be unique but not secret, and
// the request ID is unique.
func saltFor(at At, username string) [16]byte {
	b := binary.BigEndian.AppendUint64([]byte("salt of a password"), at.RequestID)
	b = binary.BigEndian.AppendUint64(b, at.Index)
	digest := sha256.Sum256(append(b, username...))
	return [16]byte(digest[:16])
}

// bcryptText is the alphabet in which bcrypt writes salts and hashes.
var bcryptText = base64.NewEncoding("./ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789").WithPadding(base64.NoPadding)

// bcryptHash is bcrypt with a given salt (Provos and Mazières, 1999); the library chooses a random
// one, with which each member would store another hash. As in etcd 3.4, only the first 72 bytes of
// a password count.
func bcryptHash(password string, cost int, salt [16]byte) []byte {
	key := append([]byte(password), 0)
	c, err := blowfish.NewSaltedCipher(key, salt[:])
	if err != nil {
		panic(fmt.Sprintf("auth: bcrypt of %d bytes: %v", len(key), err)) // a key is never empty
	}
	for range uint64(1) << cost {
		blowfish.ExpandKey(key, c)
		blowfish.ExpandKey(salt[:], c)
	}
	text := []byte("OrpheanBeholderScryDoubt")
	for block := text; len(block) > 0; block = block[8:] {
		for range 64 {
			c.Encrypt(block[:8], block[:8])
		}
	}
	out := fmt.Appendf(nil, "$2a$%02d$", cost)
	out = bcryptText.AppendEncode(out, salt[:])
	return bcryptText.AppendEncode(out, text[:23])
}

// HashPassword is bcrypt with a random salt, for hashes that are in the entry, as in the v2 API.
// The cost MUST be one from MinBcryptCost to MaxBcryptCost.
func HashPassword(password string, cost int) string {
	var salt [16]byte
	_, _ = rand.Read(salt[:]) // never fails
	return string(bcryptHash(password, cost, salt))
}

// Matches reports whether password has this hash. It takes as long as creating the hash.
func Matches(hash []byte, password string) bool {
	return bcrypt.CompareHashAndPassword(hash, []byte(password)) == nil
}
