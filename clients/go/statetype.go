package sierradb

import (
	"reflect"
	"sync"
)

// acceptedStateTypes holds each reflect.Type that has passed checkStateType.
var acceptedStateTypes sync.Map

// checkStateType rejects a type with unexported fields, which a snapshot would lose.
func checkStateType(state reflect.Type) error {
	if _, isAccepted := acceptedStateTypes.Load(state); isAccepted {
		return nil
	}
	if err := checkFieldsExported(state, map[reflect.Type]bool{}); err != nil {
		return err
	}
	acceptedStateTypes.Store(state, true)
	return nil
}

func checkFieldsExported(t reflect.Type, visited map[reflect.Type]bool) error {
	if visited[t] || isMarshaler(t) || isMarshaler(reflect.PointerTo(t)) {
		return nil
	}
	visited[t] = true
	switch t.Kind() {
	case reflect.Pointer, reflect.Slice, reflect.Array, reflect.Map:
		return checkFieldsExported(t.Elem(), visited)
	case reflect.Struct:
		for field := range t.Fields() {
			if isPrivate(field) {
				return invalidArgument("a snapshot cannot store the unexported field %s of %s: "+
					"export the field, or omit Snapshots", field.Name, t)
			}
			if field.Name == "_" || field.Tag.Get("json") == "-" {
				continue
			}
			if err := checkFieldsExported(field.Type, visited); err != nil {
				return err
			}
		}
	}
	return nil
}

// isPrivate returns false for an embedded struct, whose exported fields JSON promotes.
func isPrivate(field reflect.StructField) bool {
	isEmbeddedStruct := field.Anonymous && field.Type.Kind() == reflect.Struct
	return !field.IsExported() && field.Name != "_" && !isEmbeddedStruct
}
