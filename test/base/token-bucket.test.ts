import { test } from 'tap'
import { TokenBucket } from '../../src/base/index.ts'

function drain(bucket: TokenBucket, now: number) {
  let taken = 0
  for (; bucket.isOpen(now); taken++) bucket.take(1)
  return taken
}

void test('a token bucket allows one burst however long it was idle, and refills', async (t) => {
  const bucket = new TokenBucket(20, 10)
  t.equal(drain(bucket, 0), 10)
  t.equal(drain(bucket, 250), 5)
  t.equal(drain(bucket, 60_000), 10)
})

void test('a token bucket stays shut until a debt is paid', async (t) => {
  const bucket = new TokenBucket(10)
  t.ok(bucket.isOpen(0))
  bucket.take(40)
  t.notOk(bucket.isOpen(3000))
  t.ok(bucket.isOpen(3100))
})
