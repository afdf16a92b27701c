// Judges a database by bbolt itself: checks it, changes much of it, checks it again, and gives what
// it holds then back as a file of bbolt's own.
package main

import (
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"math/rand"
	"os"
	"strconv"

	bolt "go.etcd.io/bbolt"
)

func main() {
	if err := judge(os.Args[1], os.Args[2], os.Args[3]); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

func judge(path, copied, seed string) error {
	number, err := strconv.ParseInt(seed, 10, 64)
	if err != nil {
		return err
	}
	db, err := bolt.Open(path, 0o600, &bolt.Options{NoSync: true})
	if err != nil {
		return err
	}
	defer db.Close()
	if err := db.View(show); err != nil {
		return err
	}
	random := rand.New(rand.NewSource(number))
	for round := 0; round < 5; round++ {
		if err := db.Update(func(tx *bolt.Tx) error { return change(tx, random) }); err != nil {
			return err
		}
	}
	return db.View(func(tx *bolt.Tx) error {
		if err := show(tx); err != nil {
			return err
		}
		return tx.CopyFile(copied, 0o600)
	})
}

// show checks the database and prints a hash of all that it holds.
func show(tx *bolt.Tx) error {
	for err := range tx.Check() {
		return err
	}
	sum := sha256.New()
	add := func(bytes []byte) {
		var length [4]byte
		binary.BigEndian.PutUint32(length[:], uint32(len(bytes)))
		sum.Write(length[:])
		sum.Write(bytes)
	}
	err := tx.ForEach(func(name []byte, bucket *bolt.Bucket) error {
		add(name)
		return bucket.ForEach(func(key, value []byte) error {
			add(key)
			add(value)
			return nil
		})
	})
	fmt.Printf("%x\n", sum.Sum(nil))
	return err
}

// change deletes a run of keys and puts new ones, in every bucket.
func change(tx *bolt.Tx, random *rand.Rand) error {
	return tx.ForEach(func(_ []byte, bucket *bolt.Bucket) error {
		var doomed [][]byte
		skipped := random.Intn(50)
		cursor := bucket.Cursor()
		for key, _ := cursor.First(); key != nil && len(doomed) < 300; key, _ = cursor.Next() {
			if skipped--; skipped < 0 && random.Intn(10) > 0 {
				doomed = append(doomed, append([]byte{}, key...))
			}
		}
		for _, key := range doomed {
			if err := bucket.Delete(key); err != nil {
				return err
			}
		}
		for i := 0; i < random.Intn(20); i++ {
			key := []byte(fmt.Sprint("new ", random.Intn(1000)))
			if err := bucket.Put(key, make([]byte, random.Intn(6000))); err != nil {
				return err
			}
		}
		return nil
	})
}
