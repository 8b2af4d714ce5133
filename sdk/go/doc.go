// Package conductor turns a Go struct into a health check or an observer for conductord.
//
// A plugin is a struct that embeds [Check] or [Observer]. Register it in an init function of the package main,
// because the function main of a library never runs. Then build the library:
//
//	go build -buildmode=c-shared -o NAME.so
//
// The folder examples/l1-age has a complete check. The package conductortest runs a plugin in go test.
//
// # Identity
//
// The tag of the embedded field describes the plugin. The daemon reads the id and the version from the file
// without running it, so write them exactly in this form, with one space between them:
//
//	conductor.Check `conductor-check:"org.example.l1-age 1.0" summary:"L1 makes blocks" reasons:"l1.old"`
//
// An observer has the key conductor-observer instead. Register every type that has such a tag. The other keys
// are optional:
//
//	name      the name for people; the default is the name of the type
//	summary   what the plugin does
//	reasons   all reasons of a check's findings, separated by commas
//	interval  how often a check runs, unless the configuration says otherwise
//	timeout   the time limit of a check, unless the configuration says otherwise
//	single    "true" if a reload must stop the old instance before it starts the new one
//
// # Options and metrics
//
// Each exported field is an option, a [Gauge] or a [Counter]. Keep other state in unexported fields.
//
//	MaxAge time.Duration `option:"max_age" default:"1m" min:"1s" help:"unhealthy above this"`
//	Token  string        `option:"token,required,secret" help:"for the API"`
//
// The type of an option is bool, int, int64, float64, string, time.Duration, [Bytes] or [Endpoint], or a slice of
// one of them. The daemon checks the values, and the fields are set before Start. An option without a value keeps
// its zero value. The keys of the tag are:
//
//	option    the key in the configuration, followed by any of ",required", ",secret" and ",live"
//	help      what the option means
//	default   the value if the configuration has none; for a slice, its only element
//	min, max  inclusive bounds; whole numbers for a float64, and the length in bytes for a string
//	choices   the values that a string may have, as in "fast|safe"
//
// The operator gives a secret as a file or a variable, and the daemon removes its value from the log.
//
// # Calls
//
// The daemon makes one call at a time to an instance. The context of a call ends at its deadline, when the daemon
// cancels the call, and when the method returns. The method must return within 50 ms after the context has ended.
//
// A panic in a method fails that call, and the log gets the trace. A panic in a goroutine that the plugin has
// started ends the plugin's process, as in any Go program. The daemon then starts the process again.
package conductor
