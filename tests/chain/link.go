package main

import (
	"bytes"
	"io"
	"net"
	"net/http"
	"slices"
	"sync"
	"sync/atomic"
	"time"
)

// Link is an HTTP proxy between two programs. The test can delay its responses, make it refuse requests, or cut it.
type Link struct {
	url, target string
	inspect     func(Exchange) // if not nil, it runs before the caller gets the response
	transport   http.RoundTripper
	requests    atomic.Int64 // so far, answered or not
	// If set, the target gets its result in place of the request.
	rewrite atomic.Pointer[func(request []byte) []byte]

	mutex  sync.Mutex
	faults []LinkFault
}

// Exchange is a request with its response.
type Exchange struct {
	path              string
	request, response []byte
	status            int
}

// LinkFault applies to each request that contains all the words.
type LinkFault struct {
	words   []string
	delay   time.Duration // of the response; the target gets the request at once
	held    time.Duration // the target gets the request only after this time
	severed bool
	refused bool // with HTTP 429
}

// These words select op-node's calls to its engine.
const (
	forkChoice  = "engine_forkchoiceUpdated"
	beginBlock  = "suggestedFeeRecipient" // only a fork choice with attributes has it
	sealBlock   = "engine_getPayload"
	importBlock = "engine_newPayload"
	readHead    = "eth_getBlockByNumber"
)

func (s *Testbed) link(target string, inspect func(Exchange)) *Link {
	link := &Link{target: target, inspect: inspect, transport: transport}
	link.url = s.serve(link)
	return link
}

// serve returns the URL of a server that runs until the testbed is closed.
func (s *Testbed) serve(handler http.Handler) string {
	port := s.port()
	listener, err := net.Listen("tcp", address(port))
	if err != nil {
		fail("%v", err)
	}
	server := &http.Server{Handler: handler}
	go func() { _ = server.Serve(listener) }()
	go func() {
		<-s.closed
		_ = server.Close()
	}()
	return url(port)
}

func (l *Link) slow(delay time.Duration, words ...string) {
	l.add(LinkFault{words: words, delay: delay})
}

func (l *Link) hold(time time.Duration, words ...string) { l.add(LinkFault{words: words, held: time}) }

func (l *Link) cut(words ...string) { l.add(LinkFault{words: words, severed: true}) }

func (l *Link) refuse() { l.add(LinkFault{refused: true}) }

func (l *Link) add(fault LinkFault) {
	l.mutex.Lock()
	defer l.mutex.Unlock()
	l.faults = append(l.faults, fault)
}

// restore ends the faults for further requests.
func (l *Link) restore() {
	l.mutex.Lock()
	defer l.mutex.Unlock()
	l.faults = nil
}

func (c *Cluster) restoreLinks() {
	for _, h := range c.hosts {
		h.toL1.restore()
		h.toEngine.restore()
	}
}

func (l *Link) faultOf(request []byte) (all LinkFault) {
	l.mutex.Lock()
	defer l.mutex.Unlock()
	for _, fault := range l.faults {
		if !slices.ContainsFunc(fault.words, func(word string) bool { return !bytes.Contains(request, []byte(word)) }) {
			all = LinkFault{delay: max(all.delay, fault.delay), held: max(all.held, fault.held), severed: all.severed || fault.severed, refused: all.refused || fault.refused}
		}
	}
	return all
}

// ServeHTTP closes the connection after any error, as a killed target would.
func (l *Link) ServeHTTP(out http.ResponseWriter, in *http.Request) {
	l.requests.Add(1)
	request, err := io.ReadAll(in.Body)
	fault := l.faultOf(request)
	if err != nil || fault.severed {
		panic(http.ErrAbortHandler)
	}
	if fault.refused {
		http.Error(out, "too many requests", http.StatusTooManyRequests)
		return
	}
	select {
	case <-time.After(fault.held):
	case <-in.Context().Done():
		return
	}
	if rewrite := l.rewrite.Load(); rewrite != nil {
		request = (*rewrite)(request)
	}
	due := time.After(fault.delay)
	onward, _ := http.NewRequestWithContext(in.Context(), in.Method, l.target+in.URL.Path, bytes.NewReader(request))
	onward.Header["Content-Type"] = in.Header["Content-Type"]
	onward.Header["Authorization"] = in.Header["Authorization"] // only what op-node has sent
	response, err := l.transport.RoundTrip(onward)
	if err != nil {
		panic(http.ErrAbortHandler)
	}
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	if err != nil {
		panic(http.ErrAbortHandler)
	}
	if l.inspect != nil {
		l.inspect(Exchange{in.URL.Path, request, body, response.StatusCode})
	}
	<-due
	out.Header().Set("Content-Type", "application/json")
	out.WriteHeader(response.StatusCode)
	_, _ = out.Write(body)
}
