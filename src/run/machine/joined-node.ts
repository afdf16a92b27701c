import { X509Certificate } from 'node:crypto'
import { once } from 'node:events'
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { errorText } from '../../base/index.ts'
import {
  BACKDATE_MS,
  NODE_USER_PREFIX,
  NODES_GROUP,
} from '../../kube/api/objects/signing-requests.ts'
import type { KeyPair } from '../../kube/pki/authority.ts'
import type { ClientWorld } from '../../kube/client/world.ts'
import { failoverWorld } from '../agent/api-servers.ts'
import type { NodeSetup } from '../agent/real-node.ts'
import { runNode } from '../agent/run-agent.ts'
import { startContainerd } from '../containerd/own-containerd.ts'
import { RotationFollower } from './certificates/follower.ts'
import type { Machine } from './machine.ts'
import { FILES, readCa, readMemberRecord, readPair, writePair } from './machine-dir.ts'
import { expiryOf, keepCertificate } from './renewal.ts'

/** What a member sends to the process of its node. */
export interface NodeOrder {
  readonly machine: Machine
  readonly url: string
}

/** Runs the node of a machine that has joined, and renews its certificates. */
export async function runJoinedNode({ machine, url }: NodeOrder): Promise<void> {
  const { dir, name, ip, flags } = machine
  const ca = await readCa(dir)
  const file = join(dir, FILES.client)
  const stored = await readPair(file)
  if (ca === undefined || stored === undefined) throw new Error(`${dir} has no certificates`)
  let client = stored
  const rotation = new RotationFollower(machine, await readMemberRecord(dir), ca)
  const credentials = { get: async () => ({ ...client, ca: rotation.ca }) }
  const world = failoverWorld({ url, ca, credentials }, flags.rootDir)
  void keepCertificate(world, {
    file,
    current: client,
    obtain: () => obtain(world, machine, []),
    use: (pair) => (client = pair),
    rotation,
  })
  const serving = await keepServing(world, machine, rotation)
  void rotation.run(world)
  if (machine.containerdDir !== undefined) {
    await startContainerd(machine.containerdDir, flags, world).catch((error: unknown) => {
      if (!world.signal.aborted) throw error
    })
  }
  const hasOwnRuntime = machine.containerdDir !== undefined
  const { podTokens } = rotation
  await runNode(world, { flags, name, ip, hasOwnRuntime, podTokens, tls: { ca }, ...serving })
}

/** Issues the client certificate of a member's node, unless it has a valid one. */
export async function ensureOwnCertificate(machine: Machine): Promise<void> {
  const file = join(machine.dir, FILES.client)
  const stored = await readPair(file)
  if (stored !== undefined && expiryOf(stored) > Date.now()) return
  await writePair(file, await issue(machine, []))
}

/** The child process of a member that runs its node. It ends with the member. */
export async function runNodeChild(): Promise<number> {
  if (process.send === undefined) {
    console.error('keelson: only keelson init and keelson join start this command')
    return 2
  }
  process.once('disconnect', () => process.exit())
  const ordered = once(process, 'message')
  // A message that arrives before there is a listener would be lost.
  process.send('ready', undefined, undefined, (error) => error && process.exit(1))
  const [order] = (await ordered) as [NodeOrder]
  await runJoinedNode(order).catch((error: unknown) => {
    console.error(`keelson: ${errorText(error)}`)
    process.exit(1)
  })
  return 0
}

/** The node runs without a serving certificate while that waits for approval, as a kubelet does. */
async function keepServing(
  world: ClientWorld,
  machine: Machine,
  rotation: RotationFollower,
): Promise<Pick<NodeSetup, 'onCertificate'>> {
  const file = join(machine.dir, FILES.serving)
  const stored = await readPair(file)
  let current = stored && new X509Certificate(stored.cert).checkIP(machine.ip) ? stored : undefined
  let listener: ((tls: NodeSetup['tls']) => void) | undefined
  const announce = (): void => {
    listener?.({ ...(current && rotation.withBridge(current)), ca: rotation.ca })
  }
  rotation.onChange(announce)
  void keepCertificate(world, {
    file,
    current,
    obtain: () => obtain(world, machine, [machine.name, machine.ip]),
    use: (pair) => {
      current = pair
      announce()
    },
    rotation,
  })
  return {
    onCertificate: (given) => {
      listener = given
      announce()
    },
  }
}

/** A member signs for itself: it has the CA, and its address would never be approved. */
async function obtain(
  world: ClientWorld,
  machine: Machine,
  hosts: readonly string[],
): Promise<KeyPair> {
  if (existsSync(join(machine.dir, FILES.member))) return issue(machine, hosts)
  const { requestCertificate } = await import('./signing-request.ts')
  return requestCertificate(world, machine.name, hosts)
}

async function issue({ dir, name }: Machine, hosts: readonly string[]): Promise<KeyPair> {
  const { ApiAuthority } = await import('../../kube/pki/authority.ts')
  const authority = await ApiAuthority.open(join(dir, FILES.keys))
  const subject = { name: NODE_USER_PREFIX + name, groups: [NODES_GROUP], hosts }
  // An older API server tells by the start of a certificate whether it is older than a removal.
  return authority.issue({ ...subject, earlierMs: BACKDATE_MS })
}
