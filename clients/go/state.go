package sierradb

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"reflect"
	"slices"
	"strings"
	"time"
)

var errSharedMemory = errors.New("two pointers, maps or slices share their contents, which JSON would copy")

// roundTripState returns the JSON of a fold's state and the state that this JSON yields, unless the two states could
// behave differently.
func roundTripState[S any](state S) (encoded []byte, decoded S, err error) {
	defer recoverInto(&err)
	if encoded, err = json.Marshal(&state); err != nil {
		return nil, decoded, err
	}
	if decoded, err = decodeState[S](string(encoded)); err != nil {
		return nil, decoded, err
	}
	c := comparison{visited: map[uintptr]bool{}}
	if err = c.compare(reflect.ValueOf(&state).Elem(), reflect.ValueOf(&decoded).Elem()); err == nil {
		err = c.checkOverlaps()
	}
	if err != nil {
		return nil, decoded, fmt.Errorf("%s does not read back equal from JSON: %w", reflect.TypeFor[S](), err)
	}
	return encoded, decoded, nil
}

// decodeState rejects unknown fields, which show that the state's type has changed.
func decodeState[S any](encoded string) (state S, err error) {
	defer recoverInto(&err)
	parser := json.NewDecoder(strings.NewReader(encoded))
	parser.DisallowUnknownFields()
	if err = parser.Decode(&state); err == nil && parser.InputOffset() != int64(len(encoded)) {
		err = errors.New("text follows the JSON value")
	}
	return state, err
}

// A comparison is stricter than reflect.DeepEqual, because it also finds shared memory. Its errors name fields and
// types, but no values, which may be personal data.
type comparison struct {
	visited map[uintptr]bool // the addresses of regions, which ends a cycle
	regions []region
}

// A region is the memory to which a pointer, map or slice refers.
type region struct{ start, end uintptr }

func (c *comparison) compare(original, decoded reflect.Value) error {
	if !decoded.IsValid() || original.Type() != decoded.Type() {
		return fmt.Errorf("a value of the type %s changes its type or its key", original.Type())
	}
	if original.Type() == reflect.TypeFor[time.Time]() && original.CanInterface() {
		return compareTimes(original.Interface().(time.Time), decoded.Interface().(time.Time))
	}
	isEqual := false
	switch original.Kind() {
	case reflect.Struct:
		return c.compareFields(original, decoded)
	case reflect.Array:
		return c.compareElements(original, decoded)
	case reflect.Interface, reflect.Pointer, reflect.Slice, reflect.Map:
		if !original.IsNil() && !decoded.IsNil() {
			return c.compareContents(original, decoded)
		}
		isEqual = original.IsNil() == decoded.IsNil()
	case reflect.Func:
		isEqual = original.IsNil() && decoded.IsNil()
	case reflect.Float32, reflect.Float64:
		isEqual = math.Float64bits(original.Float()) == math.Float64bits(decoded.Float())
	default:
		isEqual = original.Equal(decoded)
	}
	if !isEqual {
		return fmt.Errorf("a value of the type %s changes", original.Type())
	}
	return nil
}

// compareTimes accepts another location with the same rules, such as UTC for the local time of a host in UTC.
func compareTimes(original, decoded time.Time) error {
	originalStart, originalEnd := original.ZoneBounds()
	decodedStart, decodedEnd := decoded.ZoneBounds()
	const layout = time.RFC3339Nano + " MST"
	if original.Format(layout) != decoded.Format(layout) || !original.Equal(decoded) ||
		!originalStart.Equal(decodedStart) || !originalEnd.Equal(decodedEnd) {
		return errors.New("a time loses its location: convert the time with UTC()")
	}
	return nil
}

func (c *comparison) compareFields(original, decoded reflect.Value) error {
	for i := range original.NumField() {
		err := c.compare(original.Field(i), decoded.Field(i))
		if err == nil {
			continue
		}
		field := original.Type().Field(i)
		if !field.IsExported() {
			return fmt.Errorf("the unexported field %s: %w", field.Name, err)
		}
		return fmt.Errorf("the field %s: %w", field.Name, err)
	}
	return nil
}

// compareContents compares what two references that are not nil refer to.
func (c *comparison) compareContents(original, decoded reflect.Value) error {
	kind := original.Kind()
	if kind == reflect.Pointer && original.Pointer() == decoded.Pointer() { // a constant, as in netip.Addr
		return nil
	}
	if err := c.visit(original); err != nil {
		return err
	}
	if kind == reflect.Interface || kind == reflect.Pointer {
		return c.compare(original.Elem(), decoded.Elem())
	}
	if original.Len() != decoded.Len() {
		return fmt.Errorf("a value of the type %s changes its length", original.Type())
	}
	return c.compareElements(original, decoded)
}

func (c *comparison) compareElements(original, decoded reflect.Value) error {
	for key, element := range original.Seq2() {
		var counterpart reflect.Value
		if original.Kind() == reflect.Map {
			counterpart = decoded.MapIndex(key)
		} else {
			counterpart = decoded.Index(int(key.Int()))
		}
		if err := c.compare(element, counterpart); err != nil {
			return err
		}
	}
	return nil
}

// visit records the region of a reference. A slice includes its spare capacity, which an append overwrites.
func (c *comparison) visit(reference reflect.Value) error {
	var size uintptr
	switch reference.Kind() {
	case reflect.Pointer:
		size = reference.Type().Elem().Size()
	case reflect.Slice:
		size = reference.Type().Elem().Size() * uintptr(reference.Cap())
	case reflect.Map:
		size = 1
	}
	if size == 0 {
		return nil
	}
	start := reference.Pointer()
	if c.visited[start] {
		return errSharedMemory
	}
	c.visited[start] = true
	c.regions = append(c.regions, region{start: start, end: start + size})
	return nil
}

func (c *comparison) checkOverlaps() error {
	slices.SortFunc(c.regions, func(a, b region) int { return cmp.Compare(a.start, b.start) })
	for i := 1; i < len(c.regions); i++ {
		if c.regions[i].start < c.regions[i-1].end {
			return errSharedMemory
		}
	}
	return nil
}
