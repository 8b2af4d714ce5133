// These plugins use every part of the SDK for tests/sdk/go_test.py.
package main

import (
	"context"
	"errors"
	"fmt"
	"runtime"
	"time"

	"conductord.invalid/conductor"
)

type Lab struct {
	conductor.Check `conductor-check:"org.example.lab-go 1.0" reasons:"lab.seen,lab.other" interval:"100ms"`

	Mode   string             `option:"mode,live" default:"options" choices:"options|nil|panic|goexit|rpc|http|short|wait|give-up|outlive|bad-start|failed-start"`
	Flag   bool               `option:"flag" default:"true"`
	Count  int                `option:"count" default:"3" min:"1" max:"9"`
	Ratio  float64            `option:"ratio" default:"0.5"`
	Text   string             `option:"text" max:"8"`
	Token  string             `option:"token,secret"`
	Pause  time.Duration      `option:"pause" default:"1m" min:"1s"`
	Size   conductor.Bytes    `option:"size" default:"1KiB" max:"1GiB"`
	Ports  []int64            `option:"ports"`
	Server conductor.Endpoint `option:"server" default:"node"`

	Others []conductor.Endpoint `option:"others"`
	Runs   conductor.Counter    `metric:"runs" help:"calls of Judge" label:"mode"`

	missing *int
}

// The instance in the mode "outlive" leaves these behind for a later instance.
var (
	former        *Lab
	formerContext context.Context
)

func (c *Lab) Start(context.Context) error {
	switch c.Mode {
	case "bad-start":
		return fmt.Errorf("%w: the lab is closed", conductor.ErrBadConfig)
	case "failed-start":
		return errors.New("the lab is busy")
	}
	c.Log(conductor.LevelInfo, "lab started", "name", c.Instance(), "count", c.Count, "odd")
	return nil
}

func (c *Lab) Stop(context.Context) error {
	c.Log(conductor.LevelWarn, "lab stopped")
	return nil
}

func seen(parts ...any) (conductor.Finding, error) {
	return conductor.Unhealthy("lab.seen", "%v", parts), nil
}

func (c *Lab) Judge(ctx context.Context) (conductor.Finding, error) {
	c.Runs.With(c.Mode).Add(1)
	switch c.Mode {
	case "nil":
		return seen(*c.missing) // the line of the nil pointer
	case "panic":
		descend(100)
	case "goexit":
		runtime.Goexit()
	case "rpc":
		var result struct{ Number int }
		var failure *conductor.RequestError
		err := c.Server.Call(ctx, &result, "lab_ask")
		if errors.As(err, &failure) {
			return seen(failure.Code, failure.Message, errors.Is(err, conductor.ErrRemote))
		}
		return seen(result.Number, errors.Is(err, conductor.ErrNotFound), errors.Is(err, conductor.ErrRemote))
	case "http":
		got, getErr := c.Server.Get(ctx, "/ready")
		posted, postErr := c.Server.Post(ctx, "/tell", map[string]int{"a": 1})
		return seen(got.StatusCode, getErr, posted.StatusCode, string(posted.Body), postErr)
	case "short":
		brief, cancel := context.WithTimeout(ctx, 100*time.Millisecond)
		defer cancel()
		late := c.Server.Call(brief, nil, "lab_ask")
		ended, end := context.WithCancel(ctx)
		time.AfterFunc(100*time.Millisecond, end)
		cancelled := c.Server.Call(ended, nil, "lab_ask")
		return seen(errors.Is(late, context.DeadlineExceeded), errors.Is(cancelled, context.Canceled), ctx.Err())
	case "wait":
		<-ctx.Done()
		c.Log(conductor.LevelInfo, "lab waited", "err", ctx.Err())
		return conductor.Finding{}, ctx.Err()
	case "give-up":
		<-ctx.Done()
		return conductor.Unhealthy("lab.other", "the server does not respond"), nil
	case "outlive":
		return c.outlive(ctx)
	}
	var others []string
	for _, other := range c.Others {
		others = append(others, other.Name())
	}
	return seen(c.Flag, c.Count, c.Ratio, c.Text, len(c.Token), c.Pause, c.Size, c.Ports, others, c.Role())
}

func (c *Lab) outlive(ctx context.Context) (conductor.Finding, error) {
	if former == nil {
		former, formerContext = c, ctx
	}
	former.Log(conductor.LevelDebug, "still here")
	former.Runs.Add(1)
	return seen(c.Server.Call(formerContext, nil, "lab_ask"), former.Server.Call(ctx, nil, "lab_ask"))
}

func descend(depth int) {
	if depth == 0 {
		panic(fmt.Sprintf("too deep%9000s", "")) // the line of the panic
	}
	descend(depth - 1)
}

type Relay struct {
	conductor.Observer `conductor-observer:"org.example.relay-go 2.0"`

	Chat conductor.Endpoint `option:"chat,required" help:"gets the events"`
}

func (o *Relay) Observe(ctx context.Context, event conductor.Event) error {
	if event.Kind != "paused" {
		return conductor.ErrSkipped
	}
	if event.Reason == "panic" {
		panic("the relay broke")
	}
	response, err := o.Chat.Post(ctx, "", event)
	if err == nil && response.StatusCode != 200 {
		return fmt.Errorf("%w: HTTP %d", conductor.ErrRemote, response.StatusCode)
	}
	return err
}

func init() {
	conductor.RegisterCheck[Lab]()
	conductor.RegisterObserver[Relay]()
}

func main() {}
