// This check is unhealthy when the newest block of L1 is too old.
package main

import (
	"context"
	"fmt"
	"strconv"
	"time"

	"conductord.invalid/conductor"
)

type L1Age struct {
	conductor.Check `conductor-check:"org.example.l1-age-go 1.0" summary:"L1 makes blocks" reasons:"l1.old"`

	L1     conductor.Endpoint `option:"l1" default:"l1" help:"a node of L1"`
	MaxAge time.Duration      `option:"max_age" default:"1m" help:"unhealthy above this"`
	Age    conductor.Gauge    `metric:"age_seconds" help:"age of the newest block of L1"`
}

func (c *L1Age) Judge(ctx context.Context) (conductor.Finding, error) {
	var block struct{ Timestamp string }
	if err := c.L1.Call(ctx, &block, "eth_getBlockByNumber", "latest", false); err != nil {
		return conductor.Finding{}, err
	}
	seconds, err := strconv.ParseInt(block.Timestamp, 0, 64)
	if err != nil {
		return conductor.Finding{}, fmt.Errorf("timestamp of the block: %w", err)
	}
	age := time.Since(time.Unix(seconds, 0))
	c.Age.Set(age.Seconds())
	if age > c.MaxAge {
		return conductor.Unhealthy("l1.old", "the newest block is %.0f s old", age.Seconds()), nil
	}
	return conductor.Healthy(), nil
}

func init() { conductor.RegisterCheck[L1Age]() }

func main() {}
