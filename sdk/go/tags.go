package conductor

import (
	"fmt"
	"reflect"
	"slices"
	"strconv"
	"strings"
)

type tags map[string]string

// parseTags is strict, because reflect.StructTag silently skips a misspelled key and all that follows a bad quote.
func parseTags(tag reflect.StructTag, known ...string) (tags, error) {
	found := tags{}
	for rest := strings.TrimSpace(string(tag)); rest != ""; {
		key, after, _ := strings.Cut(rest, ":")
		quoted, err := strconv.QuotedPrefix(after)
		if err != nil || quoted[0] != '"' {
			return nil, fmt.Errorf(`the tag needs the form key:"value" at: %s`, rest)
		}
		if !slices.Contains(known, key) {
			return nil, fmt.Errorf("the tag has the unknown key %q; it accepts: %s", key, strings.Join(known, ", "))
		}
		if found.has(key) {
			return nil, fmt.Errorf("the tag has the key %q twice", key)
		}
		found[key], _ = strconv.Unquote(quoted)
		rest = strings.TrimSpace(after[len(quoted):])
	}
	return found, nil
}

func (t tags) has(key string) bool {
	_, ok := t[key]
	return ok
}

const (
	lowerCase    = "abcdefghijklmnopqrstuvwxyz"
	alphanumeric = lowerCase + "ABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789"
)

// madeOf reports whether s is not empty and has only characters of the alphabet.
func madeOf(s, alphabet string) bool { return s != "" && strings.Trim(s, alphabet) == "" }
