// `npm run bench -- --large`: the paths that move a whole store, and so set an outage's length.
import { join } from 'node:path'
import { setTimeout as wait } from 'node:timers/promises'
import { method } from '../../src/proto/index.ts'
import { QUIET_CLIENT, startLoad } from '../e2e/twin/load.ts'
import { connectTo, startMembers } from '../e2e/twin/members.ts'
import { withRun, type Run } from '../e2e/twin/scenario.ts'
import { freeAddresses } from '../harness/store/address.ts'
import type { Contender } from '../harness/store/contender.ts'
import { Member } from '../harness/store/member.ts'
import { asked, untilServes, type RunningCluster } from '../harness/store/running-cluster.ts'
import { becomesTrue } from '../harness/until.ts'
import { ownMb, untilQuiet } from '../harness/usage.ts'
import { present } from '../harness/values.ts'
import { title, type Titled } from './case.ts'
import { compareInTurn } from './cluster/compare.ts'
import type { BenchResult, Progress } from './compare.ts'
import type { Figures } from './figures.ts'
import { runTool } from './go/tool.ts'
import { atMost, ratio } from './marks.ts'
import { timed } from './timing.ts'

export const LARGE_METHOD =
  "etcd's benchmark tool fills one member with keys of 40 B that are not in order, and reads them."

const QUOTA = `--quota-backend-bytes=${32 * 2 ** 30}`
const KEY_BYTES = 40
const FILL_CLIENTS = 200
/** The memory is measured this long after a start. */
const SETTLE_MS = 2000
const POLL_MS = 20
/** A new member of etcd sometimes never serves. Such a try is repeated, and does not count. */
const JOIN_TRIES = 3
const JOIN_MS_PER_GB = 60_000

const RANGE = method('etcdserverpb.KV', 'Range')
const MEMBER_ADD = method('etcdserverpb.Cluster', 'MemberAdd')
const MEMBER_REMOVE = method('etcdserverpb.Cluster', 'MemberRemove')

/** A store of one size. */
export interface LargeCase extends Titled {
  readonly valueBytes: number
}

const MARKS: Titled['marks'] = {
  filling: ratio(1, 0.25),
  serving: ratio(0.5, 0.1),
  ownMemory: ratio(1, 0.25),
  streaming: ratio(0.9, 0.5),
  paging: ratio(0.9, 0.5),
  catchingUp: ratio(0.9, 0.5),
  quietP99: atMost(100),
}

function largeCase(name: string, keys: number, valueBytes: number): LargeCase {
  return { name, members: 1, keys, valueBytes, marks: MARKS }
}

/** The sizes that run unless `--only` chooses. */
export const USUAL_LARGE_CASES: readonly LargeCase[] = [
  largeCase('values of 256 B', 500_000, 256),
  largeCase('values of 256 B', 2_000_000, 256),
  largeCase('values of 8 KB', 400_000, 8192),
]

/** Shows whether the benchmark works. */
export const QUICK_LARGE_CASE: LargeCase = largeCase('values of 256 B', 20_000, 256)

export const LARGE_CASES: readonly LargeCase[] = [
  ...USUAL_LARGE_CASES,
  largeCase('growth', 1_000_000, 256),
  largeCase('growth', 10_000_000, 256),
]

/** Measures the sides in turn, each on a new store. */
export function compareLarge(
  sides: readonly Contender[],
  cases: readonly LargeCase[],
  rounds: number,
  progress: Progress,
): Promise<BenchResult> {
  return compareInTurn(sides, cases, rounds, progress, async (side, tell) => {
    const found = new Map<LargeCase, Figures>()
    for (const on of cases) {
      const tellOfCase: Progress = (text) => tell(`${title(on)}: ${text}`)
      found.set(on, await withRun(side, true, (run) => measure(run, on, tellOfCase)))
    }
    return found
  })
}

