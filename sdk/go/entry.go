package conductor

// #cgo CFLAGS: -std=gnu11
// #include "bridge.h"
import "C"

import (
	"context"
	"errors"
	"runtime/cgo"
	"time"
)

// The runtime opens the descriptors of its poller with the first timer. If that happened during a call, they would
// count as a leak of that instance.
func init() { time.AfterFunc(time.Hour, func() {}).Stop() }

type instance struct {
	host    *host
	plugin  lifecycle
	started bool
}

func instanceOf(handle C.uintptr_t) *instance { return cgo.Handle(handle).Value().(*instance) }

//export conductorGoDescribe
func conductorGoDescribe(index C.uint32_t) *C.conductor_descriptor {
	if int(index) >= len(classes) {
		return nil
	}
	return classes[index].descriptor
}

//export conductorGoCreate
func conductorGoCreate(index C.uint32_t, raw *C.conductor_host, call *C.conductor_call, handle *C.uintptr_t) C.conductor_status {
	self := &instance{host: newHost(raw)}
	result := self.host.run("create", call, func(context.Context) (err error) {
		self.plugin, err = classes[index].build(self.host)
		return err
	})
	if result == C.CONDUCTOR_OK {
		*handle = C.uintptr_t(cgo.NewHandle(self))
	}
	return result
}

//export conductorGoStart
func conductorGoStart(handle C.uintptr_t, call *C.conductor_call) C.conductor_status {
	self := instanceOf(handle)
	result := self.host.run("Start", call, self.plugin.Start)
	self.started = result == C.CONDUCTOR_OK
	return result
}

//export conductorGoStop
func conductorGoStop(handle C.uintptr_t, call *C.conductor_call) {
	self := instanceOf(handle)
	self.host.stop()
	if !self.started {
		return
	}
	self.started = false
	self.host.run("Stop", call, func(ctx context.Context) error {
		if err := self.plugin.Stop(ctx); err != nil {
			self.host.log(LevelWarn, "Stop failed", "err", err)
		}
		return nil
	})
}

//export conductorGoDestroy
func conductorGoDestroy(handle C.uintptr_t) {
	instanceOf(handle).host.close()
	cgo.Handle(handle).Delete()
}

//export conductorGoJudge
func conductorGoJudge(handle C.uintptr_t, call *C.conductor_call, out *C.conductor_finding) C.conductor_status {
	self := instanceOf(handle)
	var found Finding
	result := self.host.run("Judge", call, func(ctx context.Context) (err error) {
		found, err = self.plugin.(checker).Judge(ctx)
		return err
	})
	if result != C.CONDUCTOR_OK {
		return result
	}
	out.verdict, out.fault_class = found.verdict, C.uint32_t(found.Class)
	if !found.Since.IsZero() {
		out.since_unix_ns = C.int64_t(found.Since.UnixNano())
	}
	C.bridge_write(&out.reason, borrow(found.reason))
	C.bridge_write(&out.detail, borrow(found.detail))
	return result
}

//export conductorGoObserve
func conductorGoObserve(handle C.uintptr_t, call *C.conductor_call, raw *C.conductor_event) C.conductor_status {
	self := instanceOf(handle)
	event := Event{
		Kind:    goString(raw.kind),
		Member:  goString(raw.member),
		Reason:  goString(raw.reason),
		By:      goString(raw.by),
		Planned: raw.planned != 0,
		Time:    time.Unix(0, int64(raw.unix_ns)),
		Term:    uint64(raw.term),
		Line:    goString(raw.line),
		JSON:    []byte(goString(raw.json)),
	}
	skipped := false
	result := self.host.run("Observe", call, func(ctx context.Context) error {
		err := self.plugin.(observer).Observe(ctx, event)
		if skipped = errors.Is(err, ErrSkipped); skipped {
			return nil
		}
		return err
	})
	if skipped {
		return C.CONDUCTOR_ALREADY
	}
	return result
}
