package main

import (
	"context"
	"errors"
	"fmt"
	"math"
	"time"

	etcd "go.etcd.io/etcd/client/v3"
)

var errWrongAnswer = errors.New("wrong answer")

// atOnce makes Count requests at the same time. The outage lasts until the last one has ended.
func (r *run) atOnce(call func(context.Context, int) error) {
	r.ready()
	began := time.Now()
	each(r.Count, r.Count, func(n int) {
		r.request(func(ctx context.Context) error { return call(ctx, n) })
	})
	r.OutageMs = time.Since(began).Milliseconds()
}

// burst puts Count keys at once, and reads each back.
func burst(r *run) {
	value := r.value()
	r.atOnce(func(ctx context.Context, n int) error {
		if _, err := r.client(n).Put(ctx, fmt.Sprint(n), value); err != nil {
			return err
		}
		reply, err := r.client(n).Get(ctx, fmt.Sprint(n))
		if err == nil && (len(reply.Kvs) != 1 || string(reply.Kvs[0].Value) != value) {
			r.add(&r.WritesLost, 1)
		}
		return err
	})
}

// connections lets Count new clients connect and read at once.
func connections(r *run) {
	config := r.config()
	r.atOnce(func(ctx context.Context, _ int) error {
		return errorOf(must(etcd.New(config)).Get(ctx, "key"))
	})
}

// logins enables auth, and lets Count different users log in at once.
func logins(r *run) {
	admin := r.client(0)
	each(r.Count, 4, func(n int) { must(admin.UserAdd(background, fmt.Sprint("user", n), "secret")) })
	must(admin.UserAdd(background, "root", "secret"))
	must(admin.UserGrantRole(background, "root", "root"))
	must(admin.AuthEnable(background))
	r.atOnce(func(ctx context.Context, n int) error {
		return errorOf(r.client(n).Authenticate(ctx, fmt.Sprint("user", n), "secret"))
	})
}

// largeTxns compares and reads Count keys in one transaction, with and without a write. It
// pauses once before that.
func largeTxns(r *run) {
	r.fill("large/", r.Count, "value")
	r.ready()
	r.pause()
	allExist := etcd.Compare(etcd.Version("large/"), ">", 0).WithPrefix()
	readAll := etcd.OpGet("large/", etcd.WithPrefix())
	r.expectKeys(r.Count, allExist, readAll)
	r.expectKeys(r.Count, allExist, readAll, etcd.OpPut("key", "value"))
}

// largeNumbers uses the largest integer as "no bound", as clients do.
func largeNumbers(r *run) {
	r.write("key", "value")
	r.ready()
	isOlder := etcd.Compare(etcd.ModRevision("key"), "<", int64(math.MaxInt64))
	r.expectKeys(1, isOlder, etcd.OpGet("key", etcd.WithLimit(math.MaxInt64-1)))
	r.expectKeys(1, isOlder, etcd.OpGet("key", etcd.WithMaxModRev(math.MaxInt64)), etcd.OpPut("a", ""))
}

// expectKeys runs a transaction whose compare must hold, and whose first operation reads count keys.
func (r *run) expectKeys(count int, compare etcd.Cmp, ops ...etcd.Op) {
	r.request(func(ctx context.Context) error {
		reply, err := r.client(0).Txn(ctx).If(compare).Then(ops...).Commit()
		if err == nil && (!reply.Succeeded || len(reply.Responses[0].GetResponseRange().Kvs) != count) {
			return errWrongAnswer
		}
		return err
	})
}
