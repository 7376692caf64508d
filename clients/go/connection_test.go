package sierradb

import (
	"bufio"
	"context"
	"crypto/tls"
	"fmt"
	"io"
	"maps"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"runtime"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/redis/go-redis/v9"
)

const appendedRESP = "%3\r\n+stream_version\r\n:0\r\n+partition_id\r\n:0\r\n+partition_sequence\r\n:0"

var defaultReplies = map[string]string{
	"HELLO":   "%0",
	"INFO":    "+sierradb_version:0.11.0",
	"EAPPEND": appendedRESP,
	"EXEC":    "*2\r\n+OK\r\n" + appendedRESP,
	"ESVER":   "_",
	"ESCAN": "%6\r\n+has_more\r\n#f\r\n+events\r\n*0\r\n+begins\r\n:0\r\n" +
		"+first_version\r\n_\r\n+last_version\r\n_\r\n+partition_key\r\n+key",
	"EMAPPEND": "%3\r\n+events\r\n*1\r\n" + appendedRESP + "\r\n+partition_id\r\n:0\r\n+last_partition_sequence\r\n:0",
	"EFEED":    "",
}

// A fakeServer answers each command name with a fixed reply. The empty reply is silence.
type fakeServer struct {
	address      string
	replies      map[string]string
	hello        atomic.Value
	connections  atomic.Int32
	silenced     chan struct{}
	disconnected chan struct{}
}

func startServer(t *testing.T, config *tls.Config, replies map[string]string) *fakeServer {
	listener := must(net.Listen("tcp", "127.0.0.1:0"))
	if config != nil {
		listener = tls.NewListener(listener, config)
	}
	t.Cleanup(func() { listener.Close() })
	server := &fakeServer{
		address:      listener.Addr().String(),
		replies:      maps.Clone(defaultReplies),
		silenced:     make(chan struct{}, 100),
		disconnected: make(chan struct{}, 100),
	}
	maps.Copy(server.replies, replies)
	go func() {
		for {
			conn, err := listener.Accept()
			if err != nil {
				return
			}
			server.connections.Add(1)
			go server.serve(conn)
		}
	}()
	return server
}

func (s *fakeServer) serve(conn net.Conn) {
	defer conn.Close()
	reader := bufio.NewReader(conn)
	for {
		words, err := readCommand(reader)
		if err != nil {
			s.disconnected <- struct{}{}
			return
		}
		name := strings.ToUpper(words[0])
		if name == "HELLO" {
			s.hello.Store(strings.Join(words, " "))
		}
		switch reply, known := s.replies[name]; {
		case !known || words[len(words)-1] == "LEAVE":
			fmt.Fprint(conn, "+OK\r\n")
		case reply == "":
			s.silenced <- struct{}{}
		default:
			fmt.Fprint(conn, reply, "\r\n")
		}
	}
}

func readCommand(reader *bufio.Reader) ([]string, error) {
	var count, length int
	if _, err := fmt.Fscanf(reader, "*%d\n", &count); err != nil {
		return nil, err
	}
	words := make([]string, count)
	for i := range words {
		if _, err := fmt.Fscanf(reader, "$%d\n", &length); err != nil {
			return nil, err
		}
		word := make([]byte, length+len("\r\n"))
		if _, err := io.ReadFull(reader, word); err != nil {
			return nil, err
		}
		words[i] = string(word[:length])
	}
	return words, nil
}

// A wiretap records what a store writes to its sockets. Each element is a round trip.
type wiretap struct{ writes []string }

type tappedConn struct {
	net.Conn
	tap *wiretap
}

func (c tappedConn) Write(data []byte) (int, error) {
	c.tap.writes = append(c.tap.writes, string(data))
	return c.Conn.Write(data)
}

func (w *wiretap) connect(t *testing.T, options *redis.Options) *Store {
	dial := redis.NewDialer(options)
	options.Dialer = func(ctx context.Context, network, address string) (net.Conn, error) {
		conn, err := dial(ctx, network, address)
		return tappedConn{conn, w}, err
	}
	store := must(ConnectWith(options))
	t.Cleanup(func() { store.Close() })
	return store
}

// roundTrips counts the round trips of an action's second run, which excludes the handshake.
func (w *wiretap) roundTrips(action func()) int {
	action()
	w.writes = nil
	action()
	return len(w.writes)
}

func TestRoundTrips(t *testing.T) {
	var tap wiretap
	ctx, store := t.Context(), tap.connect(t, &redis.Options{Addr: startServer(t, nil, nil).address})
	equal(t, tap.roundTrips(func() { must(store.Append(ctx, "a", Any, added)) }), 1)
	equal(t, tap.roundTrips(func() { must(store.ReadMany(ctx, "a", "b")) }), 1)
	equal(t, tap.roundTrips(func() { must(Decide(ctx, store, countAndAppend("a"))) }), 2)
}

