import { spawnSync } from 'node:child_process'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'tap'
import { seededRandom } from '../../../../src/base/index.ts'
import { BoltError, BoltReader, PAGE_BYTES } from '../../../../src/store/snapshot/bolt/index.ts'
import { seedsOf } from '../../../harness/seeds.ts'
import { contentOf, fileOf, hashOf, randomDatabase, sourceOf } from './random-database.ts'

const read = (file: Uint8Array): string => hashOf(contentOf(new BoltReader(sourceOf(file))))

test('the bolt reader reads back any buckets that the bolt writer wrote', (t) => {
  for (const seed of seedsOf(t, 25)) {
    const database = randomDatabase(seededRandom(seed))
    const file = fileOf(database)
    t.equal(read(file), hashOf(database), `seed ${seed}`)
    t.equal(new BoltReader(sourceOf(file)).bytes, file.length)
  }
  t.end()
})

test("bbolt reads the bolt writer's files, and the bolt reader reads bbolt's changes", (t) => {
  const folder = mkdtempSync(join(tmpdir(), 'keelson-bolt-'))
  t.teardown(() => rmSync(folder, { recursive: true, force: true }))
  const program = join(folder, 'judge')
  const env = { ...process.env, GOTOOLCHAIN: 'local', GOFLAGS: '-mod=readonly' }
  const options = {
    cwd: 'test/store/snapshot/bolt/go-judge',
    env,
    encoding: 'utf8',
  } as const
  const built = spawnSync('go', ['build', '-o', program, '.'], { ...options, timeout: 120_000 })
  if (built.status !== 0) {
    const why = built.error?.message ?? built.stderr.slice(-500)
    t.pass('judged', { skip: `NOT JUDGED BY BBOLT: ${why}` })
    t.end()
    return
  }
  for (const seed of seedsOf(t, 12)) {
    const database = randomDatabase(seededRandom(seed))
    const file = join(folder, 'file')
    const changed = join(folder, 'changed')
    writeFileSync(file, fileOf(database))
    const { status, stderr, stdout } = spawnSync(program, [file, changed, `${seed}`], {
      encoding: 'utf8',
    })
    const [before, after] = stdout.split('\n')
    t.equal(status, 0, `seed ${seed}: ${stderr}`)
    t.equal(before, hashOf(database), `seed ${seed}: bbolt reads what was written`)
    t.equal(read(readFileSync(changed)), after, `seed ${seed}: what bbolt has changed is read`)
  }
  t.end()
})

test('the bolt reader either reads a damaged file or throws a BoltError', (t) => {
  for (const seed of seedsOf(t, 5)) {
    const random = seededRandom(seed)
    const file = fileOf(randomDatabase(random))
    let refused = 0
    for (let round = 0; round < 100; round++) {
      const damaged = file.slice(0, random.below(10) === 0 ? random.below(file.length) : undefined)
      for (let flips = random.below(4); flips >= 0; flips--) {
        // Most of them where pages begin: there lie the numbers that lead astray.
        const page = random.below(file.length / PAGE_BYTES) * PAGE_BYTES
        damaged[page + random.below(random.below(3) === 0 ? PAGE_BYTES : 64)] = random.below(256)
      }
      try {
        read(damaged)
      } catch (error) {
        if (!(error instanceof BoltError)) throw error
        refused += 1
      }
    }
    t.ok(refused > 0, `seed ${seed}: ${refused} of 100 refused`)
  }
  t.end()
})

test('the bolt reader rejects cyclic and out-of-range page references', (t) => {
  const items = new Map(
    Array.from({ length: 900 }, (_, at) => [`key ${1000 + at}`, new Uint8Array(90)]),
  )
  const file = fileOf(new Map([['key', items]]))
  const view = new DataView(file.buffer)
  const pages = file.length / PAGE_BYTES
  const branch = pages - 2
  t.equal(view.getUint16(branch * PAGE_BYTES + 8, true), 1, 'the page before the last is a branch')
  const children = view.getUint16(branch * PAGE_BYTES + 10, true)
  for (const target of [branch, 3, 0, 2, pages, 2 ** 40]) {
    const circular = file.slice()
    for (let child = 0; child < children; child++) {
      const at = branch * PAGE_BYTES + 16 + child * 16 + 8
      new DataView(circular.buffer).setBigUint64(at, BigInt(target), true)
    }
    t.throws(() => read(circular), BoltError, `every child is page ${target}`)
  }
  t.end()
})

test('the bolt reader rejects overlapping items and repeatedly referenced pages', (t) => {
  const few = Array.from({ length: 900 }, (_, at): [string, Uint8Array] => {
    return [`key ${1000 + at}`, new Uint8Array(90)]
  })
  const large = new Map([['a', new Uint8Array(300 * PAGE_BYTES)]])
  const file = fileOf(new Map([...Object.entries({ key: new Map(few), large })]))
  const view = new DataView(file.buffer)
  const countAt = (page: number): number => page * PAGE_BYTES + 10
  const isBranch = (page: number): boolean => view.getUint16(countAt(page) - 2, true) === 1
  const branch = Array.from({ length: 100 }, (_, page) => page).findIndex(isBranch)

  const first = 3 * PAGE_BYTES + 16
  const overlapping = file.slice()
  new DataView(overlapping.buffer).setUint32(first + 12, 91, true)
  t.throws(() => read(overlapping), BoltError, 'a value that reaches into the next item')

  // The large value's leaf comes behind the branch; without items it is in nobody's order.
  view.setUint16(countAt(branch + 1), 0, true)
  for (let child = 0; child < view.getUint16(countAt(branch), true); child++) {
    view.setBigUint64(branch * PAGE_BYTES + 16 + child * 16 + 8, BigInt(branch + 1), true)
  }
  t.throws(() => read(file), BoltError, 'many pages that are read again and again')
  t.end()
})

test('the bolt reader distinguishes a non-bolt file from a truncated one', (t) => {
  const file = fileOf(new Map([['key', new Map([['a', new Uint8Array(20_000)]])]]))
  t.throws(() => read(new Uint8Array(20_000)), { code: 'notBolt' })
  t.throws(() => read(new Uint8Array(0)), { code: 'notBolt' })
  t.throws(() => read(file.slice(0, file.length - 1)), { code: 'cutShort' })
  const secondAlone = file.slice().fill(0, 0, PAGE_BYTES)
  t.equal(read(secondAlone), read(file), 'the second page will do')
  t.end()
})
