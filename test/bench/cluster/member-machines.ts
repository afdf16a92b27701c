import { once } from 'node:events'
import { mkdtempSync } from 'node:fs'
import { createServer, type AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Node } from '../../../src/kube/api/generated/core.ts'
import { isReady } from '../../../src/kube/api/objects/pods.ts'
import type { KubeComponentDeps } from '../../../src/kube/client/cache/informers.ts'
import { textOrEmpty } from '../../../src/os/index.ts'
import { SERVER_ENV } from '../../../src/os/program/program-path.ts'
import { CNI_CONF_DIR, CONTAINERD_SOCKET } from '../../../src/local/up/lan/containerd-config.ts'
import { NamespaceLan } from '../../../src/local/up/lan/namespace-lan.ts'
import { removeLanDir } from '../../../src/local/up/lan/leftovers.ts'
import type { LanMachine } from '../../../src/local/up/lan/lan-machine.ts'
import { splice } from '../../../src/local/up/lan/relay.ts'
import { findObstacle } from '../../../src/local/up/lan/requirements.ts'
import { commandOf, keelson, type Contender } from '../../harness/store/contender.ts'
import { connectTo } from '../../harness/control-plane/connection.ts'
import { until } from '../../harness/until.ts'

/** The service of a machine that runs `keelson init` or `join`. */
export const SERVICE = 'keelson'
const API_PORT = 6443
const READY_MS = 180_000
const POLL_MS = 250
/** What a node needs on a shared host with a full disk. */
const FLAGS = [
  `--runtime-endpoint=${CONTAINERD_SOCKET}`,
  `--cni-conf-dir=${CNI_CONF_DIR}`,
  '--eviction-hard=memory.available<10Mi',
  '--image-gc-high-threshold=100',
  '--no-cgroups',
]

/** A temporary cluster of machines in namespaces, each a member and a node. It has no way out. */
export interface MemberMachines {
  readonly machines: readonly LanMachine[]
  /** An administrator's client of the API server on one machine. */
  readonly worldAt: (machine: LanMachine) => KubeComponentDeps
  readonly stop: () => Promise<void>
}

/** Resolves when all members vote and their nodes are ready. */
export async function startMembers(
  count: number,
  env: NodeJS.ProcessEnv = {},
  own: Contender = keelson(),
): Promise<MemberMachines> {
  const obstacle = await findObstacle()
  if (obstacle !== undefined) throw new Error(obstacle)
  const dir = mkdtempSync(join(tmpdir(), 'keelson-members-'))
  const lan = await NamespaceLan.start({ dir, isOffline: true })
  const ending = new AbortController()
  const worlds = new Map<LanMachine, KubeComponentDeps>()
  const stop = async (): Promise<void> => {
    ending.abort()
    await lan.stop()
    await removeLanDir(dir)
  }
  const variables = Object.entries({ ...SERVER_ENV, ...env }).map((pair) => pair.join('='))
  try {
    let line = ['init']
    for (let index = 1; index <= count; index++) {
      const services = { [SERVICE]: ['env', ...variables, ...commandOf(own, ...line, ...FLAGS)] }
      const machine = await lan.addMachine({ name: `machine-${index}`, index, services })
      const awaited = index === 1 ? 'objects are ready' : 'the member votes from now on'
      await untilTrue(machine, async () => logOf(machine).includes(awaited))
      const world = await connectAt(lan, machine, ending.signal)
      worlds.set(machine, world)
      await untilServing(world, machine)
      if (index > 1) continue
      const printed = await machine.run(commandOf(own, 'token', 'create', '--control-plane'))
      line = printed.trim().split(' ').slice(1)
    }
    return { machines: lan.machines, worldAt: (one) => worlds.get(one) as KubeComponentDeps, stop }
  } catch (error) {
    await stop()
    throw error
  }
}

/** Resolves when the API server of a machine shows its own node as ready. */
export function untilServing({ client }: KubeComponentDeps, machine: LanMachine): Promise<void> {
  return untilTrue(machine, async () => {
    const node = await client.get(Node, { name: machine.name })
    return node !== undefined && isReady(node)
  })
}

async function untilTrue(machine: LanMachine, check: () => Promise<boolean>): Promise<void> {
  const what = () => `${machine.name} is ready: ${logOf(machine).trim().split('\n').at(-1)}`
  await until(what, () => check().catch(() => false), READY_MS, POLL_MS)
}

function logOf({ dir }: LanMachine): string {
  return textOrEmpty(join(dir, `${SERVICE}.log`))
}

async function connectAt(
  lan: NamespaceLan,
  machine: LanMachine,
  signal: AbortSignal,
): Promise<KubeComponentDeps> {
  const relay = createServer((near) => {
    near.on('error', () => {})
    lan.connect(machine.ip, API_PORT).then(
      (far) => splice(near, far),
      () => near.destroy(),
    )
  })
  await once(relay.listen({ port: 0, host: '127.0.0.1', signal }), 'listening')
  const url = `https://127.0.0.1:${(relay.address() as AddressInfo).port}`
  const kubeconfig = join(machine.dir, 'lib/keelson/machine/admin.kubeconfig')
  return (await connectTo(kubeconfig, 'takeover', signal, url)).world
}