func TestOlderServerIsRejectedWithoutARetry(t *testing.T) {
	for _, version := range []string{"0.10.0", "0.10.12-SNAPSHOT", "0.2.0"} {
		server := startServer(t, nil, map[string]string{"INFO": "+sierradb_version:" + version})
		client := redis.NewClient(&redis.Options{Addr: server.address})
		for _, store := range []*Store{New(client), New(struct{ *redis.Client }{client})} {
			_, err := store.Append(t.Context(), "a", Any, added)
			equal(t, err, error(&Error{"ERR",
				"the server runs SierraDB " + version + ", which is too old: upgrade the server to 0.11.0 or later"}))
		}
	}
}

func TestNewerOrUnknownReleaseIsAccepted(t *testing.T) {
	for _, info := range []string{
		"+sierradb_version:0.11.0-SNAPSHOT", "+sierradb_version:1.0.0-rc.1", "+sierradb_version:dev", "-NOPERM no",
	} {
		var tap wiretap
		store := tap.connect(t, &redis.Options{Addr: startServer(t, nil, map[string]string{"INFO": info}).address})
		equal(t, tap.roundTrips(func() { must(store.Append(t.Context(), "a", Any, added)) }), 1)
	}
}

func TestCancellationInterruptsASilentConnection(t *testing.T) {
	for silentAt, unknown := range map[string]bool{"HELLO": false, "EAPPEND": true} {
		server := startServer(t, nil, map[string]string{silentAt: ""})
		store := must(Connect("redis://" + server.address + "?read_timeout=1h"))
		ctx, cancel := context.WithCancel(t.Context())
		go func() {
			<-server.silenced
			cancel()
		}()
		_, err := store.Append(ctx, "a", Any, added)
		equal(t, errorAs[*RetryTimeoutError](t, err).OutcomeUnknown, unknown)
		errorIs(t, err, context.Canceled)
		<-server.disconnected
	}
}

func TestSocketTimeoutMovesToTheNextURL(t *testing.T) {
	silent, working := startServer(t, nil, map[string]string{"EAPPEND": ""}), startServer(t, nil, nil)
	store := must(Connect("redis://"+silent.address+"?read_timeout=50ms", "redis://"+working.address))
	defer store.Close()
	must(store.Append(t.Context(), "a", Any, added))
	equal(t, working.connections.Load(), 2) // for the choice of the store, and for the append
	equal(t, store.cluster.nodes[0].avoidUntil.IsZero(), false)
}

func TestFailedDialKeepsItsCause(t *testing.T) {
	n := newNode(redis.Options{Dialer: func(context.Context, string, string) (net.Conn, error) {
		return nil, os.ErrDeadlineExceeded
	}})
	_, err := n.open(0).roundTrip(t.Context(), []command{{"PING"}})
	errorIs(t, err, os.ErrDeadlineExceeded)
	equal(t, classify(err), temporary)
}

func TestCloseEndsCallsAndConnections(t *testing.T) {
	server := startServer(t, nil, nil)
	store := must(Connect("redis://" + server.address + "?read_timeout=1h"))
	must(store.Read(t.Context(), "a"))
	go func() {
		<-server.silenced
		store.Close()
	}()
	errorIs(t, store.Work(t.Context(), "g", "m", Filter{}, succeed), ErrClosed)
	_, err := store.Append(t.Context(), "a", Any, added)
	errorIs(t, err, ErrClosed)
	<-server.disconnected
	<-server.disconnected
}

func TestTLSAndPassword(t *testing.T) {
	certificates := httptest.NewTLSServer(nil)
	defer certificates.Close()
	server := startServer(t, certificates.TLS, nil)
	options := must(redis.ParseURL("rediss://ada:s%40cret@" + server.address + "?dial_timeout=1m"))
	options.TLSConfig.RootCAs = certificates.Client().Transport.(*http.Transport).TLSClientConfig.RootCAs
	store := must(ConnectWith(options))
	defer store.Close()
	must(store.Append(t.Context(), "a", Any, added))
	contains(t, server.hello.Load().(string), "ada s@cret")
}

func TestWrongPasswordIsFinal(t *testing.T) {
	server := startServer(t, nil, map[string]string{"HELLO": "-WRONGPASS no", "AUTH": "-WRONGPASS no"})
	store := must(Connect("redis://ada:wrong@" + server.address))
	defer store.Close()
	_, err := store.Append(t.Context(), "a", Any, added)
	equal(t, err, error(&Error{"WRONGPASS", "no"}))
}

func TestInvalidURLsHideThePassword(t *testing.T) {
	for _, urls := range [][]string{nil, {""}, {"redis://ada:secret@host:port"}, {"redis://ada:/secret@host"}} {
		_, err := Connect(urls...)
		equal(t, strings.Contains(errorAs[*Error](t, err).Message, "secret"), false)
	}
}

