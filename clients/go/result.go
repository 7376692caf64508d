package sierradb

import (
	"bytes"
	"encoding"
	"encoding/json"
	"fmt"
	"reflect"
)

// encodeResult returns the JSON of a decision's result, unless that would lose data.
func encodeResult[T any](result T) ([]byte, error) {
	encoded, err := json.Marshal(&result)
	if err == nil {
		err = checkExported(reflect.ValueOf(&result))
	}
	if err != nil {
		return nil, fmt.Errorf("encoding the result for its receipt: %w", err)
	}
	return encoded, nil
}

func decodeResult[T any](encoded []byte) (T, error) {
	var result T
	parser := json.NewDecoder(bytes.NewReader(encoded))
	parser.UseNumber() // a float64 would round large integers
	if err := parser.Decode(&result); err != nil {
		return result, fmt.Errorf("decoding the result from its receipt: %w", err)
	}
	return result, nil
}

// checkExported returns an error if an acyclic value has data in an unexported field, which JSON omits.
func checkExported(value reflect.Value) error {
	if !value.IsValid() || marshalsItself(value) {
		return nil
	}
	switch value.Kind() {
	case reflect.Pointer, reflect.Interface:
		return checkExported(value.Elem())
	case reflect.Slice, reflect.Array, reflect.Map:
		for _, element := range value.Seq2() {
			if err := checkExported(element); err != nil {
				return err
			}
		}
	case reflect.Struct:
		for field, content := range value.Fields() {
			if content.IsZero() || field.Tag.Get("json") == "-" {
				continue
			}
			if !field.IsExported() && !embedsStruct(field, content) {
				return fmt.Errorf("JSON omits the field %s of %s: export the field", field.Name, value.Type())
			}
			if err := checkExported(content); err != nil {
				return err
			}
		}
	}
	return nil
}

func marshalsItself(value reflect.Value) bool {
	if value.CanAddr() {
		value = value.Addr()
	}
	return isMarshaler(value.Type())
}

func isMarshaler(t reflect.Type) bool {
	return t.Implements(reflect.TypeFor[json.Marshaler]()) || t.Implements(reflect.TypeFor[encoding.TextMarshaler]())
}
