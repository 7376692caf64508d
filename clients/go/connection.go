package sierradb

import (
	"context"
	"errors"
	"net"
	"slices"
	"sync/atomic"
	"time"

	"github.com/redis/go-redis/v9"
	"github.com/redis/go-redis/v9/maintnotifications"
)

const (
	defaultDialTimeout = 2 * time.Second
	// defaultSocketTimeout exceeds the ten seconds for which a node waits for an election.
	defaultSocketTimeout = 12 * time.Second
	// workingPeriod is the time after a reply for which a connection counts as working. It exceeds a consumer's poll.
	workingPeriod = pollBlock + 2*time.Second
)

// A command is a command's name and arguments.
type command = []any

// A connection carries one request at a time to one node.
type connection interface {
	// roundTrip pipelines commands once, and returns their replies or the first error. It returns when ctx ends.
	roundTrip(ctx context.Context, commands []command) ([]any, error)
	guard() *multiGuard
	// close is safe to call at any time, from any goroutine.
	close()
	isClosed() bool
}

// A socket is a connection that the store owns. Each socket has a go-redis client to itself, because closing the client
// is the only way to interrupt a request.
type socket struct {
	client *redis.Client
	closed atomic.Bool
	ready  atomic.Bool // whether the handshake is complete, before which no request is sent
	multi  multiGuard
	node   *node

	greeting  atomic.Pointer[greeting] // nil until the network connection has got a reply to HELLO
	repliedAt atomic.Pointer[time.Time]

	limiter *socketLimiter // nil if the application has no limiter

	lifetime context.Context // ends with close
	end      context.CancelFunc

	gate   *handshakeGate
	inGate atomic.Bool
}

// newSocket returns a socket that connects on first use, and whose commands block for at most the given time.
func newSocket(n *node, block time.Duration, gate *handshakeGate) *socket {
	s := &socket{node: n, gate: gate}
	s.lifetime, s.end = context.WithCancel(context.Background())
	settings := &n.settings
	options := socketOptions(settings)
	options.ReadTimeout += block
	if settings.Limiter != nil {
		s.limiter = &socketLimiter{limiter: settings.Limiter}
		options.Limiter = s.limiter
	}

	options.Dialer = func(ctx context.Context, network, address string) (net.Conn, error) {
		s.ready.Store(false)
		s.greeting.Store(nil)
		ctx, cancel := withEndOf(ctx, s.lifetime) // go-redis dials in a goroutine that outlives the request
		defer cancel()
		conn, err := n.dial(ctx, network, address)
		if err != nil {
			return failedConn{err}, nil
		}
		return conn, nil
	}
	options.OnConnect = s.completeHandshake
	s.client = redis.NewClient(options)
	s.client.AddHook(greetingHook{func(g greeting) { s.greeting.Store(&g) }})
	n.sockets.Store(s, nil)
	return s
}

// completeHandshake runs on each network connection before its first request, also if go-redis has reconnected.
func (s *socket) completeHandshake(ctx context.Context, conn *redis.Conn) error {
	steps := []func(context.Context, *redis.Conn) error{s.checkStore, s.runOnConnect}
	if s.greeting.Load() == nil { // HELLO has failed, and may need a login by the application's OnConnect
		slices.Reverse(steps)
	}
	for _, step := range steps {
		if err := step(ctx, conn); err != nil {
			return err
		}
	}
	if err := checkServerVersion(ctx, conn); err != nil {
		return err
	}
	s.multi = multiGuard{}
	s.ready.Store(true)
	s.leaveGate(nil)
	return nil
}

func (s *socket) runOnConnect(ctx context.Context, conn *redis.Conn) error {
	if s.node.settings.OnConnect == nil {
		return nil
	}
	return s.node.settings.OnConnect(ctx, conn)
}

func (s *socket) checkStore(ctx context.Context, conn *redis.Conn) error {
	g := s.greeting.Load()
	if g == nil {
		requested, err := requestGreeting(ctx, conn.Pipeline())
		if err != nil {
			return err
		}
		g = &requested
	}
	if rejected := s.node.cluster.admit(s.node, *g); rejected != nil {
		rejected.isAdditional = s.repliedAt.Load() == nil
		return rejected
	}
	return nil
}

// A failedConn reports the error of a dial on first use. If the dial itself failed, go-redis would log each probe of an
// unreachable address, and dial again in a goroutine that outlives the socket.
type failedConn struct{ err error }

func (c failedConn) Read([]byte) (int, error)       { return 0, c.err }
func (c failedConn) Write([]byte) (int, error)      { return 0, c.err }
func (failedConn) Close() error                     { return nil }
func (failedConn) LocalAddr() net.Addr              { return &net.TCPAddr{} }
func (failedConn) RemoteAddr() net.Addr             { return &net.TCPAddr{} }
func (failedConn) SetDeadline(time.Time) error      { return nil }
func (failedConn) SetReadDeadline(time.Time) error  { return nil }
func (failedConn) SetWriteDeadline(time.Time) error { return nil }