func TestStoresOfOneClientShareTheirOwnConnections(t *testing.T) {
	server := startServer(t, nil, nil)
	client := redis.NewClient(&redis.Options{Addr: server.address, ClientName: "shop", ReadTimeout: time.Minute})
	defer client.Close()
	errorIs(t, client.Ping(t.Context()).Err(), nil)
	for range 3 {
		must(New(client).Append(t.Context(), "a", Any, added))
	}
	equal(t, server.connections.Load(), 2)
	contains(t, server.hello.Load().(string), "shop")

	New(client).Close()
	errorIs(t, client.Ping(t.Context()).Err(), nil)
}

func TestConnectionsEndWithAnUnreachableClient(t *testing.T) {
	server := startServer(t, nil, nil)
	must(New(redis.NewClient(&redis.Options{Addr: server.address})).Append(t.Context(), "a", Any, added))
	for ctx := within(t, 30*time.Second); len(server.disconnected) < 2 && sleep(ctx, time.Millisecond); {
		runtime.GC()
	}
	equal(t, len(server.disconnected) >= 2, true) // the client's connection and the store's
}

// A recordingHook records the first command of each pipeline.
type recordingHook struct {
	redirect
	names *[]string
}

func (h recordingHook) ProcessPipelineHook(next redis.ProcessPipelineHook) redis.ProcessPipelineHook {
	return func(ctx context.Context, commands []redis.Cmder) error {
		*h.names = append(*h.names, commands[0].Name())
		return next(ctx, commands)
	}
}

func TestStoreObeysTheHooksAndTheEndOfItsClient(t *testing.T) {
	client := redis.NewClient(&redis.Options{Addr: startServer(t, nil, nil).address})
	errorIs(t, client.Ping(t.Context()).Err(), nil)
	store := New(client)
	var names []string
	client.AddHook(recordingHook{names: &names})
	must(store.Append(t.Context(), "a", Any, added))
	equal(t, names, []string{"eappend"})

	client.Close()
	errorIs(t, store.Work(t.Context(), "g", "m", Filter{}, succeed), redis.ErrClosed)
	_, err := New(client).Append(t.Context(), "a", Any, added)
	errorIs(t, err, redis.ErrClosed)
}

func TestRejectedMultiSendsNoUncheckedWrites(t *testing.T) {
	var tap wiretap
	store := tap.connect(t, &redis.Options{Addr: startServer(t, nil, map[string]string{
		"MULTI":    "-NOPERM no",
		"EMAPPEND": "-" + appendManyDenied,
		"EXEC":     "-ERR EXEC without MULTI",
	}).address})
	_, err := store.Append(t.Context(), "a", Any, added, added)
	equal(t, err, error(&Error{"NOPERM", "no"}))
	equal(t, strings.Contains(strings.Join(tap.writes, ""), "EAPPEND"), false)

	_, err = Decide(t.Context(), store, countAndAppend("a")) // this server executes the append anyway
	equal(t, errorAs[*RetryTimeoutError](t, err).OutcomeUnknown, true)
}

func TestOtherClientsCarryTheRequests(t *testing.T) {
	client := redis.NewClient(&redis.Options{Addr: startServer(t, nil, nil).address})
	store := New(struct{ *redis.Client }{client})
	equal(t, must(Decide(t.Context(), store, countAndAppend("a"))), 0)
	client.Close()
	_, err := store.Read(t.Context(), "a")
	errorIs(t, err, redis.ErrClosed)
}

func TestBurstOpensFewConnectionsAtATime(t *testing.T) {
	server := startServer(t, nil, map[string]string{"HELLO": ""})
	store := must(Connect("redis://" + server.address + "?read_timeout=1h&dial_timeout=1h&pool_size=50"))
	var calls sync.WaitGroup
	for range 40 {
		calls.Go(func() { store.Append(t.Context(), "a", Any, added) })
	}
	for range maxHandshakes {
		<-server.silenced
	}
	_, err := store.Append(within(t, 50*time.Millisecond), "a", Any, added)
	equal(t, errorAs[*RetryTimeoutError](t, err).OutcomeUnknown, false)
	equal(t, server.connections.Load(), maxHandshakes)
	store.Close()
	calls.Wait()
}

func TestWaitingCallsShareAFailedHandshake(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		gate := newHandshakeGate()
		for range maxHandshakes {
			errorIs(t, gate.enter(t.Context()), nil)
		}
		time.AfterFunc(time.Second, func() { gate.leave(os.ErrDeadlineExceeded) })
		errorIs(t, gate.enter(t.Context()), os.ErrDeadlineExceeded)
		errorIs(t, gate.enter(t.Context()), nil)
	})
}
