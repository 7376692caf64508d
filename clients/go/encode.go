package sierradb

import (
	"bytes"
	"encoding/json"
	"fmt"
	"reflect"
	"slices"
	"strings"
)

var emptyObject = []byte("{}")

// encode returns the stored form of an event's data or metadata.
func encode(value any) (string, error) {
	switch value := value.(type) {
	case nil:
		return "", nil
	case []byte:
		return string(value), nil
	}

	// JSON calls a method with a pointer receiver, such as that of big.Int, only if the value has an address.
	pointer := reflect.New(reflect.TypeOf(value))
	pointer.Elem().Set(reflect.ValueOf(value))
	encoded, err := json.Marshal(pointer.Interface())
	if err == nil && bytes.Contains(encoded, emptyObject) {
		err = lossCheck{}.check(pointer.Elem())
	}
	return string(encoded), err
}

// A lossCheck finds a struct that has data, but that JSON stores as {}. It holds the structs that it is visiting,
// because the fields that JSON omits can form a cycle.
type lossCheck map[structIdentity]bool

type structIdentity struct {
	address    uintptr
	structType reflect.Type
}

func (c lossCheck) check(value reflect.Value) error {
	if !value.IsValid() || marshalsItself(value) {
		return nil
	}
	switch value.Kind() {
	case reflect.Pointer, reflect.Interface:
		return c.check(value.Elem())
	case reflect.Slice, reflect.Array, reflect.Map:
		for _, element := range value.Seq2() {
			if err := c.check(element); err != nil {
				return err
			}
		}
	case reflect.Struct:
		return c.checkFields(value, value)
	}
	return nil
}

// checkFields checks the fields that a part contributes to an object. The part is the object or an embedded struct.
func (c lossCheck) checkFields(object, part reflect.Value) error {
	if part.CanAddr() {
		identity := structIdentity{part.UnsafeAddr(), part.Type()}
		if c[identity] {
			return nil
		}
		c[identity] = true
		defer delete(c, identity)
	}
	isEmpty := isStoredEmpty(object)
	for field, content := range part.Fields() {
		tag := field.Tag.Get("json")
		if content.IsZero() || tag == "-" {
			continue
		}
		name, _, _ := strings.Cut(tag, ",")
		isMeantForJSON := field.Tag == "" || (tag != "" && !field.IsExported())

		var err error
		switch {
		case embedsStruct(field, content) && name == "":
			err = c.checkFields(object, reflect.Indirect(content))
		case isEmpty && isMeantForJSON:
			err = fmt.Errorf("JSON stores %s as {}, without the field %s: export the field, tag it `json:\"-\"`, "+
				"or pass a pointer if the type has MarshalJSON", object.Type(), field.Name)
		case field.IsExported() || embedsStruct(field, content):
			err = c.check(content)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func embedsStruct(field reflect.StructField, content reflect.Value) bool {
	return field.Anonymous && reflect.Indirect(content).Kind() == reflect.Struct
}

func isStoredEmpty(object reflect.Value) bool {
	if !object.CanInterface() { // an embedded struct of an unexported type, with a name in its tag
		return !slices.ContainsFunc(reflect.VisibleFields(object.Type()), reflect.StructField.IsExported)
	}
	encoded, err := json.Marshal(object.Interface())
	return err == nil && bytes.Equal(encoded, emptyObject)
}
