package sierradb

import (
	"fmt"
	"testing"
)

func TestDefinitionFormat(t *testing.T) {
	const text = `{"tables":["a","b"],"filled":[],"names":["X"],"prefixes":[],"version":1}`
	own := definition{}.withFilter(Filter{Names: []string{"X", "X"}, Version: 1}).withTables([]string{"b", "a"}, nil)
	equal(t, own.encode(), text)
	equal(t, parseDefinition(`{"later": 7, "version": 1, "names": ["X"], "tables": ["b", "a"]}`, "T.1"), &own)
	for text, token := range map[string]string{text: "T.2", "": "T", "{}": "T", "null": "T", `{"tables":7}`: "T"} {
		equal(t, parseDefinition(text, token), nil)
	}
}

func TestPrefixesThatAFilterAdds(t *testing.T) {
	for _, test := range []struct{ older, newer, added []string }{
		{nil, []string{"a-"}, []string{}},
		{[]string{"a-"}, []string{"a-1", "b-"}, []string{"b-"}},
		{[]string{"a-1"}, []string{"a-"}, []string{"a-"}},
		{[]string{"a-"}, nil, []string{""}},
	} {
		equal(t, definition{Prefixes: test.newer}.prefixesBeyond(definition{Prefixes: test.older}), test.added)
	}
}

func TestEmptiedTables(t *testing.T) {
	a, b, hidden := table{Name: "a"}, table{Name: "b"}, table{Name: "a", HasRowSecurity: true}
	for _, test := range []struct {
		tables tableSet
		filled []string
		want   string
	}{
		{tableSet{a, b}, []string{"a"}, "<nil>"},
		{tableSet{a, b}, []string{"b"}, "the table a had rows"},
		{tableSet{b}, []string{"b"}, "<nil>"},
		{tableSet{b}, nil, "that replace them are empty"},
		{tableSet{hidden, b}, nil, "<nil>"},
	} {
		contains(t, fmt.Sprint(definition{Filled: []string{"a"}}.checkNotEmptied(test.tables, test.filled)), test.want)
	}
}

func TestSQLiteTableNames(t *testing.T) {
	for name, want := range map[string][2]string{
		"orders": {"", "orders"}, "main.orders": {"main", "orders"}, `"a.b"`: {"", "a.b"}, "[a.b]": {"", "a.b"},
		`"a""b"."c.d"`: {`a"b`, "c.d"}, "`a`.[b]": {"a", "b"},
	} {
		parts := sqliteTableName.FindStringSubmatch(name)
		equal(t, [2]string{unquoteSQLite(parts[1]), unquoteSQLite(parts[2])}, want)
	}
}
