import { readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'tap'
import {
  bytesToLatin1,
  crc32c,
  seededRandom,
  type MemberDataDisk,
  type DiskWrite,
  type Random,
} from '../../../../src/base/index.ts'
import { freshSeed } from '../../../harness/seeds.ts'
import { LevelFactory } from './disk-kinds.ts'

const seed = freshSeed()
const LIFE_KEY = new TextEncoder().encode('life')

/** A disk's answer to who wants to see all records while a store opens, and what LevelDB has. */
async function bothWays(
  disk: MemberDataDisk,
): Promise<readonly [shown: string[], found: string[]]> {
  const text = (key: Uint8Array, value: Uint8Array): string =>
    `${bytesToLatin1(key)} ${value.length} ${crc32c(value)}`
  const [shown, found]: [string[], string[]] = [[], []]
  const store = await disk.open('state', (key, value) => shown.push(text(key, value)))
  for await (const slice of store.scan({})) {
    for (const [key, value] of slice) found.push(text(key, value))
  }
  await store.close()
  return [shown, found]
}

/** Some writes of keys that begin alike, most of them to keys that were written before. */
function randomBatch(random: Random): DiskWrite[] {
  return Array.from({ length: 1 + random.below(8) }, () => {
    const key = new TextEncoder().encode(`key/${random.below(400).toString(7)}`)
    if (random.below(3) === 0) return { type: 'del', key }
    const value = new Uint8Array(random.below(random.below(3) === 0 ? 60_000 : 200))
    return { type: 'put', key, value: value.fill(random.below(256)) }
  })
}

test("the records read from LevelDB's files during open match a later LevelDB scan", async (t) => {
  t.comment(`seed ${seed}`)
  const random = seededRandom(seed)
  const factory = new LevelFactory()
  let disk = await factory.make()
  t.strictSame(await bothWays(disk), [[], []])
  for (let life = 0; life < 12; life++) {
    const store = await disk.open('state')
    // A life may draw no batch at all, and two empty lists would agree whatever the reader does.
    await store.batch([{ type: 'put', key: LIFE_KEY, value: Uint8Array.of(life) }], { sync: true })
    const batches = random.below(300)
    for (let at = 0; at < batches; at++) {
      await store.batch(randomBatch(random), { sync: random.below(20) === 0 })
    }
    // So that there are tables on several levels, with deletes above what they delete.
    const middle = new TextEncoder().encode('key/3')
    if (random.below(3) === 0) await store.compact(random.below(2) === 0 ? {} : { lt: middle })
    if (random.below(2) === 0) {
      disk = await factory.crash(disk)
      await store.close()
    } else {
      await store.close()
      disk = await factory.restart(disk)
    }
    const [shown, found] = await bothWays(disk)
    t.ok(found.length > 0)
    t.strictSame(shown, found, `seed ${seed}, life ${life}`)
  }
})

test('a LevelDB store with a corrupt table fails to open, also with a record visitor', async (t) => {
  const factory = new LevelFactory()
  const disk = await factory.make()
  const store = await disk.open('state')
  for (let at = 0; at < 40; at++) {
    const value = new Uint8Array(1000).fill(at)
    await store.batch([{ type: 'put', key: Uint8Array.of(at), value }], { sync: true })
  }
  await store.compact()
  await store.close()
  const folder = join(factory.folderOf(disk), 'state')
  const name = readdirSync(folder).find((each) => each.endsWith('.ldb')) ?? ''
  const whole = readFileSync(join(folder, name))
  for (let at = 100; at < whole.length - 48; at += 3000) {
    const harmed = new Uint8Array(whole)
    harmed[at] = (harmed[at] ?? 0) ^ 1
    writeFileSync(join(folder, name), harmed)
    await t.rejects(
      disk.open('state', () => {}),
      { code: 'damaged' },
    )
  }
  writeFileSync(join(folder, name), whole)
  const refusal = new Error('not this one')
  const refuse = (): never => {
    throw refusal
  }
  await t.rejects(disk.open('state', refuse), /not this one/)
  t.strictSame((await bothWays(disk))[0].length, 40, 'it is left closed')
})
