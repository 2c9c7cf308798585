package lastgood

import (
	"crypto/aes"
	"crypto/cipher"
	"crypto/rand"
	"errors"
	"fmt"
)

// ErrDecrypt means that the stored data was encrypted with a different key or has been modified.
var ErrDecrypt = errors.New("the data was encrypted with a different CA key or has been modified")

// Purpose is the key derivation label and the AES-GCM additional data. Changing it makes stored data
// unreadable.
const Purpose = "aether.io/last-good/v1"

// encrypt encrypts text with AES-256-GCM and prepends a random nonce. One key is safe for 2³²
// messages, and the store writes at most one per second.
func encrypt(key, text []byte) ([]byte, error) {
	aead, err := cipherOf(key)
	if err != nil {
		return nil, err
	}
	nonce := make([]byte, aead.NonceSize())
	if _, err := rand.Read(nonce); err != nil {
		return nil, fmt.Errorf("generate a nonce: %w", err)
	}
	return aead.Seal(nonce, nonce, text, []byte(Purpose)), nil
}

// decrypt reverses encrypt. It returns [ErrDecrypt] if authentication fails.
func decrypt(key, ciphertext []byte) ([]byte, error) {
	aead, err := cipherOf(key)
	if err != nil {
		return nil, err
	}
	if len(ciphertext) < aead.NonceSize() {
		return nil, ErrDecrypt
	}
	text, err := aead.Open(nil, ciphertext[:aead.NonceSize()], ciphertext[aead.NonceSize():], []byte(Purpose))
	if err != nil {
		return nil, ErrDecrypt
	}
	return text, nil
}

func cipherOf(key []byte) (cipher.AEAD, error) {
	if len(key) != 32 {
		return nil, fmt.Errorf("encryption key is %d bytes long, want 32", len(key))
	}
	block, err := aes.NewCipher(key)
	if err != nil {
		return nil, err
	}
	return cipher.NewGCM(block)
}
