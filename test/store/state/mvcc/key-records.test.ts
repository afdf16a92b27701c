import { test } from 'tap'
import { latin1ToBytes, PackedKeys, seededRandom, type Random } from '../../../../src/base/index.ts'
import { KeyTree } from '../../../../src/store/state/mvcc/key-index/key-tree.ts'
import { KeyRecords } from '../../../../src/store/state/mvcc/key-index/key-records.ts'
import { OlderWrites } from '../../../../src/store/state/mvcc/key-index/older-writes.ts'
import {
  EncodedKeyValueLayout,
  keyValueBytes,
  writeKeyValue,
} from '../../../../src/store/state/mvcc/history/key-value-bytes.ts'
import { seedsOf } from '../../../harness/seeds.ts'

/** Keys that begin alike, or are the beginning of another, or have bytes above ASCII. */
function randomKey(random: Random): string {
  const start = ['', 'registry/pods/', 'registry/pods/default/', '\u00ff'][random.below(4)] ?? ''
  return start + 'ab\u0000\u00ff'.repeat(2).slice(0, random.below(9)) + random.below(30).toString(3)
}

function all(keys: PackedKeys): string[] {
  return Array.from({ length: keys.length }, (_, place) => keys.at(place))
}

test('PackedKeys matches a sorted array under random operations', (t) => {
  for (const seed of seedsOf(t, 3)) {
    const random = seededRandom(seed)
    let packed = new PackedKeys()
    let model: string[] = []
    for (let step = 0; step < 3000; step++) {
      const key = randomKey(random)
      const below = model.filter((other) => other < key).length
      const place = packed.find(key)
      if (place !== (model[below] === key ? below : ~below)) t.fail(`find at step ${step}`)
      const roll = random.below(100)
      if (roll < 60 && place < 0) {
        packed.insert(~place, key)
        model.splice(below, 0, key)
      } else if (roll < 90 && place >= 0) {
        packed.remove(place)
        model.splice(below, 1)
      } else if (roll >= 98) {
        const cut = random.below(model.length + 1)
        const first = packed.slice(0, cut)
        const rest = packed.slice(cut)
        t.strictSame([all(first), all(rest)], [model.slice(0, cut), model.slice(cut)])
        if (random.below(2) === 0) first.append(packed, cut)
        else model = model.slice(0, cut)
        packed = first
      }
    }
    t.strictSame(all(packed), model)
    t.equal(packed.find('\u0100'), ~model.length, 'above all keys')
  }
  t.end()
})

test('KeyRecords frees removed records, and hands out reused slots empty', (t) => {
  const records = new KeyRecords()
  const count = 10_000
  const put = { createRevision: 1, modRevision: 1, version: 1, lease: -1n }
  const numbers = Array.from({ length: count }, () => records.add())
  t.equal(new Set(numbers).size, count)
  for (const number of numbers) {
    records.at(number).put(0, put, 5)
    records.at(number).put(0, { ...put, modRevision: 2, version: 2 }, 2 ** 32 - 1)
  }
  const { createRevision, lease, main, newest, valueBytes, version } = records.at(count - 1)
  t.strictSame([createRevision, lease, main, newest, valueBytes], [1, -1n, 2, 1, 2 ** 32 - 1])
  t.equal(version, 2)
  for (const number of numbers) records.remove(number)
  t.throws(() => records.at(count - 1), /a record that is there/, 'its memory is given back')
  for (let again = 0; again < count; again++) {
    const { live, main: none, newest: older } = records.at(records.add())
    if (live || none !== 0 || older !== 0) t.fail(`record ${again} is not empty`)
  }
  t.end()
})

test('OlderWrites matches plain arrays for both short and long lists', (t) => {
  for (const seed of seedsOf(t, 3)) {
    const random = seededRandom(seed)
    const writes = new OlderWrites()
    const lists = Array.from({ length: 200 }, () => ({ place: 0, all: [] as number[] }))
    for (let step = 0; step < 30_000; step++) {
      // Two of them grow long. The first forgets nothing, so that it is long with any seed.
      const isLong = random.below(2) === 0
      const list = lists[isLong ? random.below(2) : 2 + random.below(198)]
      if (list === undefined) throw new Error('there is none')
      if (random.below(isLong ? 10_000 : 10) === 0 && list !== lists[0]) {
        const gone = random.below(list.all.length + 1)
        list.place = writes.forget(list.place, list.all.length, gone)
        list.all.splice(0, gone)
      } else {
        list.place = writes.append(list.place, list.all.length, step * 2 ** 21, step)
        list.all.push(step)
      }
    }
    t.ok(
      lists.some(({ all }) => all.length > 4096),
      'one has a piece of its own',
    )
    const read = lists.map(({ all, place }) => all.map((_, at) => writes.restAt(place, at)))
    t.strictSame(
      read,
      lists.map(({ all }) => all),
      `seed ${seed}`,
    )
    const mains = lists.map(({ all, place }) => all.map((_, at) => writes.mainAt(place, at)))
    t.strictSame(
      mains,
      lists.map(({ all }) => all.map((step) => step * 2 ** 21)),
    )
  }
  t.end()
})

/** All that a tree answers of its keys and their writes. */
function shown(tree: KeyTree): unknown {
  const found: unknown[] = [tree.liveCount, tree.liveBytes]
  tree.visitAll({ from: '', to: undefined }, (index, keys, at) => {
    const { createRevision, lease, valueBytes, version } = index
    const places = Array.from({ length: index.newest + 1 }, (_, place) => place)
    const writes = places.map((place) => {
      return [index.mainAt(place), index.subAt(place), index.liveAt(place)].join()
    })
    found.push([keys.at(at), createRevision, lease, valueBytes, version, writes.join(' ')])
    return true
  })
  return found
}

test('a key index restored in bulk equals the index built by the original writes', (t) => {
  for (const seed of seedsOf(t, 3)) {
    const random = seededRandom(seed)
    const parts = new EncodedKeyValueLayout()
    const written = new KeyTree(1000)
    const restored = new KeyTree(1000)
    const space = 100 + random.below(8000)
    for (let main = 2; main < 12_000; main++) {
      // Now in the order of keys, now in none.
      const key = `k${main % 5000 < 2500 ? main % space : random.below(space)}`
      const index = written.get(key)
      const sub = random.below(3)
      if (index?.live === true && random.below(4) === 0) {
        written.tombstone(key, index, main, sub)
        restored.restoreTombstone(latin1ToBytes(key), [0, key.length], main, sub)
        continue
      }
      const live = index?.live === true
      const createRevision = live ? index.createRevision : main
      const value = new Uint8Array(random.below(100))
      const lease = BigInt(random.below(3))
      const version = live ? index.version + 1 : 1
      const kv = {
        createRevision,
        key: latin1ToBytes(key),
        lease,
        modRevision: main,
        value,
        version,
      }
      written.put(key, index, sub, kv, value.length)
      const bytes = new Uint8Array(keyValueBytes(kv))
      parts.read(bytes, 0, writeKeyValue(bytes, 0, kv))
      restored.restorePut(bytes, parts, sub)
    }
    restored.finishRestore()
    t.strictSame(shown(restored), shown(written), `seed ${seed}`)
  }
  t.end()
})
