// Command recipes runs one of etcd's own recipes, so that tests can try Keelson's client beside it.
//
//	recipes ENDPOINT lock NAME           holds the lock until a line of input
//	recipes ENDPOINT elect NAME VALUE    leads until a line of input
//	recipes ENDPOINT leader NAME         prints the leader's value
//	recipes ENDPOINT register NAME ADDR  adds an endpoint
//	recipes ENDPOINT list NAME           prints the endpoints as JSON
package main

import (
	"bufio"
	"context"
	"encoding/json"
	"fmt"
	"log"
	"os"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"
	"go.etcd.io/etcd/client/v3/naming/endpoints"
)

func main() {
	ctx := context.Background()
	command, name := os.Args[2], os.Args[3]
	client := must(clientv3.New(clientv3.Config{Endpoints: os.Args[1:2]}))
	session := must(concurrency.NewSession(client))
	defer session.Close()
	switch command {
	case "lock":
		check(concurrency.NewMutex(session, name).Lock(ctx))
		hold()
	case "elect":
		check(concurrency.NewElection(session, name).Campaign(ctx, os.Args[4]))
		hold()
	case "leader":
		fmt.Println(string(must(concurrency.NewElection(session, name).Leader(ctx)).Kvs[0].Value))
	case "register":
		endpoint := endpoints.Endpoint{Addr: os.Args[4], Metadata: "from Go"}
		check(must(endpoints.NewManager(client, name)).AddEndpoint(ctx, name+"/go", endpoint))
	case "list":
		check(json.NewEncoder(os.Stdout).Encode(must(must(endpoints.NewManager(client, name)).List(ctx))))
	default:
		log.Fatalf("unknown command %q", command)
	}
}

// hold returns at the first line of input.
func hold() {
	fmt.Println("holding")
	bufio.NewScanner(os.Stdin).Scan()
}

func must[T any](value T, err error) T {
	check(err)
	return value
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
