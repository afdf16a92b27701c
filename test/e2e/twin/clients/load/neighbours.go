package main

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	etcd "go.etcd.io/etcd/client/v3"
)

// quiet keeps a lease alive, and starts a put and a linearizable get after each pause. It does not
// wait for earlier requests, so a stall counts once for each request that it delays.
func quiet(r *run) {
	checkLeases := r.keepLeases()
	var mutex sync.Mutex
	var latencies []time.Duration
	timed := func(op etcd.Op) {
		began := time.Now()
		r.request(func(ctx context.Context) error { return errorOf(r.client(0).Do(ctx, op)) })
		took := time.Since(began)
		mutex.Lock()
		defer mutex.Unlock()
		latencies = append(latencies, took)
	}
	r.ready()
	var group sync.WaitGroup
	for running := true; running; running = r.pause() {
		group.Go(func() { timed(etcd.OpPut("quiet/key", "value")) })
		group.Go(func() { timed(etcd.OpGet("quiet/key")) })
	}
	group.Wait()
	checkLeases()
	slices.Sort(latencies)
	r.P50Ms = latencies[len(latencies)/2].Seconds() * 1000
	r.P99Ms = latencies[len(latencies)*99/100].Seconds() * 1000
}

// putFlood keeps Count puts in flight.
func putFlood(r *run) {
	r.flood(r.Count, r.floodPut())
}

// listFlood writes 30,000 keys, and keeps Count reads of all of them in flight.
func listFlood(r *run) {
	r.fill("list/", 30_000, r.value())
	r.flood(r.Count, func(ctx context.Context, client *etcd.Client, _ int) error {
		return errorOf(client.Get(ctx, "list/", etcd.WithPrefix()))
	})
}

// watchFlood keeps 10 puts in flight, each of which is an event for Count watchers.
func watchFlood(r *run) {
	var events atomic.Int64
	each(r.Count, 100, func(n int) {
		replies := r.client(n).Watch(background, "flood/", etcd.WithPrefix())
		go func() {
			for reply := range replies {
				events.Add(int64(len(reply.Events)))
			}
		}()
	})
	seconds := r.flood(10, r.floodPut())
	r.EventsPerSecond = float64(events.Load()) / seconds
}

type floodCall func(ctx context.Context, client *etcd.Client, caller int) error

func (r *run) floodPut() floodCall {
	value := r.value()
	return func(ctx context.Context, client *etcd.Client, caller int) error {
		return errorOf(client.Put(ctx, fmt.Sprint("flood/", caller), value))
	}
}

// flood lets each caller make one request after another, and pause only after an error. Requests
// take the clients in turn, so that a few callers use all connections too. The last requests may
// finish, or the rate of slow ones would depend on the moment of the end. It returns the seconds.
func (r *run) flood(callers int, call floodCall) float64 {
	var turn atomic.Int64
	r.ready()
	began := time.Now()
	each(callers, callers, func(caller int) {
		for r.isRunning() {
			client := r.client(int(turn.Add(1)))
			if !r.request(func(ctx context.Context) error { return call(ctx, client, caller) }) {
				r.pause()
			}
		}
	})
	seconds := time.Since(began).Seconds()
	r.ServedPerSecond = float64(r.Served) / seconds
	return seconds
}
