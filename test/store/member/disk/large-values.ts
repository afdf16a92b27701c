import { compareBytes, equalBytes, seededRandom } from '../../../../src/base/index.ts'
import type {
  MemberDataDisk,
  DiskWrite,
  OrderedKeyValueDb,
  Random,
} from '../../../../src/base/index.ts'
import { bytes, collect, must, mustEqual, noise, text, type Pairs } from './fixture.ts'

const KEYS = 24
const SIZES = [0, 20, 300, 3_000, 70_000]
const SOURCE = noise(100_000, 1)

type Model = Map<string, Uint8Array>

/**
 * Writes values of all sizes, and compares gets, scans and an older snapshot with a map. Batches
 * are synced, so a crash must lose none.
 */
export async function largeValuesFollowModel(
  first: MemberDataDisk,
  path: string,
  crash: (disk: MemberDataDisk) => Promise<MemberDataDisk>,
): Promise<void> {
  const random = seededRandom(5)
  const model: Model = new Map()
  let disk = first
  for (let life = 0; life < 4; life++) {
    const visited: (readonly [Uint8Array, Uint8Array])[] = []
    const store = await disk.open(path, (key, value) => visited.push([key.slice(), value.slice()]))
    mustEqual(visited, pairsOf(model), 'an open visits all that was synced')
    const write = async (batches: number): Promise<void> => {
      for (let at = 0; at < batches; at++) await store.batch(draw(random, model), { sync: true })
    }
    await write(10)
    const pinned = store.snapshot()
    const before = new Map(model)
    await Promise.all([write(20), store.compact()])
    await store.compact()
    mustEqual(await collect(pinned.scan({})), pairsOf(before), 'a snapshot keeps its values')
    await pinned.close()
    await write(3)
    await mustMatch(store, model)
    disk = await crash(disk)
  }
}

/** A random batch, which is also applied to `model`. */
function draw(random: Random, model: Model): readonly DiskWrite[] {
  return Array.from({ length: 1 + random.below(4) }, (): DiskWrite => {
    const name = nameOf(random.below(KEYS))
    const size = SIZES[random.below(SIZES.length + 1)]
    if (size === undefined) {
      model.delete(name)
      return { type: 'del', key: bytes(name) }
    }
    const value = SOURCE.subarray(random.below(SOURCE.length - size)).subarray(0, size)
    model.set(name, value)
    if (random.below(2) === 0) return { type: 'put', key: bytes(name), value }
    return { type: 'put', key: bytes(name), value: value.subarray(0, -4), trailer: value.slice(-4) }
  })
}

async function mustMatch(reads: OrderedKeyValueDb, model: Model): Promise<void> {
  for (let at = 0; at < KEYS; at++) {
    const found = reads.get(bytes(nameOf(at)))
    const value = model.get(nameOf(at))
    must(found && value ? equalBytes(found, value) : found === value, `${nameOf(at)} reads back`)
  }
  const all = pairsOf(model)
  mustEqual(await collect(reads.scan({})), all, 'a scan gives all values')
  const below = all.filter(([key]) => (text(key) ?? '') < nameOf(15))
  const range = { lt: bytes(nameOf(15)), reverse: true, limit: 7 }
  mustEqual(await collect(reads.scan(range)), below.toReversed().slice(0, 7), 'a range is kept')
}

function pairsOf(model: Model): Pairs {
  const pairs = [...model].map(([name, value]) => [bytes(name), value] as const)
  return pairs.toSorted(([a], [b]) => compareBytes(a, b))
}

function nameOf(at: number): string {
  return `key${String(at).padStart(2, '0')}`
}
