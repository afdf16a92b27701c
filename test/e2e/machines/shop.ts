// Three members of `init` and `join` with default times, and clients of a workload on them.
import { readFileSync } from 'node:fs'
import { basename, join } from 'node:path'
import { Namespace, Node } from '../../../src/kube/api/generated/core.ts'
import type { KubeClient } from '../../../src/kube/client/kube-client.ts'
import { drain } from '../../../src/machines/removal/drain.ts'
import type { AvailabilityProbe } from '../../../src/verify/chaos/machines/budgets.ts'
import { AvailabilityProbers } from '../../../src/verify/chaos/machines/availability-probers.ts'
import type { ChaosHost } from '../../../src/verify/chaos/machines/chaos-host.ts'
import { patiently } from '../../../src/verify/chaos/machines/patiently.ts'
import { SERVICE_LOG } from '../../../src/verify/chaos/machines/service-manager.ts'
import type { ChaosMachineCluster } from '../../../src/verify/chaos/machines/chaos-machine-cluster.ts'
import { NAMESPACE, shop } from '../../../src/verify/chaos/machines/workloads.ts'

const PATIENCE_MS = 180_000

export class Shop {
  readonly site: ChaosMachineCluster
  readonly client: KubeClient
  readonly callers: AvailabilityProbers

  private constructor(site: ChaosMachineCluster, client: KubeClient, limitMs?: number) {
    this.site = site
    this.client = client
    this.callers = new AvailabilityProbers(site, () => performance.now(), limitMs)
  }

  /** A call fails after `limitMs`. */
  static async start(
    site: ChaosMachineCluster,
    tell: (text: string) => void,
    limitMs?: number,
  ): Promise<Shop> {
    await site.install({ machines: 3, preloads: [], hasBudgets: true, tell })
    const client = await site.api()
    await client.create(Namespace, { metadata: { name: NAMESPACE } })
    for (const [resource, object] of shop(3, site.sharedDir)) await client.create(resource, object)
    const started = new Shop(site, client, limitMs)
    await started.callers.open(client)
    await started.steady()
    return started
  }

  /** Resolves when all pods are there, and all addresses answer. */
  async steady(): Promise<void> {
    const wrong = await patiently(PATIENCE_MS, () => this.callers.problems(this.client), 3)
    if (wrong.length > 0) throw new Error(wrong.join('; '))
  }

  /** The calls of the workload during an action. Their times count from its start. */
  async during(action: () => Promise<unknown>): Promise<readonly AvailabilityProbe[]> {
    const ending = new AbortController()
    const began = performance.now()
    const calling = this.callers.run(ending.signal)
    await action().finally(() => ending.abort())
    await calling
    return this.callers.calls
      .splice(0)
      .filter(({ entrance }) => entrance !== 'api')
      .map((call) => ({ ...call, atMs: call.atMs - began }))
  }

  async holderOf(address: string): Promise<ChaosHost> {
    let all: readonly ChaosHost[] = []
    const [wrong] = await patiently(PATIENCE_MS, async () => {
      all = await this.site.holdersOf(address)
      return all.length === 1 ? [] : [`${all.length} machines hold ${address}`]
    })
    if (wrong !== undefined) throw new Error(wrong)
    return all[0] as ChaosHost
  }

  /** Drains a machine, and takes it back. */
  async drain({ name }: ChaosHost): Promise<void> {
    await drain(this.client, name, PATIENCE_MS, () => undefined)
    await this.client.patch(Node, { name }, { spec: { unschedulable: false } })
  }

  /** The lines of all machines' logs that match. */
  logged(pattern: RegExp): readonly string[] {
    return loggedAt(this.site, pattern)
  }
}

/** The calls that failed, except those that were sent to a machine without power. */
export function failures(
  calls: readonly AvailabilityProbe[],
  dead?: ChaosHost,
): readonly AvailabilityProbe[] {
  return calls.filter(({ failure, via = '' }) => failure !== undefined && via !== dead?.name)
}

/** The lines of a site's logs that match. */
export function loggedAt(site: ChaosMachineCluster, pattern: RegExp): readonly string[] {
  return site.hosts.flatMap(({ name, machine }) =>
    readFileSync(join(machine.dir, 'log', basename(SERVICE_LOG)), 'utf8')
      .split('\n')
      .flatMap((line) => (pattern.test(line) ? `${name} ${line}` : [])),
  )
}
