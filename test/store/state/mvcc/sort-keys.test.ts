import { test } from 'tap'
import { latin1ToBytes, seededRandom, type Random } from '../../../../src/base/index.ts'
import { LoadedKeys } from '../../../../src/store/state/mvcc/key-index/loaded-keys.ts'
import { KeySorter } from '../../../../src/store/state/mvcc/key-index/key-sorter.ts'
import { seedsOf } from '../../../harness/seeds.ts'

const STARTS = ['', '/registry/pods/', '/registry/pods/default/', '\u00ff', 'x'.repeat(5000)]

/** Keys begin alike, are the beginning of another, or have the lowest and the highest byte. */
function randomKey(random: Random): string {
  const letters = Array.from({ length: 1 + random.below(9) }, () => '\0ab\u00ff'[random.below(4)])
  return `${STARTS[random.below(random.below(50) === 0 ? 5 : 4)]}${letters.join('')}`
}

test('loaded keys keep their first numbers, and are sorted by their bytes', (t) => {
  for (const seed of seedsOf(t, 2)) {
    for (const count of [0, 1, 13, 300, 40_000]) {
      const random = seededRandom(seed)
      const loaded = new LoadedKeys(seed)
      const keys = Array.from({ length: count }, () => randomKey(random))
      const distinct = [...new Set(keys)]
      const numbers = keys.map((key) =>
        loaded.numberOf(latin1ToBytes(`<${key}>`), 1, key.length + 1),
      )
      t.equal(numbers.map((number) => distinct[number]).join(), keys.join())
      const sorted: string[] = []
      for (const part of new KeySorter(loaded).steps()) if (part) sorted.push(...loaded.pack(part))
      t.ok(sorted.join() === distinct.toSorted().join(), `${count} keys of seed ${seed}`)
    }
  }
  t.end()
})