// socketOptions copies the settings that concern one connection. Pooling and retrying are the store's job.
func socketOptions(settings *redis.Options) *redis.Options {
	return &redis.Options{
		Network:   settings.Network,
		Addr:      settings.Addr,
		TLSConfig: settings.TLSConfig,
		Protocol:  settings.Protocol,
		DB:        settings.DB,

		Username:                     settings.Username,
		Password:                     settings.Password,
		AuthEmptyPassword:            settings.AuthEmptyPassword,
		CredentialsProvider:          settings.CredentialsProvider,
		CredentialsProviderContext:   settings.CredentialsProviderContext,
		StreamingCredentialsProvider: settings.StreamingCredentialsProvider,

		ClientName:      settings.ClientName,
		DisableIdentity: settings.DisableIdentity,
		IdentitySuffix:  settings.IdentitySuffix,

		DialTimeout:     positiveOr(settings.DialTimeout, defaultDialTimeout),
		ReadTimeout:     positiveOr(settings.ReadTimeout, defaultSocketTimeout),
		WriteTimeout:    positiveOr(settings.WriteTimeout, defaultSocketTimeout),
		ConnMaxIdleTime: settings.ConnMaxIdleTime,
		ConnMaxLifetime: settings.ConnMaxLifetime,

		PoolSize:                 1,
		PipelinePoolSize:         -1,
		MaxRetries:               -1,
		DialerRetries:            1,
		MaintNotificationsConfig: &maintnotifications.Config{Mode: maintnotifications.ModeDisabled},
	}
}

func positiveOr[T int | time.Duration](value, fallback T) T {
	if value > 0 {
		return value
	}
	return fallback
}

func (s *socket) roundTrip(ctx context.Context, commands []command) ([]any, error) {
	if err := ctx.Err(); err != nil {
		return nil, &connectionError{cause: err}
	}
	if !s.ready.Load() {
		if err := s.gate.enter(ctx); err != nil {
			s.close()
			return nil, &connectionError{cause: err}
		}
		s.inGate.Store(true)
		defer s.leaveGate(nil)
	}
	if s.limiter != nil {
		s.limiter.begin(ctx)
	}
	stop := context.AfterFunc(ctx, s.close)
	replies, err := pipeline(ctx, hookedPipeline(s.node.origin.Value(), s.client), commands)
	if !stop() {
		s.close() // the interruption may not have run yet, and must not hit the next request
	}
	if reply, ok := err.(*Error); ok && !s.ready.Load() && !isRetryable(reply) {
		s.close()
		return nil, s.node.cluster.refused(s.node, reply)
	}
	if lost, ok := err.(*connectionError); !ok {
		s.repliedAt.Store(new(time.Now()))
	} else {
		lost.sent = s.ready.Load()
		if s.isClosed() {
			lost.cause = errors.New("no reply from " + s.client.Options().Addr)
		} else if ctx.Err() == nil {
			s.leaveGate(lost.cause)
		}
		s.close()
	}
	return replies, err
}

func (s *socket) leaveGate(failure error) {
	if s.inGate.Swap(false) {
		s.gate.leave(failure)
	}
}

func (s *socket) guard() *multiGuard { return &s.multi }

func (s *socket) close() {
	if !s.closed.Swap(true) {
		_ = s.client.Close() // nothing depends on a clean disconnect
		s.end()
		s.node.sockets.Delete(s)
	}
}

// isWorking reports whether the socket has recently got a reply from the client's store.
func (s *socket) isWorking() bool {
	last := s.repliedAt.Load()
	return s.ready.Load() && last != nil && time.Since(*last) < workingPeriod
}

func (s *socket) isClosed() bool { return s.closed.Load() }

// singleAttempt keeps go-redis from resending a command, which would hide an unknown outcome.
type singleAttempt struct{ *redis.Cmd }

func (singleAttempt) NoRetry() bool { return true }

// pipeline sends commands through go-redis, and converts the first error.
func pipeline(ctx context.Context, pipe redis.Pipeliner, commands []command) ([]any, error) {
	results := make([]*redis.Cmd, len(commands))
	for i, words := range commands {
		results[i] = redis.NewCmd(ctx, words...)
		_ = pipe.Process(ctx, singleAttempt{results[i]}) // only queues the command
	}
	if _, err := pipe.Exec(ctx); err != nil && err != redis.Nil {
		if ranOutsideTransaction(results) {
			return nil, &RetryTimeoutError{OutcomeUnknown: true, cause: convertError(err)}
		}
		return nil, convertError(err)
	}
	replies := make([]any, len(results))
	for i, result := range results {
		reply, err := result.Result()
		if err != nil && err != redis.Nil {
			return nil, convertError(err)
		}
		replies[i] = reply
	}
	return replies, nil
}

// ranOutsideTransaction reports whether the server has rejected MULTI, and yet executed a later command. Despite the
// multiGuard, that can happen behind a proxy if a connected user loses the permission.
func ranOutsideTransaction(results []*redis.Cmd) bool {
	_, rejected := errors.AsType[redis.Error](results[0].Err())
	executed := func(result *redis.Cmd) bool { return result.Val() != nil }
	return rejected && results[0].Name() == "multi" && slices.ContainsFunc(results[1:], executed)
}

func convertError(err error) error {
	if refusal, ok := errors.AsType[*Error](err); ok { // from the handshake
		return refusal
	}
	if reply, ok := errors.AsType[redis.Error](err); ok {
		return parseError(reply.Error())
	}
	return &connectionError{cause: err, sent: true}
}
