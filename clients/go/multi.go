package sierradb

import (
	"context"
	"fmt"
	"strings"
)

// A multiGuard keeps a server that rejects MULTI from executing the pipelined writes one by one. It holds what one
// connection has learned about its server.
type multiGuard struct {
	probed   bool
	modern   bool // whether the server runs 0.7.0 or later
	accepted bool // whether the server has accepted MULTI
}

// prepare sends an empty transaction first if necessary. A server before 0.7.0 always needs one. A later server rejects
// the commands that arrive together with MULTI, and all commands from the first ECHECK. Because a proxy may split the
// pipeline, the connection's first transaction without ECHECK also needs one.
func (g *multiGuard) prepare(ctx context.Context, conn connection, transaction []command) error {
	if !g.probed {
		modern, err := isModern(ctx, conn)
		if err != nil {
			return err
		}
		g.probed, g.modern = true, modern
	}
	if g.modern && (g.accepted || transaction[1][0] == "ECHECK") {
		return nil
	}
	_, err := conn.roundTrip(ctx, []command{{"MULTI"}, {"EXEC"}})
	g.accepted = err == nil
	return err
}

// isModern reports whether the server is known to run 0.7.0 or later.
func isModern(ctx context.Context, conn connection) (bool, error) {
	replies, err := conn.roundTrip(ctx, []command{{"INFO", "server"}})
	if err == nil {
		_, release, _ := strings.Cut(fmt.Sprint(replies[0]), "sierradb_version:")
		var major, minor int
		_, err := fmt.Sscanf(release, "%d.%d", &major, &minor)
		return err == nil && (major > 0 || minor >= 7), nil
	}
	if isRetryable(err) {
		return false, err
	}

	// Many users may not run INFO. EGROUP has had the keyword START since 0.7.0.
	replies, err = conn.roundTrip(ctx, []command{{"COMMAND", "DOCS", "EGROUP"}})
	if isRetryable(err) {
		return false, err
	}
	return err == nil && strings.Contains(fmt.Sprint(replies[0]), "START"), nil
}
