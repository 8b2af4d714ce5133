package conductor

// #include "bridge.h"
import "C"

import (
	"errors"
	"fmt"
	"math"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"time"
)

// Bytes is an option that holds a size. The configuration and the tags write it as in "512" or "64MiB".
type Bytes int64

var (
	optionsByType = map[reflect.Type]C.uint32_t{
		reflect.TypeOf(time.Duration(0)): C.CONDUCTOR_DURATION,
		reflect.TypeOf(Bytes(0)):         C.CONDUCTOR_BYTES,
		reflect.TypeOf(Endpoint{}):       C.CONDUCTOR_ENDPOINT,
	}
	optionsByKind = map[reflect.Kind]C.uint32_t{
		reflect.Bool:    C.CONDUCTOR_BOOL,
		reflect.Int:     C.CONDUCTOR_INT,
		reflect.Int64:   C.CONDUCTOR_INT,
		reflect.Float64: C.CONDUCTOR_REAL,
		reflect.String:  C.CONDUCTOR_STRING,
	}
	optionFlags = map[string]C.uint32_t{
		"required": C.CONDUCTOR_REQUIRED,
		"secret":   C.CONDUCTOR_SECRET,
		"live":     C.CONDUCTOR_LIVE,
	}
)

func describeOption(field reflect.StructField) (option C.conductor_option, err error) {
	t, err := parseTags(field.Tag, "option", "help", "default", "min", "max", "choices")
	if err != nil {
		return option, err
	}
	words := strings.Split(t["option"], ",")
	if !madeOf(words[0], alphanumeric+"_-") {
		return option, errors.New(`an exported field needs the tag option:"KEY", with letters, digits, _ and - in KEY`)
	}
	for _, word := range words[1:] {
		if optionFlags[word] == 0 {
			return option, fmt.Errorf("%q is none of required, secret and live", word)
		}
		option.flags |= optionFlags[word]
	}
	element := field.Type
	if element.Kind() == reflect.Slice {
		element = element.Elem()
		option.flags |= C.CONDUCTOR_LIST
	}
	if option._type = optionsByType[element]; option._type == 0 {
		option._type = optionsByKind[element.Kind()]
	}
	secret := option.flags&C.CONDUCTOR_SECRET != 0
	switch {
	case option._type == 0:
		return option, fmt.Errorf("an option cannot have the type %v; use bool, int, int64, float64, string, "+
			"time.Duration, conductor.Bytes, conductor.Endpoint, or a slice of one of them", field.Type)
	case (secret || t.has("choices")) && option._type != C.CONDUCTOR_STRING:
		return option, errors.New("only a string can be a secret or have choices")
	case secret && t.has("choices"):
		return option, errors.New("a secret cannot have choices")
	case t.has("default") && option.flags&(C.CONDUCTOR_SECRET|C.CONDUCTOR_REQUIRED) != 0:
		return option, errors.New("a required or secret option cannot have a default")
	case t.has("choices") && slices.Contains(strings.Split(t["choices"], "|"), ""):
		return option, errors.New("a choice is empty")
	case t.has("choices"):
		option._type, option.choices = C.CONDUCTOR_CHOICE, C.CString(t["choices"])
	}
	if err := setBounds(&option, t); err != nil {
		return option, err
	}
	if t.has("default") {
		if err := checkDefault(&option, t); err != nil {
			return option, fmt.Errorf("default: %w", err)
		}
		option.fallback = C.CString(t["default"])
	}
	option.key, option.summary = C.CString(words[0]), C.CString(t["help"])
	return option, nil
}

func setBounds(option *C.conductor_option, t tags) error {
	option.min, option.max = math.MinInt64, math.MaxInt64
	if option._type == C.CONDUCTOR_BYTES || option._type == C.CONDUCTOR_STRING {
		option.min = 0
	}
	if !t.has("min") && !t.has("max") {
		if option._type != C.CONDUCTOR_BYTES {
			option.min, option.max = 1, 0 // unchecked
		}
		return nil
	}
	switch option._type {
	case C.CONDUCTOR_BOOL, C.CONDUCTOR_CHOICE, C.CONDUCTOR_ENDPOINT:
		return errors.New("this type of option cannot have min or max")
	}
	for key, bound := range map[string]*C.int64_t{"min": &option.min, "max": &option.max} {
		if t.has(key) {
			value, err := parseAmount(option._type, t[key])
			if err != nil {
				return fmt.Errorf("%s: %w", key, err)
			}
			*bound = C.int64_t(value)
		}
	}
	if option.min > option.max {
		return errors.New("min is above max")
	}
	return nil
}

