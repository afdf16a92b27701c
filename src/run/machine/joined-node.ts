// The child process of a machine that runs its node, renews its certificates and follows its
// cluster.
import { X509Certificate } from 'node:crypto'
import { join } from 'node:path'
import {
  BACKDATE_MS,
  NODE_USER_PREFIX,
  NODES_GROUP,
} from '../../kube/api/objects/signing-requests.ts'
import type { KeyPair } from '../../kube/pki/authority.ts'
import type { ClientDeps } from '../../kube/client/deps.ts'
import { serveParent, tellParent } from '../../os/index.ts'
import { failoverDeps } from '../agent/api-servers.ts'
import type { NodeSetup } from '../agent/real-node.ts'
import { runNode } from '../agent/run-agent.ts'
import { awaitContainerd } from '../containerd/own-containerd.ts'
import { RotationFollower } from './certificates/follower.ts'
import type { Machine } from './machine.ts'
import { FILES, readCa, readPair, writePair } from './machine-dir.ts'
import { expiryOf, keepCertificate, type Renewable } from './renewal.ts'
import { followSettings } from './settings/follower.ts'

/** What a machine asks of its agent. The agent's notices are the cluster's new settings. */
export interface AgentCalls {
  /** `url` is the API server that the node asks first. Resolves after SIGINT or SIGTERM. */
  run(order: { readonly machine: Machine; readonly url: string }): Promise<void>
}

/** The main function of the child process. It ends with the machine, and the pods keep running. */
export function runNodeChild(): Promise<never> {
  const exit = (): never => process.exit()
  const calls: AgentCalls = { run: ({ machine, url }) => runJoinedNode(machine, url) }
  return serveParent(calls, { onStop: exit, onOrphaned: exit })
}

async function runJoinedNode(machine: Machine, url: string): Promise<void> {
  const { dir, name, ip, flags } = machine
  const ca = await readCa(dir)
  const file = join(dir, FILES.client)
  const stored = await readPair(file)
  if (ca === undefined || stored === undefined) throw new Error(`${dir} has no certificates`)
  let client = stored
  const rotation = new RotationFollower(machine, ca)
  const credentials = { get: async () => ({ ...client, ca: rotation.ca }) }
  const deps = failoverDeps({ url, ca, credentials }, flags.rootDir)
  const serving = await servingCertificate(deps, machine, rotation)
  const run = async (): Promise<void> => {
    const hasOwnRuntime = machine.containerdDir !== undefined
    if (hasOwnRuntime) await awaitContainerd(deps.signal)
    const { podTokens } = rotation
    const { onCertificate } = serving
    await runNode(deps, { flags, name, ip, hasOwnRuntime, podTokens, tls: { ca }, onCertificate })
  }
  await Promise.all([
    keepCertificate(deps, {
      file,
      current: client,
      obtain: () => obtain(deps, machine, []),
      use: (pair) => (client = pair),
      rotation,
    }),
    keepCertificate(deps, serving),
    rotation.run(deps),
    followSettings(deps, machine, rotation, tellParent),
    run(),
  ])
}

/** Issues the client certificate of a member's node, unless it has a valid one. */
export async function ensureOwnCertificate(machine: Machine): Promise<void> {
  const file = join(machine.dir, FILES.client)
  const stored = await readPair(file)
  if (stored !== undefined && expiryOf(stored) > Date.now()) return
  await writePair(file, await issue(machine, []))
}

/** The node runs without a serving certificate while that waits for approval, as a kubelet does. */
async function servingCertificate(
  deps: ClientDeps,
  machine: Machine,
  rotation: RotationFollower,
): Promise<Renewable & Required<Pick<NodeSetup, 'onCertificate'>>> {
  const file = join(machine.dir, FILES.serving)
  const stored = await readPair(file)
  let current = stored && new X509Certificate(stored.cert).checkIP(machine.ip) ? stored : undefined
  let listener: ((tls: NodeSetup['tls']) => void) | undefined
  const announce = (): void => {
    listener?.({ ...(current && rotation.withBridge(current)), ca: rotation.ca })
  }
  rotation.onChange(announce)
  return {
    file,
    current,
    obtain: () => obtain(deps, machine, [machine.name, machine.ip]),
    use: (pair) => {
      current = pair
      announce()
    },
    rotation,
    onCertificate: (given) => {
      listener = given
      announce()
    },
  }
}

/** A member signs for itself: it has the CA, and its address would never be approved. */
async function obtain(
  deps: ClientDeps,
  machine: Machine,
  hosts: readonly string[],
): Promise<KeyPair> {
  if (machine.member !== undefined) return issue(machine, hosts)
  const { requestCertificate } = await import('./signing-request.ts')
  return requestCertificate(deps, machine.name, hosts)
}

async function issue({ dir, name }: Machine, hosts: readonly string[]): Promise<KeyPair> {
  const { ApiAuthority } = await import('../../kube/pki/authority.ts')
  const authority = await ApiAuthority.open(join(dir, FILES.keys))
  const subject = { name: NODE_USER_PREFIX + name, groups: [NODES_GROUP], hosts }
  // An older API server tells by the start of a certificate whether it is older than a removal.
  return authority.issue({ ...subject, earlierMs: BACKDATE_MS })
}
