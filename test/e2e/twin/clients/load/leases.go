package main

import (
	"context"
	"sync/atomic"
	"time"

	etcd "go.etcd.io/etcd/client/v3"
)

// leases keeps leases alive. One is lost if the store ends it, or if the client gives it up because
// no renewal was answered for a whole TTL. Each must be renewed once more after the scenario has
// ended, because it may outlast a short run without any renewal.
func leases(r *run) {
	checkLeases := r.keepLeases()
	r.ready()
	<-r.stop
	checkLeases()
}

// keepLeases grants Count leases and renews them. The function that it returns counts the lost ones.
func (r *run) keepLeases() func() {
	ids := make([]etcd.LeaseID, r.Count)
	givenUp := make([]atomic.Bool, r.Count)
	renewed := make([]atomic.Bool, r.Count)
	each(r.Count, 100, func(n int) {
		ids[n] = r.grant(n)
		renewals := must(r.client(n).KeepAlive(background, ids[n]))
		go func() {
			for range renewals {
				renewed[n].Store(true)
				r.add(&r.Served, 1)
			}
			givenUp[n].Store(true)
		}()
	})
	return func() { r.countLost(ids, renewed, givenUp) }
}

func (r *run) countLost(ids []etcd.LeaseID, renewed, givenUp []atomic.Bool) {
	for n := range ids {
		renewed[n].Store(false)
	}
	for n := range ids {
		for !renewed[n].Load() && !givenUp[n].Load() {
			time.Sleep(10 * time.Millisecond)
		}
	}
	alive := r.liveLeases()
	for n, id := range ids {
		if givenUp[n].Load() || !alive[id] {
			r.LeasesLost++
		}
	}
}

// lateRenewals grants leases, and first renews them when the scenario ends.
func lateRenewals(r *run) {
	ids := make([]etcd.LeaseID, r.Count)
	each(r.Count, 100, func(n int) { ids[n] = r.grant(n) })
	r.ready()
	<-r.stop
	each(r.Count, r.Count, func(n int) {
		if <-must(r.client(n).KeepAlive(background, ids[n])) != nil {
			r.add(&r.Served, 1)
		} else {
			r.add(&r.LeasesLost, 1)
		}
	})
}

func (r *run) grant(n int) etcd.LeaseID {
	return retry(func(ctx context.Context) (*etcd.LeaseGrantResponse, error) {
		return r.client(n).Grant(ctx, r.TTL)
	}).ID
}

func (r *run) liveLeases() map[etcd.LeaseID]bool {
	alive := map[etcd.LeaseID]bool{}
	for _, lease := range retry(r.client(0).Leases).Leases {
		alive[lease.ID] = true
	}
	return alive
}
