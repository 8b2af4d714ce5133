package conductor

import (
	"fmt"
	"reflect"
	"strings"
	"testing"
	"time"
)

// The types are made at run time, so that they can have tags that go vet rejects.
func refusal(fields ...reflect.StructField) (message string) {
	defer func() { message, classes = fmt.Sprint(recover()), nil }()
	register(reflect.StructOf(fields), checkKind)
	return
}

func field(name string, value any, tag reflect.StructTag) reflect.StructField {
	return reflect.StructField{Name: name, Type: reflect.TypeOf(value), Tag: tag}
}

func TestAWrongTagNamesItsField(t *testing.T) {
	for _, c := range []struct {
		value any
		tag   reflect.StructTag
		want  string
	}{
		{0, ``, `needs the tag option:`},
		{0, `option:"a" defualt:"1"`, `unknown key "defualt"`},
		{0, `option:"a" default:1`, `needs the form`},
		{0, `option:"a", help:"b"`, `unknown key`},
		{0, `option:"a" help:"b" help:"c"`, `twice`},
		{0, `option:"a,requierd"`, `none of required`},
		{0, `option:"a,required" default:"1"`, `cannot have a default`},
		{0, `option:"a,secret"`, `only a string`},
		{0, `option:"a" min:"2" max:"1"`, `min is above max`},
		{0, `option:"a" default:"0" min:"1"`, `not between`},
		{0, `option:"first"`, `First already declares the option first`},
		{uint8(0), `option:"a"`, `cannot have the type uint8`},
		{false, `option:"a" default:"yes"`, `neither true nor false`},
		{false, `option:"a" min:"1"`, `cannot have min or max`},
		{0.0, `option:"a" min:"0.5"`, `not a whole number`},
		{0.0, `option:"a" default:"NaN"`, `not a decimal number`},
		{"", `option:"a" default:"c" choices:"a|b"`, `none of the choices`},
		{time.Second, `option:"a" default:"60"`, `missing unit`},
		{Bytes(0), `option:"a" max:"1MB"`, `not a size`},
		{Bytes(0), `option:"a" max:"9999999TiB"`, `not a size`},
		{Gauge{}, `option:"a"`, `unknown key "option"`},
		{Counter{}, `metric:"a b"`, `needs the tag metric:`},
	} {
		got := refusal(field("First", 0, `option:"first"`), field("Wrong", c.value, c.tag))
		if !strings.Contains(got, ".Wrong: ") || !strings.Contains(got, c.want) {
			t.Errorf("%T with the tag %s gives %q, want %q", c.value, c.tag, got, c.want)
		}
	}
}

func TestAnUnexportedOptionIsRefused(t *testing.T) {
	hidden := field("hidden", 0, `option:"a"`)
	hidden.PkgPath = "main"
	if got := refusal(hidden); !strings.Contains(got, "hidden: an option or a metric must be an exported field") {
		t.Error(got)
	}
}

func TestAWrongIdentityIsRefused(t *testing.T) {
	for tag, want := range map[string]string{
		`"org.example.a"`:                     "one space and a version",
		`"org.example.a  1.0"`:                "one space and a version",
		`"org.example.a 1.0" reasons:"Too"`:   `the reason "Too"`,
		`"org.example.a 1.0" interval:"5"`:    "not a positive duration",
		`"org.example.a 1.0" single:"always"`: "neither true nor false",
	} {
		embedded := field("Check", Check{}, reflect.StructTag(checkKind.identityKey+":"+tag))
		embedded.Anonymous = true
		if got := refusal(embedded); !strings.Contains(got, want) {
			t.Errorf("the tag %s gives %q, want %q", tag, got, want)
		}
	}
}
