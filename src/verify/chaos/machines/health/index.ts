// `keelson chaos --health`: `status` must name each fault, all views must agree on it, and all must
// be clean after the repair.
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { assert } from '../../../../base/index.ts'
import type { ApiServerConnectionConfig } from '../../../../kube/client/access.ts'
import { realClock } from '../../../../os/index.ts'
import type { ChaosHost } from '../chaos-host.ts'
import { patiently } from '../patiently.ts'
import type { MachineFault } from '../schedule.ts'
import type { ChaosMachineCluster } from '../chaos-machine-cluster.ts'
import { disagreements, namingOf, remains, textOf, type FaultDetectionResult } from './judge.ts'
import { findingsOf, readViews } from './views.ts'

export type { FaultDetectionResult }

const NAMED_MS = 60_000
/** The effects of a fault appear one by one, and the views are not asked in the same instant. */
const AGREED_MS = 60_000
/** Allows for the longest back-off of a container, which is five minutes. */
const CLEAN_MS = 420_000
const ADVICE_MS = 120_000

interface HealthJudgeProgress {
  readonly tell: (progress: string) => void
}

/** The judge of one run. */
export class HealthFindingsJudge {
  readonly rounds: FaultDetectionResult[] = []
  readonly #site: ChaosMachineCluster
  readonly #servers: readonly ApiServerConnectionConfig[]
  readonly #tell: HealthJudgeProgress['tell']
  /** Of the present fault. */
  #named: FaultDetectionResult['named']
  /** The machine that was hit last. It is asked after the repair, as it may know of more. */
  #victim: ChaosHost

  private constructor(
    site: ChaosMachineCluster,
    servers: readonly ApiServerConnectionConfig[],
    { tell }: HealthJudgeProgress,
  ) {
    const [first] = site.hosts
    assert(first !== undefined, 'a site has a machine')
    this.#site = site
    this.#servers = servers
    this.#tell = tell
    this.#victim = first
  }

  static async open(
    site: ChaosMachineCluster,
    progress: HealthJudgeProgress,
  ): Promise<HealthFindingsJudge> {
    return new HealthFindingsJudge(site, await site.apiServers(), progress)
  }

  /** Runs the commands that `status` advises on a new cluster. Resolves with what stays. */
  async followAdvice(): Promise<readonly string[]> {
    const host = this.#victim
    const place = join(this.#site.sharedDir, 'backups')
    const password = join(this.#site.sharedDir, 'password')
    await writeFile(password, 'only for this run\n', { mode: 0o600 })
    const done = new Set<string>()
    const left = await patiently(ADVICE_MS, async () => {
      const warnings = (await findingsOf(host, 'status')).filter(({ level }) => level !== 'ok')
      for (const { remedy = '' } of warnings) {
        const words = /^run keelson ([^,;]+)$/.exec(remedy)?.[1]?.split(' ')
        if (words === undefined || done.has(remedy)) continue
        this.#tell(`following the advice to ${remedy}`)
        await host.keelson(
          words.map((word) => word.replace('PLACE', place).replace('FILE', password)),
        )
        done.add(remedy)
      }
      return warnings.map(textOf)
    })
    return left.map((text) => `health: the advice of status does not clear ${text}`)
  }

  /** Asks the last machine while a fault holds the first. Resolves with the violations. */
  async observe(kind: MachineFault, hosts: readonly ChaosHost[]): Promise<readonly string[]> {
    const [victim] = hosts
    const witness = hosts.at(-1)
    assert(victim !== undefined && witness !== undefined, 'a fault has machines')
    this.#victim = victim
    const names = hosts.map(({ name }) => name)
    const beganMs = realClock.now()
    const unnamed = await patiently(NAMED_MS, async () => {
      const status = await findingsOf(witness, 'status')
      const code = namingOf(kind, names, status)?.code
      const afterMs = Math.round(realClock.now() - beganMs)
      if (code !== undefined && afterMs <= NAMED_MS) this.#named = { code, afterMs }
      const found = status.filter(({ level }) => level !== 'ok').map(textOf)
      return this.#named ? [] : [`status did not name it in a minute; it has ${found.join(', ')}`]
    })
    const differences = await patiently(AGREED_MS, async () => {
      const views = await readViews(witness, this.#servers)
      const isForgotten = this.#named && namingOf(kind, names, views.status) === undefined
      return isForgotten ? ['status no longer names it'] : disagreements(views)
    })
    const problems = [...unnamed, ...differences].map(
      (text) => `health: during ${kind} of ${victim.name}, ${text}`,
    )
    for (const problem of problems) this.#tell(problem)
    return problems
  }

  /** Rejects unless all views become clean, since the next fault could not be judged then. */
  async expectClean(kind: MachineFault | undefined): Promise<void> {
    const beganMs = realClock.now()
    const left = await patiently(CLEAN_MS, async () => {
      // One command costs a cluster that recovers much less than all of them.
      const status = await findingsOf(this.#victim, 'status')
      const ofStatus = remains({ status, why: [], console: [], doctor: [], metrics: [] })
      return ofStatus.length > 0 ? ofStatus : remains(await readViews(this.#victim, this.#servers))
    })
    const when = kind === undefined ? 'before any fault' : `after the repair of ${kind}`
    if (left.length > 0) throw new Error(`health: ${when}, ${left.join('; ')}`)
    if (kind === undefined) return
    const named = this.#named
    this.#named = undefined
    const cleanAfterMs = Math.round(realClock.now() - beganMs)
    this.rounds.push({ kind, named, cleanAfterMs })
    const naming = named ? `named as ${named.code} after ${seconds(named.afterMs)}, ` : ''
    this.#tell(`${kind}: ${naming}all views clean ${seconds(cleanAfterMs)} after the repair`)
  }
}

function seconds(ms: number): string {
  return `${Math.ceil(ms / 1000)} s`
}
