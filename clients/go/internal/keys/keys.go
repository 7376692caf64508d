// Package keys has the server's rules for partition keys.
package keys

import (
	"crypto/sha1"
	"encoding/hex"
	"strconv"
	"strings"
)

// namespace is the namespace of the server's name-based partition keys.
const namespace = "\x21\x9b\xd6\x37\xe2\x79\x53\xe9\x9e\x2b\xea\xbe\x5d\x91\x20\xcc"

const keyLength = 36

// Name returns the part of a stream id that determines the default key: the tag, or else the whole id.
func Name(stream string) string {
	_, rest, _ := strings.Cut(stream, "{")
	if tag, _, isClosed := strings.Cut(rest, "}"); isClosed && tag != "" {
		return tag
	}
	return stream
}

// OfName returns the key of a name, which is a UUIDv5.
func OfName(name string) string {
	id := sha1.Sum([]byte(namespace + name))
	id[6] = id[6]&0x0f | 0x50 // version 5
	id[8] = id[8]&0x3f | 0x80 // variant of RFC 9562
	return WithHyphens(hex.EncodeToString(id[:16]))
}

// Partition takes the hash from the 16 bits that follow the key's variant. It returns 0 for a malformed key.
func Partition(key string, partitions int) int {
	if len(key) != keyLength {
		return 0
	}
	bits, _ := strconv.ParseUint(key[19:23]+key[24:26], 16, 32)
	return int(bits>>6&0xffff) % partitions
}

// WithHyphens formats 32 hexadecimal digits as a UUID.
func WithHyphens(digits string) string {
	return digits[:8] + "-" + digits[8:12] + "-" + digits[12:16] + "-" + digits[16:20] + "-" + digits[20:]
}
