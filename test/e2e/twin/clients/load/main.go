// Load runs one workload with etcd's Go client: load SPEC, where SPEC is JSON.
//
// It prints "ready" once the workload runs. When its standard input closes, it checks what the store
// has kept, and prints the outcome as JSON. test/e2e/twin/load.ts documents the fields.
package main

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"sync"
	"time"

	"go.etcd.io/etcd/client/pkg/v3/transport"
	etcd "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
)

type spec struct {
	Workload    string
	Endpoints   []string
	TLS         *struct{ CA, Cert, Key string }
	Count       int
	Connections int
	ValueBytes  int
	PauseMs     int
	TimeoutMs   int
	TTL         int64
}

// A run is one workload with its connections and its results.
type run struct {
	spec
	outcome
	clients []*etcd.Client
	// Closed when the scenario has ended.
	stop chan struct{}
}

var workloads = map[string]func(*run){
	"puts":         puts,
	"gets":         gets,
	"leases":       leases,
	"watchers":     watchers,
	"lateRenewals": lateRenewals,
	"burst":        burst,
	"logins":       logins,
	"largeTxns":    largeTxns,
	"largeNumbers": largeNumbers,
	"connections":  connections,
	"compactions":  compactions,
	"quota":        quota,
	"quiet":        quiet,
	"putFlood":     putFlood,
	"listFlood":    listFlood,
	"watchFlood":   watchFlood,
	"overload":     overload,
}

var background = context.Background()

func main() {
	r := &run{stop: make(chan struct{})}
	r.spec = spec{Count: 1, Connections: 1, ValueBytes: 16, PauseMs: 20, TimeoutMs: 30000, TTL: 10}
	r.Errors = map[string]int{}
	check(json.Unmarshal([]byte(os.Args[1]), &r.spec))
	for range r.Connections {
		r.clients = append(r.clients, must(etcd.New(r.config())))
	}
	go func() {
		must(io.Copy(io.Discard, os.Stdin))
		close(r.stop)
	}()
	workloads[r.Workload](r)
	r.mutex.Lock()
	check(json.NewEncoder(os.Stdout).Encode(&r.outcome))
}

func (r *run) config() etcd.Config {
	config := etcd.Config{Endpoints: r.Endpoints, Logger: zap.NewNop()}
	if r.TLS != nil {
		files := transport.TLSInfo{TrustedCAFile: r.TLS.CA, CertFile: r.TLS.Cert, KeyFile: r.TLS.Key}
		config.TLS = must(files.ClientConfig())
	}
	return config
}

func (r *run) client(n int) *etcd.Client {
	return r.clients[n%len(r.clients)]
}

// ready ends the set-up. Time without service counts from here.
func (r *run) ready() {
	r.servedAt = time.Now()
	fmt.Println("ready")
}

// pause waits between two requests, and reports whether the scenario still runs.
func (r *run) pause() bool {
	time.Sleep(time.Duration(r.PauseMs) * time.Millisecond)
	return r.isRunning()
}

func (r *run) isRunning() bool {
	select {
	case <-r.stop:
		return false
	default:
		return true
	}
}

// request makes one call that counts, and reports whether it succeeded.
func (r *run) request(call func(context.Context) error) bool {
	ctx, cancel := context.WithTimeout(background, time.Duration(r.TimeoutMs)*time.Millisecond)
	defer cancel()
	err := call(ctx)
	r.record(err)
	return err == nil
}

// retry repeats a call of the set-up or of the final check for up to a minute.
func retry[T any](call func(context.Context) (T, error)) T {
	for end := time.Now().Add(time.Minute); ; time.Sleep(100 * time.Millisecond) {
		ctx, cancel := context.WithTimeout(background, 10*time.Second)
		value, err := call(ctx)
		cancel()
		if err == nil || time.Now().After(end) {
			return must(value, err)
		}
	}
}

// each calls work for 0 to count-1, on so many goroutines.
func each(count, goroutines int, work func(int)) {
	var group sync.WaitGroup
	for first := range goroutines {
		group.Go(func() {
			for n := first; n < count; n += goroutines {
				work(n)
			}
		})
	}
	group.Wait()
}

func check(err error) {
	if err != nil {
		panic(err)
	}
}

func must[T any](value T, err error) T {
	check(err)
	return value
}

func errorOf[T any](_ T, err error) error {
	return err
}
