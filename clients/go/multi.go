package sierradb

import "context"

// A multiGuard keeps a server that rejects MULTI from executing the pipelined writes one by one. It holds what one
// connection has learned about its server.
type multiGuard struct {
	accepted bool // whether the server has accepted MULTI
}

// prepare sends an empty transaction first if necessary. The server rejects the commands that arrive together with a
// rejected MULTI, and all commands from the first ECHECK. Because a proxy may split the pipeline, the connection's
// first transaction without ECHECK needs the empty one.
func (g *multiGuard) prepare(ctx context.Context, conn connection, transaction []command) error {
	if g.accepted || transaction[1][0] == "ECHECK" {
		return nil
	}
	_, err := conn.roundTrip(ctx, []command{{"MULTI"}, {"EXEC"}})
	g.accepted = err == nil
	return err
}
