package sierradb

import (
	"cmp"
	"slices"
	"strings"
)

// A lineage identifies the store behind an address.
type lineage struct {
	storeID   string // empty for a server of 0.11.0
	ancestors []string
	clusterID string // empty for a single server
}

func (l lineage) String() string { return cmp.Or(l.storeID, l.clusterID, "(no id)") }

func (l lineage) isSameAs(other lineage) bool {
	if l.storeID == "" || other.storeID == "" {
		return l.clusterID == other.clusterID
	}
	return l.storeID == other.storeID
}

func (l lineage) includes(id string) bool { return id == l.storeID || slices.Contains(l.ancestors, id) }

// A relation says what a node is to the client. Only a node of the client's own store gets requests.
type relation int

const (
	ownStore  relation = iota
	notReady           // the node is fenced or has not joined
	candidate          // the client has not chosen a store yet
	successor
	unrelated
)

// A storeChoice decides which store the client uses. It does no I/O.
type storeChoice struct {
	own  *lineage // nil until the first choice
	left []lineage
}

// classify needs to know whether the node answers at a listed address that has led to the client's store.
func (c *storeChoice) classify(g greeting, isAtKnownAddress bool) relation {
	switch {
	case g.isNotReady:
		return notReady
	case c.own == nil:
		return candidate
	case c.own.isSameAs(g.lineage):
		return ownStore
	case c.maySucceed(g.lineage, isAtKnownAddress):
		return successor
	default:
		return unrelated
	}
}

func (c *storeChoice) maySucceed(other lineage, isAtKnownAddress bool) bool {
	if c.own.storeID == "" || other.storeID == "" {
		return isAtKnownAddress && !slices.ContainsFunc(c.left, other.isSameAs)
	}
	hasLeft := slices.ContainsFunc(c.left, func(l lineage) bool { return l.storeID == other.storeID })
	return !hasLeft && !c.own.includes(other.storeID) && slices.ContainsFunc(other.ancestors, c.own.includes)
}

// learn takes the id from a node of the client's own store.
func (c *storeChoice) learn(own lineage) {
	if own.storeID != "" {
		c.own = &own
	}
}

func (c *storeChoice) moveTo(store lineage) {
	if c.own != nil {
		c.left = append(c.left, *c.own)
	}
	c.own = &store
}

// A vote says to which store a listed address leads.
type vote struct {
	address string
	store   lineage
}

// A tally counts the votes for one store.
type tally struct {
	vote      // the first one
	count     int
	hasOldOne bool // whether one of the nodes reports no id
}

// countVotes returns the stores with the most votes first, and otherwise in the order of the votes.
func countVotes(votes []vote) []tally {
	var tallies []tally
	for _, v := range votes {
		i := slices.IndexFunc(tallies, func(t tally) bool { return t.store.isSameAs(v.store) })
		if i < 0 {
			i, tallies = len(tallies), append(tallies, tally{vote: v})
		}
		tallies[i].count++
		if v.store.storeID == "" {
			tallies[i].hasOldOne = true
		} else {
			tallies[i].store = v.store
		}
	}
	slices.SortStableFunc(tallies, func(a, b tally) int { return b.count - a.count })
	return tallies
}

// isDecided reports whether the pending votes cannot change the result.
func isDecided(votes []vote, pending int) bool {
	tallies := append(countVotes(votes), tally{}, tally{})
	return pending == 0 || tallies[0].count > tallies[1].count+pending
}

// chooseFirstStore needs at least one vote.
func chooseFirstStore(votes []vote) (lineage, error) {
	tallies := countVotes(votes)
	most := tallies[0].count
	tied := slices.DeleteFunc(tallies, func(t tally) bool { return t.count < most })
	if len(tied) == 1 || slices.ContainsFunc(tied, func(t tally) bool { return t.hasOldOne }) {
		return tied[0].store, nil
	}
	stores := mapSlice(tied, func(t tally) string { return t.store.String() + " at " + t.address })
	return lineage{}, invalidArgument("the listed addresses lead to different stores: %s. List only the nodes of one store",
		strings.Join(stores, ", "))
}

// chooseSuccessor takes the votes for successors, and reports whether the client follows one.
func chooseSuccessor(votes []vote, listed int, ownNodeAnswers bool) (lineage, bool) {
	if len(votes) == 0 {
		return lineage{}, false
	}
	best := countVotes(votes)[0]
	return best.store, best.count == listed || !ownNodeAnswers
}
