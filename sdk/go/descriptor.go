package conductor

// #include "bridge.h"
import "C"

import (
	"errors"
	"fmt"
	"reflect"
	"strings"
	"time"
	"unsafe"
)

type kind struct {
	id       string
	embedded reflect.Type
	// The daemon searches the file for this key with a colon and a quote, so no literal here may have that form.
	identityKey string
	ownKeys     []string
}

var (
	checkKind = kind{C.CONDUCTOR_HEALTH_CHECK, reflect.TypeOf(Check{}), "conductor-check",
		[]string{"reasons", "interval", "timeout"}}
	observerKind = kind{C.CONDUCTOR_OBSERVER, reflect.TypeOf(Observer{}), "conductor-observer", nil}

	metricTypes = map[reflect.Type]C.uint32_t{
		reflect.TypeOf(Gauge{}):   C.CONDUCTOR_GAUGE,
		reflect.TypeOf(Counter{}): C.CONDUCTOR_COUNTER,
	}
)

// A class is a registered type. Its C memory is never freed, because the daemon never unloads a library.
type class struct {
	id           string
	goType       reflect.Type
	descriptor   *C.conductor_descriptor
	options      []C.conductor_option
	metrics      []C.conductor_metric
	optionFields []int
	metricFields []int
}

// classes needs no lock, because Go holds back every call from C until all init functions have returned.
var classes []*class

func classOf(id string) *class {
	for _, c := range classes {
		if c.id == id {
			return c
		}
	}
	return nil
}

func register(goType reflect.Type, k kind) {
	c := &class{goType: goType}
	d := C.conductor_descriptor{size: C.sizeof_conductor_descriptor, kind: C.CString(k.id)}
	owners := map[string]string{}
	for i := 0; i < goType.NumField(); i++ {
		field := goType.Field(i)
		var claim string
		var err error
		switch {
		case field.Anonymous && field.Type == k.embedded:
			err = c.identify(&d, field.Tag, k)
		case field.Anonymous:
			err = fmt.Errorf("the only embedded field must be %v; give this one a name", k.embedded)
		case !field.IsExported():
			if field.Tag != "" || field.Type == reflect.TypeOf(Endpoint{}) || metricTypes[field.Type] != 0 {
				err = errors.New("an option or a metric must be an exported field")
			}
		case metricTypes[field.Type] != 0:
			var metric C.conductor_metric
			metric, err = describeMetric(field)
			c.metrics, c.metricFields = append(c.metrics, metric), append(c.metricFields, i)
			claim = "the metric " + C.GoString(metric.name)
		default:
			var option C.conductor_option
			option, err = describeOption(field)
			c.options, c.optionFields = append(c.options, option), append(c.optionFields, i)
			claim = "the option " + C.GoString(option.key)
		}
		if err == nil && claim != "" && owners[claim] != "" {
			err = fmt.Errorf("the field %s already declares %s", owners[claim], claim)
		}
		if err != nil {
			panic(fmt.Sprintf("conductor: field %s.%s: %v", goType.Name(), field.Name, err))
		}
		owners[claim] = field.Name
	}
	d.options, d.option_count, d.option_stride = toC(c.options), C.uint32_t(len(c.options)), C.sizeof_conductor_option
	d.metrics, d.metric_count, d.metric_stride = toC(c.metrics), C.uint32_t(len(c.metrics)), C.sizeof_conductor_metric
	c.descriptor = toC([]C.conductor_descriptor{d})
	classes = append(classes, c)
}

func (c *class) identify(d *C.conductor_descriptor, tag reflect.StructTag, k kind) error {
	t, err := parseTags(tag, append([]string{k.identityKey, "name", "summary", "single"}, k.ownKeys...)...)
	if err != nil {
		return err
	}
	id, version, _ := strings.Cut(t[k.identityKey], " ")
	if !madeOf(id, alphanumeric+"._-") || !madeOf(version, alphanumeric+"._-+~") {
		return fmt.Errorf("the tag %s needs an id, one space and a version, such as \"org.example.mine 1.0\"", k.identityKey)
	}
	if other := classOf(id); other != nil {
		return fmt.Errorf("%s is already registered with the id %s", other.goType.Name(), id)
	}
	if !t.has("name") {
		t["name"] = c.goType.Name()
	}
	c.id = id
	d.id, d.version, d.name, d.summary = C.CString(id), C.CString(version), C.CString(t["name"]), C.CString(t["summary"])

	if t["single"] == "true" {
		d.flags = C.CONDUCTOR_SINGLE
	} else if t.has("single") && t["single"] != "false" {
		return fmt.Errorf("single: %q is neither true nor false", t["single"])
	}
	for key, into := range map[string]*C.uint64_t{"interval": &d.interval_ns, "timeout": &d.timeout_ns} {
		duration, err := time.ParseDuration(t[key])
		if t.has(key) && (err != nil || duration <= 0) {
			return fmt.Errorf("%s: %q is not a positive duration, such as \"5s\"", key, t[key])
		}
		*into = C.uint64_t(duration)
	}
	var reasons []*C.char
	for _, reason := range strings.Fields(strings.ReplaceAll(t["reasons"], ",", " ")) {
		if !madeOf(reason, lowerCase+"0123456789._-") || len(reason) > 64 {
			return fmt.Errorf("the reason %q must have at most 64 of the characters a-z 0-9 . _ -", reason)
		}
		reasons = append(reasons, C.CString(reason))
	}
	d.reasons = toC(reasons)
	return nil
}

func describeMetric(field reflect.StructField) (metric C.conductor_metric, err error) {
	t, err := parseTags(field.Tag, "metric", "help", "label")
	if err != nil {
		return metric, err
	}
	if !madeOf(t["metric"], alphanumeric+"_") {
		return metric, errors.New(`a metric needs the tag metric:"NAME", with letters, digits and _ in NAME`)
	}
	if t.has("label") {
		if !madeOf(t["label"], alphanumeric+"_") {
			return metric, fmt.Errorf("the label %q must be one name of letters, digits and _", t["label"])
		}
		metric.label = C.CString(t["label"])
	}
	metric.name, metric.summary, metric._type = C.CString(t["metric"]), C.CString(t["help"]), metricTypes[field.Type]
	return metric, nil
}

// toC copies the elements to C memory, and appends one of zeros, which ends a list of pointers.
func toC[T any](elements []T) *T {
	var zero T
	first := (*T)(C.calloc(C.size_t(len(elements)+1), C.size_t(unsafe.Sizeof(zero))))
	copy(unsafe.Slice(first, len(elements)), elements)
	return first
}

// build returns a new value of the class with its options and metrics.
func (c *class) build(h *host) (lifecycle, error) {
	value := reflect.New(c.goType)
	for i, field := range c.optionFields {
		if err := readOption(h, &c.options[i], value.Elem().Field(field)); err != nil {
			return nil, err
		}
	}
	return c.connect(h, value), nil
}

// connect gives the value its metrics and its host.
func (c *class) connect(h *host, value reflect.Value) lifecycle {
	for i, field := range c.metricFields {
		switch metric := value.Elem().Field(field).Addr().Interface().(type) {
		case *Gauge:
			metric.series = series{host: h, name: c.metrics[i].name}
		case *Counter:
			metric.series = series{host: h, name: c.metrics[i].name}
		}
	}
	plugin := value.Interface().(lifecycle)
	plugin.attach(h)
	return plugin
}
