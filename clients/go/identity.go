package sierradb

import (
	"context"
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"net"
)

const challengeBytes = 16

var errUnidentified = errors.New("the server at a discovered address is not the expected node")

// An identity distinguishes one process of a cluster's node from all other servers.
type identity struct {
	clusterID string
	index     int
	upSince   string // in milliseconds, as INFO reports it
}

func (id identity) proof(challenge string) string {
	mac := hmac.New(sha256.New, []byte(id.clusterID))
	fmt.Fprintf(mac, "%d %s %s", id.index, id.upSince, challenge)
	return hex.EncodeToString(mac.Sum(nil))
}

// verify sends EIDENTIFY, and reads no more than the length of the correct reply. It closes conn if ctx ends first.
func (id identity) verify(ctx context.Context, conn net.Conn) error {
	ctx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	stop := context.AfterFunc(ctx, func() { _ = conn.Close() })
	err := id.challenge(conn)
	if !stop() {
		return fmt.Errorf("no reply to EIDENTIFY: %w", ctx.Err())
	}
	return err
}

func (id identity) challenge(conn io.ReadWriter) error {
	var random [challengeBytes]byte
	rand.Read(random[:])
	challenge := hex.EncodeToString(random[:])
	if _, err := fmt.Fprintf(conn, "*2\r\n$9\r\nEIDENTIFY\r\n$%d\r\n%s\r\n", len(challenge), challenge); err != nil {
		return err
	}
	proof := id.proof(challenge)
	// Reading the header first rejects a shorter reply without waiting for the timeout.
	if err := expectLine(conn, fmt.Sprintf("$%d", len(proof))); err != nil {
		return err
	}
	return expectLine(conn, proof)
}

func expectLine(reader io.Reader, text string) error {
	expected := []byte(text + "\r\n")
	actual := make([]byte, len(expected))
	if _, err := io.ReadFull(reader, actual); err != nil {
		return err
	}
	if !hmac.Equal(actual, expected) {
		return errUnidentified
	}
	return nil
}
