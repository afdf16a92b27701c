import { setTimeout as wait } from 'node:timers/promises'
import { textOrEmpty } from '../../../src/os/index.ts'
import { method } from '../../../src/proto/index.ts'
import type { EtcdMoveStatus } from '../../../src/store/move/protocol.ts'
import { until } from '../../harness/until.ts'
import type { Program } from '../../harness/program.ts'
import { Stack } from '../../harness/control-plane/stack.ts'
import { withFlags, type Contender } from '../../harness/store/contender.ts'
import { RunningCluster } from '../../harness/store/running-cluster.ts'
import { startGoClients, startJudgedClients, startRollouts } from './clients.ts'
import { ended, TestMove } from './test-move.ts'

const HASH = method('etcdserverpb.Maintenance', 'HashKV')
/** A lease of 5 s that the move has harmed is gone by then. */
const LINGER_MS = 8000
/** By then gRPC would try an address that refuses it less often than a lease lasts. */
const BACKOFF_MS = 45_000
const LONG = { timeoutMs: 120_000 }

export type Victim = 'the command' | "etcd's leader" | "Keelson's leader"
export type Step = 'copying' | 'following' | 'comparing' | 'fencing' | 'proven' | 'stopped'

/** Moves that together kill each victim at each step at which it exists. */
export const KILLS: readonly Pick<MovePlan, 'victim' | 'steps'>[] = [
  { victim: 'the command', steps: ['comparing', 'fencing'] },
  { victim: 'the command', steps: ['proven', 'stopped'] },
  { victim: "etcd's leader", steps: ['copying', 'following', 'comparing'] },
  { victim: "etcd's leader", steps: ['fencing'] },
  { victim: "etcd's leader", steps: ['proven'] },
  { victim: "Keelson's leader", steps: ['copying', 'following', 'comparing'] },
  { victim: "Keelson's leader", steps: ['fencing', 'proven', 'stopped'] },
]

export interface MovePlan {
  readonly etcd: Contender
  readonly megabytes: number
  readonly seed: number
  /** `secure` is mutual TLS with logins. */
  readonly setting?: 'kubernetes' | 'secure' | 'new addresses' | undefined
  readonly victim?: Victim
  readonly steps?: readonly Step[]
  readonly tell: (text: string) => void
}

export interface MoveResult {
  /** What clients noticed beyond a pause. */
  readonly faults: readonly string[]
  /**
   * The longest time between two acknowledged writes of the Go client, from the command's start.
   */
  readonly pauseMs: number
  readonly copySeconds: number
  /** The command's peak memory. */
  readonly commandMb: number
}

/**
 * Moves three members of etcd to Keelson, at the same addresses, under clients that keep running.
 */
export async function moveUnderLoad(plan: MovePlan): Promise<MoveResult> {
  const { setting, tell } = plan
  const parts = { upstreamApiOn: plan.etcd, members: 3, controllers: 'upstream' } as const
  const stack = setting === 'kubernetes' ? await Stack.start(parts) : undefined
  // Dozens of logins at the default cost would take both cores of a small machine for seconds.
  const cheapLogins = withFlags(plan.etcd, ['--bcrypt-cost=6'])
  const rig = await TestMove.beside(
    stack?.store ?? (await RunningCluster.start(cheapLogins, 3, { hasTls: setting === 'secure' })),
  )
  const ending = new AbortController()
  try {
    if (setting === 'new addresses')
      rig.urls = rig.endpoints.map((url) => url.replace('.0.1:', '.0.2:'))
    if (setting === 'secure') await rig.enableAuth()
    tell(`filling etcd ${plan.etcd.version} with ${plan.megabytes} MB; seed ${plan.seed}`)
    await rig.fill(plan.megabytes)
    const client = rig.client()
    const hashNow = async () => {
      const { revision } = await client.range('-')
      return { revision, hash: (await client.call(HASH, { revision }, LONG)).hash }
    }
    const filled = await hashNow()
    const rollouts = stack && (await startRollouts(stack, ending.signal))
    const judged = startJudgedClients(rig, plan.etcd.version, plan.seed, ending.signal)
    const go = await startGoClients(rig, ending.signal)

    const move = new DisturbedMove(rig, plan)
    const copyBegan = Date.now()
    await move.copy()
    const copySeconds = (Date.now() - copyBegan) / 1000
    // A hash blocks etcd's writes while it runs, so only a small store gets one under the clients.
    const { revision, hash } = plan.megabytes < 100 ? await hashNow() : filled
    await wait(setting === 'new addresses' ? BACKOFF_MS : 1000)
    const cutOverBegan = Date.now()
    const commandMb = await move.cutOver()
    await wait(LINGER_MS)

    const endedAt = Date.now()
    const { faults, writes } = await go.end()
    const [copy, cutOver] = [copyBegan, cutOverBegan].map((time) => new Date(time).toISOString())
    const copyGap = longestGap(writes, copyBegan, cutOverBegan)
    tell(`the copy began at ${copy}, and held writes for ${copyGap} ms; the cut-over at ${cutOver}`)
    faults.push(...((await rollouts?.end()) ?? []))
    faults.push(...(await judged.end((await rig.status())?.record?.proof?.revision ?? NaN)))
    for (const endpoint of rig.urls) {
      await until('the member serves', () => client.status(endpoint).then(Boolean, () => false))
      const moved = await client.call(HASH, { revision }, { ...LONG, endpoint })
      if (moved.hash !== hash) faults.push(`the history at ${endpoint} is not etcd's`)
    }
    const pauseMs = longestGap(writes, cutOverBegan, endedAt)
    return { faults, pauseMs, commandMb, copySeconds }
  } catch (error) {
    for (const at of rig.members.keys()) tell(rig.log(at).slice(-3000))
    throw error
  } finally {
    ending.abort()
    await stack?.stop()
    await rig.stop()
  }
}

