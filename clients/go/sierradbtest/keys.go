package sierradbtest

import (
	"encoding/hex"
	"strings"

	"example.invalid/owner/sierradb.git/clients/go/internal/keys"
)

// An address identifies a stream.
type address struct{ id, key string }

func defaultKey(stream string) string { return keys.OfName(keys.Name(stream)) }

func partitionID(key string) int64 { return int64(keys.Partition(key, partitionCount)) }

// parseUUID returns the canonical form of a UUID.
func parseUUID(text string) (string, error) {
	bare := strings.ToLower(strings.TrimSpace(text))
	digits := strings.NewReplacer("urn:uuid:", "", "{", "", "}", "", "-", "").Replace(bare)
	if decoded, err := hex.DecodeString(digits); err == nil && len(decoded) == 16 {
		switch id := keys.WithHyphens(digits); bare {
		case id, digits, "{" + id + "}", "urn:uuid:" + id:
			return id, nil
		}
	}
	return "", invalid("expected UUID after EVENT_ID (such as 550e8400-e29b-41d4-a716-446655440000), but got '%s'", text)
}
