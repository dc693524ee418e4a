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

// A bcrypt hash takes 2^cost rounds. At the default cost of 10 that is about 50 ms, which every
// member spends in its apply loop whenever a password is set.
const (
	MinBcryptCost     = bcrypt.MinCost
	MaxBcryptCost     = bcrypt.MaxCost
	DefaultBcryptCost = bcrypt.DefaultCost
)

// At identifies the Raft entry that is being applied.
type At struct {
	Index     uint64 // the entry's Raft index, or 0 to leave the consistent index unchanged
	RequestID uint64 // the ID in the entry's header
}

// saltFor derives the salt for a password from the Raft entry that sets the password. A salt has to
// be unique but need not be secret, and the entry's request ID is unique.
func saltFor(at At, username string) [16]byte {
	b := binary.BigEndian.AppendUint64([]byte("salt of a password"), at.RequestID)
	b = binary.BigEndian.AppendUint64(b, at.Index)
	digest := sha256.Sum256(append(b, username...))
	return [16]byte(digest[:16])
}

// bcryptText is the variant of base64 that bcrypt uses for salts and hashes.
var bcryptText = base64.NewEncoding("./ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789").
	WithPadding(base64.NoPadding)

// bcryptHash computes bcrypt (Provos and Mazières, 1999) with the given salt. Package bcrypt always
// picks a random salt, which would make each member store a different hash. As in etcd 3.4, only
// the first 72 bytes of the password are significant.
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

// HashPassword returns the bcrypt hash of password with a random salt. Use HashPassword only if the
// hash is computed before the password change is proposed, as in the v2 API. The cost must be between
// MinBcryptCost and MaxBcryptCost.
func HashPassword(password string, cost int) string {
	var salt [16]byte
	_, _ = rand.Read(salt[:]) // never fails
	return string(bcryptHash(password, cost, salt))
}

// Matches reports whether password matches the bcrypt hash. It is as slow as computing the hash.
func Matches(hash []byte, password string) bool {
	return bcrypt.CompareHashAndPassword(hash, []byte(password)) == nil
}
