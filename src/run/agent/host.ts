// What the agent needs from its machine, and what it reports about it.
import { existsSync } from 'node:fs'
import { mkdir, readdir, readFile, writeFile } from 'node:fs/promises'
import { hostname, release } from 'node:os'
import { join } from 'node:path'
import { createSecureContext } from 'node:tls'
import { errorText, sleep } from '../../base/index.ts'
import { amountsOf } from '../../kube/api/objects/requests.ts'
import type { ApiAccess } from '../../kube/client/access.ts'
import type { ClientWorld } from '../../kube/client/world.ts'
import { ifExists } from '../../os/index.ts'
import { CNI_CONFIG_FILE } from '../../kube/network/pod-network/pod-network.ts'
import type { NodeAgentOptions } from '../../kube/node/agent.ts'
import { cpuCapacity, diskLevels, memoryLevel, textOf } from '../../kube/node/upkeep/machine.ts'
import { leastOf } from '../../kube/node/upkeep/thresholds.ts'
import type { AgentSettings, NodeSettings } from '../settings/node.ts'
import { routedAddress } from './addresses.ts'

/** containerd may be starting together with the agent. */
const SOCKET_WAIT_MS = 10_000
const SOCKET_POLL_MS = 20

/** Throws if containerd's socket does not appear soon. */
export async function awaitSocket(
  { clock, signal }: Pick<ClientWorld, 'clock' | 'signal'>,
  path: string,
): Promise<void> {
  for (const deadline = clock.now() + SOCKET_WAIT_MS; !existsSync(path);) {
    if (clock.now() > deadline) {
      throw new Error(`there is no socket ${path}; start containerd, or pass --runtime-endpoint`)
    }
    await sleep(clock, SOCKET_POLL_MS, signal)
  }
}

/** Throws unless this process may run a node. */
export function assertRoot(): void {
  if (process.platform === 'linux' && process.getuid?.() === 0) return
  throw new Error('the agent must run as root on Linux; keelson up runs nodes without root')
}

/** Claims the agent's directory. Throws if that or the pod network belongs to another program. */
export async function prepareMachine(flags: NodeSettings): Promise<void> {
  await claimRootDir(flags.rootDir)
  if (flags.podNetwork !== 'none') await assertNoOtherNetwork(flags.cniConfDir)
}

/** Marks the directory as an agent's. Throws if it has a kubelet's pods, which would be deleted. */
export async function claimRootDir(dir: string): Promise<void> {
  const mark = join(dir, 'keelson-agent')
  if (existsSync(mark)) return
  if ((await ifExists(readdir(join(dir, 'pods'))))?.length) {
    throw new Error(`${dir} holds the pods of another program; pass another --root-dir`)
  }
  await mkdir(dir, { recursive: true, mode: 0o750 })
  await writeFile(mark, '')
}

/** containerd uses the first CNI configuration by name. Throws if that would not be the agent's. */
export async function assertNoOtherNetwork(dir: string): Promise<void> {
  const names = (await ifExists(readdir(dir))) ?? []
  const first = names.find((name) => /\.(conf|conflist|json)$/.test(name) && name < CNI_CONFIG_FILE)
  if (first === undefined) return
  const advice = 'remove it, or pass --pod-network none to use it'
  throw new Error(`containerd would give pods the network of ${join(dir, first)}; ${advice}`)
}

/** The name of a node that is given none. */
export function defaultName(): string {
  return hostname().toLowerCase()
}

/** The address of the interface that has the default route, IPv4 first. Throws if there is none. */
export function defaultAddress(): string {
  const found = routedAddress('IPv4') ?? routedAddress('IPv6')
  if (found !== undefined) return found
  throw new Error('the machine has no default route; pass --node-ip')
}

/** The certificate of the agent's API, and the CA of its clients, as PEM. */
export async function servingKeys(
  flags: AgentSettings,
  access: ApiAccess,
): Promise<{ readonly ca: string; readonly cert: string; readonly key: string }> {
  const own = await access.credentials?.get()
  const read = async (
    flag: string,
    file: string | undefined,
    usual: string | undefined,
  ): Promise<string> => {
    const text = file === undefined ? usual : await readFile(file, 'utf8')
    if (text === undefined) throw new Error(`pass ${flag}: the kubeconfig has nothing in its place`)
    return text
  }
  const keys = {
    cert: await read('--tls-cert-file', flags.tlsCertFile, own?.cert),
    key: await read('--tls-private-key-file', flags.tlsPrivateKeyFile, own?.key),
    ca: await read('--client-ca-file', flags.clientCaFile, access.ca),
  }
  try {
    createSecureContext(keys)
  } catch (error) {
    throw new Error(`cannot use the serving certificate: ${errorText(error)}`, { cause: error })
  }
  return keys
}

/** The node's capacity and the facts of its status. */
export function describeMachine(
  flags: NodeSettings,
  ips: readonly string[],
  port: number,
): Pick<NodeAgentOptions, 'capacity' | 'machine'> {
  const capacity = {
    cpu: `${cpuCapacity()}m`,
    memory: `${Math.floor(memoryLevel().capacity / 1024)}Ki`,
    'ephemeral-storage': `${Math.floor(diskLevels(flags.rootDir).bytes.capacity / 1024)}Ki`,
    ...flags.capacity,
  }
  const amounts = amountsOf(capacity)
  const { evictionHard: hard } = flags
  const reserved = {
    memory: leastOf(hard.get('memory.available'), amounts.get('memory') ?? 0),
    'ephemeral-storage': leastOf(
      hard.get('nodefs.available'),
      amounts.get('ephemeral-storage') ?? 0,
    ),
  }
  const nodeInfo = {
    machineID: textOf('/etc/machine-id'),
    systemUUID: textOf('/sys/class/dmi/id/product_uuid'),
    bootID: textOf('/proc/sys/kernel/random/boot_id'),
    kernelVersion: release(),
  }
  const hasProvider = flags.cloudProvider === 'external'
  return { capacity, machine: { ips, port, reserved, nodeInfo, hasProvider } }
}
