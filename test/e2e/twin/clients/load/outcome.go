package main

import (
	"sync"
	"time"
)

// An outcome is what the clients got. test/e2e/twin/outcome.ts documents the fields.
type outcome struct {
	Served       int            `json:"served"`
	Refused      int            `json:"refused"`
	LeasesLost   int            `json:"leasesLost"`
	EventsMissed int            `json:"eventsMissed"`
	WritesLost   int            `json:"writesLost"`
	OutageMs     int64          `json:"outageMs"`
	Errors       map[string]int `json:"errors"`

	P50Ms           float64 `json:"p50Ms,omitempty"`
	P99Ms           float64 `json:"p99Ms,omitempty"`
	ServedPerSecond float64 `json:"servedPerSecond,omitempty"`
	EventsPerSecond float64 `json:"eventsPerSecond,omitempty"`

	mutex    sync.Mutex
	servedAt time.Time
}

// record counts the end of a request. An outage lasts until a request succeeds.
func (o *outcome) record(err error) {
	o.mutex.Lock()
	defer o.mutex.Unlock()
	o.OutageMs = max(o.OutageMs, time.Since(o.servedAt).Milliseconds())
	if err != nil {
		o.Refused++
		o.Errors[err.Error()]++
		return
	}
	o.Served++
	o.servedAt = time.Now()
}

func (o *outcome) add(counter *int, amount int) {
	o.mutex.Lock()
	defer o.mutex.Unlock()
	*counter += amount
}
