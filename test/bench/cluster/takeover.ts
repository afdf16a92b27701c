import { setTimeout as wait } from 'node:timers/promises'
import { Deployment } from '../../../src/kube/api/generated/apps.ts'
import { Lease } from '../../../src/kube/api/generated/coordination.ts'
import { Pod } from '../../../src/kube/api/generated/core.ts'
import type { KubeComponentDeps } from '../../../src/kube/client/cache/informers.ts'
import { MANAGER_LEASE } from '../../../src/kube/controllers/manager.ts'
import { textOrEmpty } from '../../../src/os/index.ts'
import { CONTROL_PLANE_COMMAND } from '../../../src/kube/control-plane/process/messages.ts'
import type { LanMachine } from '../../../src/local/up/lan/lan-machine.ts'
import type { Progress } from '../compare.ts'
import { median, type Figures } from '../figures.ts'
import { KEYS } from '../load/loads.ts'
import { atMost } from '../marks.ts'
import type { ClusterBench } from './compare.ts'
import { SERVICE, startMembers, untilServing } from './member-machines.ts'
import { watchUntil } from '../../harness/control-plane/watch-until.ts'

/** A control plane that has just started is no standby yet: it still loads its caches. */
const SETTLE_MS = 5000
const WEB = { namespace: 'default', name: 'web' }

/** Each `strike` resolves when the holder is gone. */
const FAULTS = [
  { name: 'kill -9 of the control plane', seconds: 2, strike: killControlPlane },
  { name: 'kill -9 of the member', seconds: 2, strike: (one: LanMachine) => one.kill(SERVICE) },
  // Killed processes would close their connections, so the cable goes first.
  { name: 'power cut', seconds: 5, strike: (one: LanMachine) => one.isolate() },
] as const

/** `npm run bench -- --takeover`. */
export const TAKEOVER: ClusterBench = {
  method:
    "Three machines of init and join. From the death of the holder of the controllers' Lease " +
    'until the new pod of a Deployment, scaled right afterwards, is bound to a node.',
  cases: FAULTS.map(({ name, seconds }) => {
    return { name, members: 3, keys: KEYS, marks: { available: atMost(seconds) } }
  }),
  measure: (_, rounds, progress) => measure(rounds, progress),
}

async function measure(rounds: number, progress: Progress): Promise<readonly Figures[]> {
  progress('starting three machines')
  const { machines, worldAt, stop } = await startMembers(3)
  try {
    const labels = { app: WEB.name }
    const template = {
      metadata: { labels },
      spec: { containers: [{ name: 'main', image: 'web' }], terminationGracePeriodSeconds: 0 },
    }
    const spec = { replicas: 0, selector: { matchLabels: labels }, template }
    const { client } = worldAt(machines[0] as LanMachine)
    await client.create(Deployment, { metadata: WEB, spec })
    const figures: Figures[] = []
    for (const { name, strike } of FAULTS) {
      const times: number[] = []
      for (let round = 1; round <= rounds; round++) {
        await wait(SETTLE_MS)
        const lease = await client.get(Lease, { namespace: 'kube-system', name: MANAGER_LEASE })
        const holder = machines.find((one) => lease?.spec.holderIdentity?.startsWith(one.name))
        const other = machines.find((one) => one !== holder)
        if (holder === undefined || other === undefined) throw new Error('the Lease has no holder')
        await worldAt(other).informers.of(Pod).synced
        await strike(holder)
        const seconds = await timeScaling(worldAt(other))
        times.push(seconds)
        progress(`${name}, round ${round} of ${rounds}: ${seconds.toFixed(2)} s`)
        if (holder.state === 'isolated') await holder.restart()
        await untilServing(worldAt(holder), holder)
      }
      figures.push({ available: median(times) })
    }
    return figures
  } finally {
    await stop()
  }
}

async function timeScaling(world: KubeComponentDeps): Promise<number> {
  const begin = performance.now()
  await world.client.patch(Deployment, WEB, { spec: { replicas: 1 } })
  await watchUntil(world, Pod, (pod) => pod?.spec.nodeName !== undefined)
  const seconds = (performance.now() - begin) / 1000
  const { cache } = world.informers.of(Pod)
  const gone = watchUntil(world, Pod, () => cache.list().length === 0)
  await Promise.all([gone, world.client.patch(Deployment, WEB, { spec: { replicas: 0 } })])
  return seconds
}

async function killControlPlane(machine: LanMachine): Promise<void> {
  const pid = (await machine.pids()).find((one) =>
    textOrEmpty(`/proc/${one}/cmdline`).split('\0').includes(CONTROL_PLANE_COMMAND),
  )
  if (pid === undefined) throw new Error(`${machine.name} runs no control plane`)
  process.kill(pid, 'SIGKILL')
}