// checkDefault finds a bad default for the author. The daemon would find it only for an operator who relies on it.
func checkDefault(option *C.conductor_option, t tags) (err error) {
	text, amount := t["default"], 0.0
	switch option._type {
	case C.CONDUCTOR_BOOL:
		if text != "true" && text != "false" {
			return fmt.Errorf("%q is neither true nor false", text)
		}
	case C.CONDUCTOR_CHOICE:
		if !slices.Contains(strings.Split(t["choices"], "|"), text) {
			return fmt.Errorf("%q is none of the choices", text)
		}
	case C.CONDUCTOR_STRING, C.CONDUCTOR_ENDPOINT:
		amount = float64(len(text))
	case C.CONDUCTOR_REAL:
		if amount, err = strconv.ParseFloat(text, 64); err != nil || !madeOf(text, "0123456789.eE+-") {
			return fmt.Errorf("%q is not a decimal number", text)
		}
	default:
		whole, err := parseAmount(option._type, text)
		if err != nil {
			return err
		}
		amount = float64(whole)
	}
	if option.min <= option.max && (amount < float64(option.min) || amount > float64(option.max)) {
		return fmt.Errorf("%q is not between min and max", text)
	}
	return nil
}

func parseAmount(optionType C.uint32_t, text string) (int64, error) {
	switch optionType {
	case C.CONDUCTOR_DURATION:
		duration, err := time.ParseDuration(text)
		return int64(duration), err
	case C.CONDUCTOR_BYTES:
		unit := strings.TrimLeft(text, "0123456789")
		shift, known := map[string]int{"": 0, "B": 0, "KiB": 10, "MiB": 20, "GiB": 30, "TiB": 40}[unit]
		count, err := strconv.ParseInt(strings.TrimSuffix(text, unit), 10, 64-shift)
		if !known || err != nil {
			return 0, fmt.Errorf("%q is not a size; write a number with B, KiB, MiB, GiB or TiB", text)
		}
		return count << shift, nil
	}
	whole, err := strconv.ParseInt(text, 10, 64)
	if err != nil {
		return 0, fmt.Errorf("%q is not a whole number", text)
	}
	return whole, nil
}

// readOption runs during create, so it needs no guard for the host.
func readOption(h *host, option *C.conductor_option, field reflect.Value) error {
	count := int(C.bridge_values(h.raw, option.key))
	if count == 0 {
		return nil
	}
	if option.flags&C.CONDUCTOR_LIST == 0 {
		return readValue(h, option, 0, field)
	}
	field.Set(reflect.MakeSlice(field.Type(), count, count))
	for i := 0; i < count; i++ {
		if err := readValue(h, option, i, field.Index(i)); err != nil {
			return err
		}
	}
	return nil
}

func readValue(h *host, option *C.conductor_option, index int, into reflect.Value) error {
	value := C.bridge_option(h.raw, option, C.uint32_t(index))
	text := string(take(&value.text))
	if value.status < 0 {
		return fmt.Errorf("%w: no value for option %s", status(value.status), C.GoString(option.key))
	}
	setValue(h, into, int64(value.integer), float64(value.real), text)
	return nil
}

// setValue takes the form of the value that fits the field.
func setValue(h *host, into reflect.Value, whole int64, fraction float64, text string) {
	switch into.Kind() {
	case reflect.Bool:
		into.SetBool(whole != 0)
	case reflect.Float64:
		into.SetFloat(fraction)
	case reflect.String:
		into.SetString(text)
	case reflect.Struct:
		into.Set(reflect.ValueOf(Endpoint{h, text}))
	default:
		into.SetInt(whole)
	}
}
