package main

import (
	"context"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	etcd "go.etcd.io/etcd/client/v3"
)

// The most operations that a transaction may have by default.
const txnOpsMax = 128

// The flood grows after each second in which the store has served this share of it.
const servedShareMax = 0.6

// overload starts Count transactions after each pause, and more until the store cannot keep up.
// Their deadline bounds how many are in flight. A transaction of many small puts is much cheaper to
// send than to apply, so one process can exceed a store on the same machine without filling its disk.
func overload(r *run) {
	txn := &pb.TxnRequest{}
	for n := range txnOpsMax {
		put := &pb.PutRequest{Key: fmt.Append(nil, "flood/", n), Value: []byte(r.value())}
		txn.Success = append(txn.Success, &pb.RequestOp{Request: &pb.RequestOp_RequestPut{RequestPut: put}})
	}
	kv := etcd.RetryKVClient(r.client(0))
	r.ready()
	var group sync.WaitGroup
	var served atomic.Int64
	count, started, since := r.Count, 0, time.Now()
	for running := true; running; running = r.pause() {
		for range count {
			group.Go(func() {
				if r.request(func(ctx context.Context) error { return errorOf(kv.Txn(ctx, txn)) }) {
					served.Add(1)
				}
			})
		}
		started += count
		if time.Since(since) >= time.Second {
			if float64(served.Swap(0)) > servedShareMax*float64(started) {
				count += count / 4
			}
			started, since = 0, time.Now()
		}
	}
	group.Wait()
}
