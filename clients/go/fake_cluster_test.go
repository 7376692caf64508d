package sierradb

import (
	"bufio"
	"crypto/hmac"
	"crypto/sha256"
	"crypto/tls"
	"fmt"
	"io"
	"net"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"
)

const password = "s3cret"

// An answer returns a reply in RESP, or "" for silence.
type answer func(words []string) string

// A fakeEndpoint is an address that records what it receives.
type fakeEndpoint struct {
	address string

	mu       sync.Mutex
	accept   func() answer // chooses the server behind a new connection
	conns    []net.Conn
	open     int
	commands [][]string // the commands of each connection, as lines of text
}

func listen(t *testing.T, config *tls.Config, server answer) *fakeEndpoint {
	listener := must(net.Listen("tcp", "127.0.0.1:0"))
	if config != nil {
		listener = tls.NewListener(listener, config)
	}
	e := &fakeEndpoint{address: listener.Addr().String()}
	e.replace(server)
	t.Cleanup(func() {
		listener.Close()
		e.replace(silence)
	})
	go func() {
		for {
			conn, err := listener.Accept()
			if err != nil {
				return
			}
			e.mu.Lock()
			e.conns, e.commands = append(e.conns, conn), append(e.commands, nil)
			e.open++
			go e.serve(conn, len(e.commands)-1, e.accept())
			e.mu.Unlock()
		}
	}()
	return e
}

func (e *fakeEndpoint) serve(conn net.Conn, id int, server answer) {
	defer conn.Close()
	for reader := bufio.NewReader(conn); ; {
		words, err := readCommand(reader)
		e.mu.Lock()
		if err != nil {
			e.open--
			e.mu.Unlock()
			return
		}
		words[0] = strings.ToUpper(words[0])
		e.commands[id] = append(e.commands[id], strings.Join(words, " "))
		e.mu.Unlock()
		io.WriteString(conn, server(words))
	}
}

// replace breaks the connections, and puts other servers behind the address, which new connections reach in turn.
func (e *fakeEndpoint) replace(servers ...answer) {
	e.mu.Lock()
	defer e.mu.Unlock()
	turn := -1
	e.accept = func() answer {
		turn++
		return servers[turn%len(servers)]
	}
	for _, conn := range e.conns {
		conn.Close()
	}
	e.conns = nil
}

func (e *fakeEndpoint) history() [][]string {
	e.mu.Lock()
	defer e.mu.Unlock()
	return slices.DeleteFunc(mapSlice(e.commands, slices.Clone), func(lines []string) bool { return len(lines) == 0 })
}

// count returns how many commands have contained a text.
func (e *fakeEndpoint) count(text string) int {
	lines := slices.Concat(e.history()...)
	return len(slices.DeleteFunc(lines, func(line string) bool { return !strings.Contains(line, text) }))
}

func (e *fakeEndpoint) isIdle() bool {
	e.mu.Lock()
	defer e.mu.Unlock()
	return e.open == 0
}

func silence([]string) string { return "" }

func always(reply string) answer { return func([]string) string { return reply } }

func bulk(text string) string { return fmt.Sprintf("$%d\r\n%s\r\n", len(text), text) }

// A fakeCluster has two nodes and one partition, which node 1 leads.
type fakeCluster struct {
	id         string
	upSince    int
	advertised [2]string
	usesTLS    bool
}

// startFakeCluster returns the addresses of the nodes, which the nodes also advertise.
func startFakeCluster(t *testing.T, config *tls.Config) (c fakeCluster, follower, leader *fakeEndpoint) {
	follower, leader = listen(t, config, silence), listen(t, config, silence)
	c = fakeCluster{id: "ours", upSince: 1, advertised: [2]string{follower.address, leader.address}, usesTLS: config != nil}
	follower.replace(c.node(0))
	leader.replace(c.node(1))
	return c, follower, leader
}

func (c fakeCluster) node(index int) answer {
	return func(words []string) string {
		switch words[0] {
		case "EIDENTIFY":
			mac := hmac.New(sha256.New, []byte(c.id))
			fmt.Fprint(mac, index, c.upSince, " "+words[1])
			return bulk(fmt.Sprintf("%x", mac.Sum(nil)))
		case "HELLO":
			return fmt.Sprintf("%%3\r\n+node\r\n:%d\r\n+num_partitions\r\n:1\r\n+cluster_id\r\n%s", index, bulk(c.id))
		case "INFO":
			return bulk(c.info())
		case "EAPPEND":
			if index == 0 {
				return "%4" + strings.TrimPrefix(appendedRESP, "%3") + "\r\n+leader\r\n:1\r\n"
			}
		}
		return singleServer(words)
	}
}

func (c fakeCluster) info() string {
	info := "cluster_partition_0:leader=1\r\n"
	for index, address := range c.advertised {
		secure := ""
		if c.usesTLS {
			secure = address
		}
		info += fmt.Sprintf("cluster_node_%d:state=up,up_since_millis=%d,client_address=%s,tls_address=%s\r\n",
			index, c.upSince, address, secure)
	}
	return info
}

func singleServer(words []string) string {
	if reply, known := defaultReplies[words[0]]; known {
		return reply + "\r\n"
	}
	return "+OK\r\n"
}

// connectTo returns a store that has made its first request.
func connectTo(t *testing.T, options Options, listed ...*fakeEndpoint) *Store {
	store := must(options.ConnectWith(mapSlice(listed, func(e *fakeEndpoint) *redis.Options {
		return &redis.Options{Addr: e.address, Password: password}
	})...))
	t.Cleanup(func() { store.Close() })
	must(store.Append(t.Context(), "a", Any, added))
	return store
}

func eventually(t *testing.T, condition func() bool) {
	t.Helper()
	for ctx := within(t, 2*time.Minute); !condition(); {
		if !sleep(ctx, time.Millisecond) {
			t.Fatal("the condition has not become true")
		}
	}
}

// skipInterval makes the next refresh and the next review due.
func skipInterval(store *Store) {
	store.cluster.mu.Lock()
	store.cluster.surveyedAt = time.Now().Add(-reviewInterval)
	store.cluster.mu.Unlock()
	store.cluster.refreshes.mu.Lock()
	defer store.cluster.refreshes.mu.Unlock()
	store.cluster.refreshes.last = time.Time{}
}

// appendUntil appends and refreshes until a condition holds.
func appendUntil(t *testing.T, store *Store, condition func() bool) {
	t.Helper()
	eventually(t, func() bool {
		skipInterval(store)
		must(store.Append(within(t, time.Minute), "a", Any, added))
		return condition()
	})
}

// awaitRouting appends until an address gets one of the appends.
func awaitRouting(t *testing.T, store *Store, target *fakeEndpoint) {
	t.Helper()
	before := target.count("EAPPEND")
	appendUntil(t, store, func() bool { return target.count("EAPPEND") > before })
}
