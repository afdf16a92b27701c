package main

import (
	"context"
	"crypto/rand"
	"fmt"
	"time"

	etcd "go.etcd.io/etcd/client/v3"
)

// puts lets each writer overwrite its own key. The key's version must count every acknowledged put.
func puts(r *run) {
	prefix := "puts/" + rand.Text() + "/"
	value := r.value()
	acknowledged := make([]int64, r.Count)
	r.repeat(func(ctx context.Context, n int) error {
		_, err := r.client(n).Put(ctx, fmt.Sprint(prefix, n), value)
		if err == nil {
			acknowledged[n]++
		}
		return err
	})
	versions := map[string]int64{}
	for _, kv := range r.read(prefix, etcd.WithPrefix(), etcd.WithKeysOnly()).Kvs {
		versions[string(kv.Key)] = kv.Version
	}
	for n, count := range acknowledged {
		r.WritesLost += int(max(0, count-versions[fmt.Sprint(prefix, n)]))
	}
}

// gets reads one key linearizably.
func gets(r *run) {
	r.write("gets", r.value())
	r.repeat(func(ctx context.Context, n int) error { return errorOf(r.client(n).Get(ctx, "gets")) })
}

// repeat lets Count callers make one request after another, until the scenario ends. Their starts
// are spread over one pause.
func (r *run) repeat(call func(context.Context, int) error) {
	r.ready()
	each(r.Count, r.Count, func(n int) {
		time.Sleep(time.Duration(r.PauseMs*n/r.Count) * time.Millisecond)
		for running := true; running; running = r.pause() {
			r.request(func(ctx context.Context) error { return call(ctx, n) })
		}
	})
}

// value is random, so that no store can compress it.
func (r *run) value() string {
	bytes := make([]byte, r.ValueBytes)
	must(rand.Read(bytes))
	return string(bytes)
}

func (r *run) read(key string, options ...etcd.OpOption) *etcd.GetResponse {
	return retry(func(ctx context.Context) (*etcd.GetResponse, error) {
		return r.client(0).Get(ctx, key, options...)
	})
}

func (r *run) write(key, value string) *etcd.PutResponse {
	return retry(func(ctx context.Context) (*etcd.PutResponse, error) {
		return r.client(0).Put(ctx, key, value)
	})
}

// fill writes count keys under a prefix, in transactions of 100.
func (r *run) fill(prefix string, count int, value string) {
	const batch = 100
	each(count/batch, 16, func(n int) {
		var ops []etcd.Op
		for i := range batch {
			ops = append(ops, etcd.OpPut(fmt.Sprint(prefix, n*batch+i), value))
		}
		retry(func(ctx context.Context) (*etcd.TxnResponse, error) {
			return r.client(n).Txn(ctx).Then(ops...).Commit()
		})
	})
}
