import { once } from 'node:events'
import { Worker } from 'node:worker_threads'
import { test } from 'tap'
import {
  aroundStore,
  type MemberDataDisk,
  type OrderedKeyValueDb,
} from '../../../src/base/index.ts'
import { drawMemberRun } from '../../../src/verify/sim/members/profile.ts'
import { runMemberSeed, type MemberSimRunOptions } from '../../../src/verify/sim/members/run.ts'
import { runMemberSeeds } from '../../../src/verify/sim/members/runs.ts'
import type { SimSeedReport } from '../../../src/verify/sim/index.ts'
import type { Minute } from './minute.ts'

// Whole members, clients and watches on the simulated world, judged by the judges of chaos runs.

const QUIET: MemberSimRunOptions = {
  lifeMs: 60_000,
  load: { clients: 3, thinkMs: 1_000, workloads: [], compactEveryMs: 0, replaceEveryMs: 0 },
  faults: { kinds: [], everyMs: Infinity, lastsMs: 0 },
}

const STORMY: MemberSimRunOptions = {
  lifeMs: 30_000,
  load: { clients: 3, thinkMs: 100, workloads: [], compactEveryMs: 0, replaceEveryMs: 2_000 },
  faults: { kinds: ['crash', 'crashAll', 'pause', 'isolate'], everyMs: 2_500, lastsMs: 4_000 },
  // Small, so that members that were away need a snapshot.
  snapshotCount: 100,
  snapshotCatchupEntries: 20,
}

test('a simulated minute of three members and clients replays byte for byte', async (t) => {
  const worker = new Worker(new URL('./minute.ts', import.meta.url), { execArgv: [] })
  const [minutes] = (await once(worker, 'message')) as [readonly Minute[]]
  for (const { tookMs } of minutes) t.comment(`a virtual minute took ${Math.round(tookMs)} ms`)
  const [first, second] = minutes
  t.strictSame(first?.violations, [])
  t.ok((first?.records ?? 0) > 200, 'the clients did something')
  t.ok((first?.trace.length ?? 0) > 1_000, 'the trace has every frame')
  t.equal(first?.trace.join('\n'), second?.trace.join('\n'), 'byte for byte')
})

test('different seeds give different member simulation traces', async (t) => {
  const short = { ...QUIET, lifeMs: 5_000 }
  const one = await runMemberSeed(1, short)
  const other = await runMemberSeed(2, short)
  t.not(one.trace.join('\n'), other.trace.join('\n'))
})

test('member simulations with random faults pass, and replay with the same digest', async (t) => {
  const from = Number(process.env['SEED'] ?? 1)
  const count = Number(process.env['SEEDS'] ?? 10)
  const digests = new Map<number, string>()
  const summary = await runMemberSeeds(from, count, 2, ({ digest, problem, seed }) => {
    t.equal(problem, undefined, `seed ${seed}: keelson sim --seed ${seed}`)
    digests.set(seed, digest)
  })
  t.comment(`${summary.operations} operations`, Object.fromEntries(summary.faults))
  await runMemberSeeds(from, Math.min(count, 2), 2, ({ digest, seed }) => {
    t.equal(digest, digests.get(seed), `seed ${seed} repeats itself, byte for byte`)
  })
})

test('a member simulation starts even if its first two elections are split', async (t) => {
  const seed = 910_002_259
  const { violations } = await runMemberSeed(seed, { ...drawMemberRun(seed), lifeMs: 2_000 })
  t.strictSame(violations, [])
})

test('member simulation seeds that once found a bug now pass', async (t) => {
  // A read that met damage; a watch that was to begin with a write that never came.
  for (const seed of [73_500_031, 73_500_076]) {
    // As they were drawn then.
    const { faults, load, ...drawn } = drawMemberRun(seed)
    const workloads = load.workloads.filter(
      (kind) => !['objects', 'deadlines', 'neighbours'].includes(kind),
    )
    const kinds = faults.kinds.filter((kind) => kind !== 'firewall')
    const options = { ...drawn, load: { ...load, workloads }, faults: { ...faults, kinds } }
    const report = ({ problem }: SimSeedReport) => t.equal(problem, undefined, `seed ${seed}`)
    await runMemberSeeds(seed, 1, 1, report, options)
  }
})

test('a member simulation passes while members are continually replaced', async (t) => {
  const from = Number(process.env['SEED'] ?? 1)
  const options: MemberSimRunOptions = {
    ...STORMY,
    load: { ...STORMY.load, workloads: ['turnover'] },
    faults: { ...STORMY.faults, everyMs: 5_000 },
    settings: { strictReconfigCheck: false },
  }
  let replaced = 0
  for (let seed = from; seed < from + 2; seed++) {
    const result = await runMemberSeed(seed, options)
    t.strictSame(result.violations, [], `seed ${seed} (SEED=${seed} repeats it)`)
    replaced += result.replaced
  }
  t.ok(replaced > 0, `${replaced} were`)
})

test('the member simulation detects a disk that acknowledges unsynced writes', async (t) => {
  let found = 0
  for (let seed = 1; seed <= 10 && found === 0; seed++) {
    try {
      const result = await runMemberSeed(seed, { ...STORMY, throughDisk: lying })
      found += result.violations.length
    } catch {
      // A member that refuses to start with a log that lost what it promised is a find as well.
      found += 1
    }
  }
  t.ok(found > 0, 'within ten seeds')
})

/** Says that writes are synced when they are not. */
function lying(disk: MemberDataDisk): MemberDataDisk {
  return {
    open: async (path) => lyingStore(await disk.open(path)),
    exists: (path) => disk.exists(path),
    list: (path) => disk.list(path),
    remove: (path) => disk.remove(path),
    readFile: (path) => disk.readFile(path),
    writeFile: (path, bytes) => disk.writeFile(path, bytes),
    freeBytes: () => disk.freeBytes(),
  }
}

function lyingStore(store: OrderedKeyValueDb): OrderedKeyValueDb {
  return aroundStore(store, { batch: (writes) => store.batch(writes, { sync: false }) })
}
