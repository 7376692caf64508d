package sierradb

import (
	"encoding/json"
	"slices"
	"strings"
)

// definitionPrefix begins the name of the row that holds a read model's definition, in the checkpoint table.
const definitionPrefix = "$definition:"

var errAnotherFilter = invalidArgument("the checkpoint belongs to another filter: raise the filter's Version, " +
	"call ResetWith with the new Filter, or rebuild the read model under a new name, into new tables")

// A definition says what a checkpoint stands for. The clients of all languages share this format. Its lists are sorted.
type definition struct {
	Tables     []string `json:"tables"`
	Filled     []string `json:"filled"` // the tables that had rows at the last commit
	Names      []string `json:"names"`
	Prefixes   []string `json:"prefixes"`
	Version    int      `json:"version"`
	OnDeletion bool     `json:"on_deletion,omitempty"`
	IsFixed    bool     `json:"fixed,omitempty"` // whether a reset has stored the filter, and no page has followed
}

func checkReadModel(name string, tables []string) error {
	if strings.HasPrefix(name, definitionPrefix) {
		return invalidArgument("the name of a read model must not start with %s, got %q", definitionPrefix, name)
	}
	return checkTableNames(tables)
}

func checkReadModelFilter(filter Filter) error {
	if len(definition{}.withFilter(filter).Names) == 0 {
		return invalidArgument("a read model needs the names of its events: set the filter's Names, " +
			"and raise its Version if the read model exists")
	}
	if filter.Version < 0 {
		return invalidArgument("the filter's Version must not be negative, got %d", filter.Version)
	}
	return nil
}

// parseDefinition returns nil if the text is unreadable, or stems from another filter version than the token.
func parseDefinition(text, token string) *definition {
	var d definition
	if json.Unmarshal([]byte(text), &d) != nil || len(d.Tables) == 0 || len(d.Names) == 0 {
		return nil
	}
	if d.Version != filterVersionOf(token) {
		return nil
	}
	d = d.withFilter(d.filter()).withTables(d.Tables, d.Filled)
	return &d
}

func (d definition) withFilter(filter Filter) definition {
	d.Names, d.Prefixes, d.Version = sortedSet(filter.Names), sortedSet(filter.Prefixes), filter.Version
	d.Names = slices.DeleteFunc(d.Names, func(name string) bool { return name == erasedEventName })
	return d
}

func (d definition) withTables(tables, filled []string) definition {
	d.Tables, d.Filled = sortedSet(tables), sortedSet(filled)
	return d
}

func (d definition) filter() Filter {
	return Filter{Prefixes: d.Prefixes, Names: d.Names, Version: d.Version}
}

// feedFilter adds the erased events, and the tombstones that OnDeletion needs. The server accepts ERASURES only with a
// prefix.
func (d definition) feedFilter() Filter {
	filter, added := d.filter(), []string{erasedEventName}
	if d.OnDeletion {
		if filter.Erasures = len(filter.Prefixes) > 0; !filter.Erasures {
			added = append(added, streamErased, streamTrimmed)
		}
	}
	if len(filter.Names) > 0 {
		filter.Names = sortedSet(slices.Concat(filter.Names, added))
	}
	return filter
}

func (d definition) gapScope() gapScope {
	if d.OnDeletion {
		return needsStreams
	}
	return needsHistory
}

func (d definition) encode() string {
	text, _ := json.Marshal(d) // a definition always has a JSON form
	return string(text)
}

// sameDefinition ignores which tables have rows.
func sameDefinition(a, b *definition) bool {
	if a == nil || b == nil {
		return a == b
	}
	return a.withTables(a.Tables, nil).encode() == b.withTables(b.Tables, nil).encode()
}

// namesBeyond returns the names that an older definition lacks.
func (d definition) namesBeyond(older definition) []string {
	return slices.DeleteFunc(slices.Clone(d.Names), older.filter().selectsName)
}

// prefixesBeyond returns the prefixes that an older definition does not cover. The empty prefix stands for all streams.
func (d definition) prefixesBeyond(older definition) []string {
	return slices.DeleteFunc(slices.Clone(d.filter().prefixesOrAll()), older.filter().selectsStream)
}

// checkSuccession returns an error unless an instance with this definition may continue from a locked checkpoint, whose
// filter version is not higher.
func (d definition) checkSuccession(stored storedToken, tables tableSet, filled []string) error {
	recorded := stored.definition()
	if recorded == nil {
		return nil
	}
	isSameVersion := recorded.Version == d.Version
	if !hasPosition(stored.token) {
		// Without a position, the server accepts any filter, so an old instance could undo the filter of a reset.
		isSameFilter := slices.Equal(recorded.Names, d.Names) && slices.Equal(recorded.Prefixes, d.Prefixes)
		if recorded.IsFixed && isSameVersion && !isSameFilter {
			return errAnotherFilter
		}
		return nil
	}
	if isSameVersion && !slices.Equal(recorded.Tables, tables.names()) {
		return projectionError("the checkpoint belongs to the tables %q, and not to %q: raise the filter's Version to %d, "+
			"or give another read model its own name", recorded.Tables, tables.names(), d.Version+1)
	}
	return recorded.checkNotEmptied(tables, filled)
}

func (d definition) checkNotEmptied(tables tableSet, filled []string) error {
	const advice = "restore the tables together with their checkpoint, or call Reset"
	probed := tables.probed().names()
	for _, name := range probed {
		if slices.Contains(d.Filled, name) && !slices.Contains(filled, name) {
			return projectionError("the table %s had rows, but is empty: %s", name, advice)
		}
	}
	if len(d.Filled) > 0 && len(filled) == 0 && len(probed) == len(tables) {
		return projectionError("the tables %q had rows, but the tables %q that replace them are empty: %s", d.Filled, probed, advice)
	}
	return nil
}

// sortedSet never returns nil, which JSON would store as null.
func sortedSet(values []string) []string {
	return append([]string{}, slices.Compact(slices.Sorted(slices.Values(values)))...)
}
