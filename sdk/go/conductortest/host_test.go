package conductortest

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"runtime"
	"strings"
	"testing"
	"time"

	"conductord.invalid/conductor"
)

type Sample struct {
	conductor.Check `conductor-check:"org.example.sample 1.0"`

	Node  conductor.Endpoint `option:"node" default:"node"`
	Wait  time.Duration      `option:"wait" default:"1m" min:"1s"`
	Sizes []conductor.Bytes  `option:"sizes"`
	Share float64            `option:"share" default:"0.5"`
	Loud  bool               `option:"loud,required"`
	Runs  conductor.Counter  `metric:"runs" label:"role"`
}

func (s *Sample) Judge(context.Context) (conductor.Finding, error) {
	s.Runs.With(s.Role().String()).Add(1)
	s.Log(conductor.LevelInfo, "judged", "share", s.Share)
	return conductor.Degraded("slow", "by %v", s.Wait), nil
}

func init() { conductor.RegisterCheck[Sample]() }

func started(t *testing.T) (*Host, *Sample) {
	host := NewHost(t)
	host.Option("loud", "true")
	host.Option("sizes", "1KiB", "7")
	return host, Start[Sample](host)
}

func TestThePluginGetsOptionsAndServices(t *testing.T) {
	host, check := started(t)
	host.SetRole(conductor.Leader)
	found, _ := check.Judge(context.Background())
	got := fmt.Sprintln(check.Sizes, check.Loud, found.Verdict(), found.Reason(), found.Detail(), host.Metric("runs", "leader")) + host.Log()
	if want := "[1024 7] true degraded slow by 1m0s 1\njudged share 0.5\n"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

type fatal struct {
	testing.TB
	said chan string
}

func (f fatal) Fatal(why ...any) {
	f.said <- fmt.Sprint(why...)
	runtime.Goexit()
}

func TestAWrongOptionFailsTheTest(t *testing.T) {
	for want, option := range map[string][]string{
		"has no option wiat": {"wiat", "1s"},
		"not between":        {"wait", "1ms"},
		"takes one value":    {"wait", "1s", "2s"},
		"loud is required":   {"loud"},
	} {
		said := make(chan string, 2)
		host := NewHost(fatal{t, said})
		host.Option("loud", "false")
		host.Option(option[0], option[1:]...)
		go func() { Start[Sample](host); said <- "it has started" }()
		if got := <-said; !strings.Contains(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestScriptedEndpoints(t *testing.T) {
	host, check := started(t)
	ctx := context.Background()
	var number int
	if err := check.Node.Call(ctx, &number, "count"); !errors.Is(err, conductor.ErrUnreachable) {
		t.Error(err)
	}
	host.Answer("node", "count", 7)
	if err := check.Node.Call(ctx, &number, "count"); err != nil || number != 7 {
		t.Error(number, err)
	}
	host.Fail("node", "count", -32000, "busy")
	var failed *conductor.RequestError
	if err := check.Node.Call(ctx, nil, "count"); !errors.As(err, &failed) || failed.Code != -32000 || !errors.Is(err, conductor.ErrRemote) {
		t.Error(err)
	}
	host.Respond("node", "/health", 503, "down")
	if page, err := check.Node.Get(ctx, "/health"); err != nil || page.StatusCode != 503 || string(page.Body) != "down" {
		t.Error(page, err)
	}
}

func TestALocalEndpoint(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		fmt.Fprintf(w, `{"result":%s}`, body)
	}))
	defer server.Close()
	host, check := started(t)
	host.Endpoint("node", server.URL)
	var echo struct {
		Method string
		Params []int
	}
	if err := check.Node.Call(context.Background(), &echo, "add", 1, 2); err != nil || fmt.Sprint(echo) != "{add [1 2]}" {
		t.Error(echo, err)
	}
}
