package conductor

// #include "bridge.h"
import "C"

import (
	"context"
	"errors"
	"fmt"
	"reflect"
	"strconv"

	"conductord.invalid/conductor/internal/double"
)

func init() { double.Attach = attachDouble }

func attachDouble(plugin any, services double.Services) (func(), error) {
	value := reflect.ValueOf(plugin)
	for _, c := range classes {
		if c.goType != value.Type().Elem() {
			continue
		}
		h := &host{name: "test", closing: make(chan struct{}), double: services}
		h.stopping, h.stop = context.WithCancel(context.Background())
		c.connect(h, value)
		return h.close, c.setFromTexts(h, value.Elem(), services.Options())
	}
	return nil, fmt.Errorf("no init function registers %v", value.Type().Elem())
}

// setFromTexts does what the daemon does with a table of options.
func (c *class) setFromTexts(h *host, plugin reflect.Value, given map[string][]string) error {
	for i, index := range c.optionFields {
		option, field := &c.options[i], plugin.Field(index)
		key := C.GoString(option.key)
		texts := given[key]
		if _, set := given[key]; !set && option.fallback != nil {
			texts = []string{C.GoString(option.fallback)}
		}
		delete(given, key)
		list := option.flags&C.CONDUCTOR_LIST != 0
		switch {
		case len(texts) == 0 && option.flags&C.CONDUCTOR_REQUIRED != 0:
			return fmt.Errorf("the option %s is required", key)
		case len(texts) > 1 && !list:
			return fmt.Errorf("the option %s takes one value", key)
		case len(texts) > 0 && list:
			field.Set(reflect.MakeSlice(field.Type(), len(texts), len(texts)))
		}
		for n, text := range texts {
			if err := checkDefault(option, tags{"default": text, "choices": C.GoString(option.choices)}); err != nil {
				return fmt.Errorf("the option %s: %w", key, err)
			}
			into := field
			if list {
				into = field.Index(n)
			}
			whole, _ := parseAmount(option._type, text)
			if text == "true" {
				whole = 1
			}
			fraction, _ := strconv.ParseFloat(text, 64)
			setValue(h, into, whole, fraction, text)
		}
	}
	for key := range given {
		return fmt.Errorf("%s has no option %s", c.goType.Name(), key)
	}
	return nil
}

func (e Endpoint) sendToDouble(ctx context.Context, verb C.int, target, body string) (Response, error) {
	code, answer, err := e.host.double.Request(ctx, double.Verb(verb), e.name, target, body)
	var failure double.Failure
	switch {
	case ctx.Err() != nil:
		return Response{}, statusOf(ctx.Err())
	case errors.As(err, &failure):
		return Response{}, requestError(statusOf(failure.Status), failure.Object)
	}
	return Response{code, answer}, err
}
