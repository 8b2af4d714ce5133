package main

import (
	"context"
	"testing"

	"conductord.invalid/conductor"
	"conductord.invalid/conductor/conductortest"
)

func TestAnOldBlockIsUnhealthy(t *testing.T) {
	host := conductortest.NewHost(t)
	host.Option("max_age", "30s")
	host.Answer("l1", "eth_getBlockByNumber", map[string]string{"timestamp": "0x1"})
	found, err := conductortest.Start[L1Age](host).Judge(context.Background())
	if err != nil || found.Verdict() != conductor.VerdictUnhealthy || found.Reason() != "l1.old" {
		t.Error(found.Verdict(), found.Reason(), err)
	}
}
