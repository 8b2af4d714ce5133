package main

import "time"

// oldestHead is the greatest age that the newest block of the chain had while `during` ran, for a client that asks every
// node. In a healthy chain that is one block's time.
func (c *Cluster) oldestHead(during func()) time.Duration {
	end, oldest := make(chan struct{}), make(chan time.Duration)
	go func() {
		worst := time.Duration(0)
		for {
			worst = max(worst, c.ageOfHead())
			select {
			case <-end:
				oldest <- worst
				return
			case <-time.After(50 * time.Millisecond):
			}
		}
	}()
	during()
	close(end)
	return <-oldest
}

func (c *Cluster) ageOfHead() time.Duration {
	newest := time.Time{}
	for _, h := range c.hosts {
		block, err := h.tryNewest()
		if err == nil && block.time().After(newest) {
			newest = block.time()
		}
	}
	if newest.IsZero() {
		return 0 // no node has responded yet
	}
	return time.Since(newest)
}