async function measure(run: Run, on: LargeCase, tell: Progress): Promise<Figures> {
  const cluster = await startMembers(run, { size: 1, flags: [QUOTA] })
  const member = present(cluster.members[0])
  const step = async (name: string, work: () => Promise<unknown>): Promise<number> => {
    await untilQuiet([member.pid])
    tell(name)
    return timed(work)
  }
  const fillMs = await step('filling', () => fill(cluster, on))
  await untilQuiet([member.pid])
  await member.end('SIGKILL')
  tell('starting')
  member.launch()
  const serving = await timed(() => untilServes(member))
  await wait(SETTLE_MS)
  const ownMemory = ownMb([member.pid])
  if (!(await hasAll(member, on))) throw new Error('keys are missing after the start')
  const streamMs = await step('streaming', () => readAll(cluster, '--stream'))
  const pageMs = await step('reading pages', () => readAll(cluster, '--paginate'))
  await untilQuiet([member.pid])
  tell('adding a member')
  const times = { filling: fillMs / 1000, streaming: streamMs / 1000, paging: pageMs / 1000 }
  return { ...times, serving, ownMemory, ...(await catchUp(run, cluster, on)) }
}

/** The tool writes a key's number with its lowest bits first, so neighbours lie far apart. */
function fill(cluster: RunningCluster, { keys, valueBytes }: LargeCase): Promise<Figures> {
  const sizes = [`--key-size=${KEY_BYTES}`, `--key-space-size=${keys}`, `--val-size=${valueBytes}`]
  const args = ['put', '--sequential-keys', ...sizes]
  return runTool(cluster, { args, clients: FILL_CLIENTS }, keys)
}

function readAll(cluster: RunningCluster, how: string): Promise<Figures> {
  return runTool(cluster, { args: ['range', '', '--prefix', how], clients: 1 }, 1)
}

/** Looks at the revision, because a count of the keys would take etcd a scan of its index. */
async function hasAll(member: Member, { keys }: LargeCase): Promise<boolean> {
  const request = { key: Buffer.from('none'), serializable: true }
  const reply = await asked(member, (to) => to.unary(RANGE, request, { deadlineMs: 5000 }))
  return (reply?.header?.revision ?? 0) > keys
}

/** Times an empty learner until it serves all revisions, beside a quiet client of the leader. */
async function catchUp(run: Run, cluster: RunningCluster, on: LargeCase): Promise<Figures> {
  const leader = present(cluster.members[0])
  const channel = connectTo(run, leader)
  const patienceMs = JOIN_MS_PER_GB * Math.ceil((on.keys * on.valueBytes) / 1e9)
  for (let attempt = 1; attempt <= JOIN_TRIES; attempt++) {
    const address = present((await freeAddresses([`new${attempt}`]))[0])
    const added = await channel.unary(MEMBER_ADD, { peerURLs: [address.peer], isLearner: true })
    const learner = new Member({
      ...address,
      cluster: `${leader.cluster},${address.cluster}`,
      command: run.contender.command,
      dataDir: join(cluster.dir, address.name),
      flags: ['--initial-cluster-state=existing', QUOTA],
    })
    run.defer(() => learner.end('SIGKILL'))
    const quiet = await startLoad(run, {
      ...QUIET_CLIENT,
      endpoints: [leader.url],
      isOptimized: true,
    })
    const began = performance.now()
    learner.launch()
    const serves = await becomesTrue(() => hasAll(learner, on), patienceMs, POLL_MS)
    const catchingUp = (performance.now() - began) / 1000
    const { p99Ms: quietP99 = NaN, refused: failed } = await quiet.finish()
    if (serves) return { catchingUp, quietP99, failed }
    if (run.contender.name !== 'etcd') break
    await learner.end('SIGKILL')
    await channel.unary(MEMBER_REMOVE, { ID: present(added.member).ID })
  }
  throw new Error(`the new member did not serve within ${patienceMs / 1000} s`)
}
