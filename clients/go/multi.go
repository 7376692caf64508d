package sierradb

import (
	"context"
	"fmt"
	"strings"
)

// prepareTransaction ensures that a pipelined transaction is atomic. If a server before 0.7.0 rejects MULTI, it executes
// the following writes one by one, so such a server must first accept an empty transaction.
func prepareTransaction(ctx context.Context, conn connection) error {
	guarded, err := conn.guardsTransactions(ctx)
	if err == nil && !guarded {
		_, err = conn.roundTrip(ctx, []command{{"MULTI"}, {"EXEC"}})
	}
	if lost, ok := err.(*connectionError); ok {
		lost.sent = false // the transaction itself has not been sent
	}
	return err
}

// probeGuard reports whether the server is known to run 0.7.0 or later.
func probeGuard(ctx context.Context, conn connection) (bool, error) {
	replies, err := conn.roundTrip(ctx, []command{{"INFO", "server"}})
	if err != nil {
		if classify(err) == permanent {
			return false, nil
		}
		return false, err
	}
	info, _ := replies[0].(string)
	_, release, _ := strings.Cut(info, "sierradb_version:")
	var major, minor int
	_, err = fmt.Sscanf(release, "%d.%d", &major, &minor)
	return err == nil && (major > 0 || minor >= 7), nil
}
