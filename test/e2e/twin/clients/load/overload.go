package main

import (
	"context"
	"fmt"
	"sync"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	etcd "go.etcd.io/etcd/client/v3"
)

// The most operations that a transaction may have by default.
const txnOpsMax = 128

// overload starts Count transactions after each pause, whether or not the store keeps up. Their
// deadline bounds how many are in flight. A transaction of many small puts is much cheaper to send
// than to apply, so one process can exceed a store on the same machine without filling its disk.
func overload(r *run) {
	txn := &pb.TxnRequest{}
	for n := range txnOpsMax {
		put := &pb.PutRequest{Key: fmt.Append(nil, "flood/", n), Value: []byte(r.value())}
		txn.Success = append(txn.Success, &pb.RequestOp{Request: &pb.RequestOp_RequestPut{RequestPut: put}})
	}
	kv := etcd.RetryKVClient(r.client(0))
	r.ready()
	var group sync.WaitGroup
	for running := true; running; running = r.pause() {
		for range r.Count {
			group.Go(func() {
				r.request(func(ctx context.Context) error { return errorOf(kv.Txn(ctx, txn)) })
			})
		}
	}
	group.Wait()
}