/** The longest part of a period without one of the sorted `times`. */
function longestGap(times: readonly number[], from: number, to: number): number {
  const marks = [from, ...times.filter((time) => time > from && time < to), to]
  return marks.reduce((most, time, at) => Math.max(most, time - (marks[at - 1] ?? time)), 0)
}

/** Runs the steps of a move, and kills the plan's victim at those that it names. */
class DisturbedMove {
  readonly #rig: TestMove
  readonly #plan: MovePlan
  #command: Program | undefined

  constructor(rig: TestMove, plan: MovePlan) {
    this.#rig = rig
    this.#plan = plan
  }

  async copy(): Promise<void> {
    const rig = this.#rig
    await rig.start()
    // etcd takes part in the download, and Keelson's leader leaves more behind in the import.
    const isEtcd = this.#plan.victim === "etcd's leader"
    await this.#at('copying', ({ progress, revision }) => revision > 1 || (isEtcd && !!progress))
    await rig.untilFollowing()
    await this.#at('following', () => true)
    await rig.untilFollowing()
  }

  /** Returns the command's peak memory in megabytes. */
  async cutOver(): Promise<number> {
    const rig = this.#rig
    const isByHand = this.#plan.victim !== undefined
    const start = () =>
      rig.move('cut-over', '--now', isByHand ? '--by-hand' : `--stop-etcd=${rig.killCommand}`)
    const at = async (
      step: Step,
      isThere: (status: EtcdMoveStatus) => boolean,
      first?: () => Promise<void>,
    ) => {
      while ((await this.#at(step, isThere, first)) === 'missed') {
        await ended(rig.move('abort'))
        await this.#command?.exited
        this.#command = start()
      }
      if (this.#command?.ending?.signal) this.#command = start()
    }
    this.#command = start()
    if (isByHand) {
      await at('comparing', ({ progress, record }) => !!progress || !!record?.members)
      await at('fencing', ({ record }) => !!record?.members)
      await at('proven', ({ record }) => !!record?.proof)
      await this.#command.says('Stop etcd now', 300_000)
      await at(
        'stopped',
        () => true,
        () => rig.killEtcd(),
      )
      await rig.killEtcd()
    }
    let peakKb = 0
    for (; this.#command.ending === undefined; await wait(50)) {
      peakKb = Number(
        /VmHWM:\s+(\d+)/.exec(textOrEmpty(`/proc/${this.#command.pid}/status`))?.[1] ?? peakKb,
      )
    }
    const { code, said } = await ended(this.#command)
    if (code !== 0) throw new Error(`the cut-over failed: ${said}`)
    this.#plan.tell(said)
    return peakKb / 1024
  }

  /** If the plan has this step: waits for it, runs `first`, and kills. A member starts again. */
  async #at(step: Step, isThere: (status: EtcdMoveStatus) => boolean, first?: () => Promise<void>) {
    const { victim, steps = [], tell } = this.#plan
    const rig = this.#rig
    if (!steps.includes(step)) return 'done'
    // The member that was killed before is back, so that this kill leaves a quorum.
    for (const at of rig.members.keys()) {
      await until('Keelson is whole', async () => (await rig.status(at))?.isFromLeader === true)
    }
    const member = await (victim === "etcd's leader" ? rig.etcd.leader() : rig.keelsonLeader())
    const reached = async () => {
      const now = await rig.status()
      if (now !== undefined && isThere(now)) return now
      if (this.#command?.ending?.code) throw new Error((await ended(this.#command)).said)
      return undefined
    }
    const status = await until(`the move is at the step ${step}`, reached, Infinity, 2)
    const { members, proof } = status.record ?? {}
    if ((step === 'comparing' && members) || (step === 'fencing' && proof)) return 'missed'
    await Promise.all([
      first?.(),
      (victim === 'the command' ? this.#command : member)?.end('SIGKILL'),
    ])
    tell(
      `killed ${victim} at ${step}: phase ${status.record?.phase}, ${status.progress?.what ?? 'no long work'}`,
    )
    if (victim === "Keelson's leader") member.launch()
    else if (step === 'copying' || step === 'following') {
      // etcd binds its peer port before it loads its data. Followers that still take it for their
      // leader then send it renewals, which hang. That loses leases of 5 s without any move.
      await rig.etcd.leader()
      member.launch()
    }
    return 'done'
  }
}
