// What the agent needs from its machine, and what it reports about it.
import { existsSync, lstatSync } from 'node:fs'
import { mkdir, readdir, readFile, symlink, writeFile } from 'node:fs/promises'
import { hostname, release } from 'node:os'
import { basename, join } from 'node:path'
import { createSecureContext } from 'node:tls'
import { errorText, sleep, UsageError } from '../../base/index.ts'
import { addAmounts, amountsOf } from '../../kube/api/objects/requests.ts'
import type { ApiServerConnectionConfig } from '../../kube/client/access.ts'
import type { KubeClientDeps } from '../../kube/client/deps.ts'
import { ifExists } from '../../os/index.ts'
import { CNI_CONFIG_FILE } from '../../kube/network/pod-network/pod-network.ts'
import type { NodeAgentOptions } from '../../kube/node/agent.ts'
import type { CriRuntimeOptions } from '../../kube/node/cri/parts.ts'
import { cpuCapacity, diskLevels, memoryLevel, textOf } from '../../kube/node/upkeep/machine.ts'
import { leastOf } from '../../kube/node/upkeep/thresholds.ts'
import { KUBELET_DIR } from '../../kube/node/volumes/paths.ts'
import { hardThresholdsOf } from '../../kube/control-plane/like-k3s/index.ts'
import { ROOT_DIR, type AgentSettings, type NodeSettings } from '../../kube/settings/node.ts'
import { onlyAddress, routedAddress } from './addresses.ts'

/** containerd may be starting together with the agent. */
const SOCKET_WAIT_MS = 10_000
const SOCKET_POLL_MS = 20
/** Pods cannot request what hard eviction keeps free. */
const EVICTED_FOR = [
  ['memory', 'memory.available'],
  ['ephemeral-storage', 'nodefs.available'],
] as const

/** Throws if containerd's socket does not appear soon. */
export async function awaitSocket(
  { clock, signal }: Pick<KubeClientDeps, 'clock' | 'signal'>,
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
  // Only a new node gets the link: the drivers of an older one may be set up for `dir` itself.
  const isTaken = lstatSync(KUBELET_DIR, { throwIfNoEntry: false }) !== undefined
  if (dir === ROOT_DIR && !isTaken) await symlink(basename(dir), KUBELET_DIR)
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

/** The address on the default route, IPv4 first, or else the only one. Throws if there is none. */
export function defaultAddress(): string {
  const found = routedAddress('IPv4') ?? routedAddress('IPv6') ?? onlyAddress()
  if (found !== undefined) return found
  throw new Error('the machine has no default route; pass --node-ip')
}

/** The certificate of the agent's API, its key, and the CA of its clients, as PEM. */
type AgentServingCredentials = Readonly<Record<'cert' | 'key' | 'ca', string>>

/** The serving keys whose files the flags name. */
export async function givenKeys(flags: AgentSettings): Promise<Partial<AgentServingCredentials>> {
  const { tlsCertFile, tlsPrivateKeyFile, clientCaFile } = flags
  return {
    ...(tlsCertFile !== undefined && { cert: await readFile(tlsCertFile, 'utf8') }),
    ...(tlsPrivateKeyFile !== undefined && { key: await readFile(tlsPrivateKeyFile, 'utf8') }),
    ...(clientCaFile !== undefined && { ca: await readFile(clientCaFile, 'utf8') }),
  }
}

/** The serving keys of the flags, or else those of the kubeconfig. */
export async function servingKeys(
  flags: AgentSettings,
  access: ApiServerConnectionConfig,
): Promise<AgentServingCredentials> {
  const own = await access.credentials?.get()
  const given = await givenKeys(flags)
  const lacks = (flag: string): never => {
    throw new Error(
      `pass ${flag}: the agent needs it, ` +
        'and the kubeconfig has no certificate or key to use instead',
    )
  }
  const keys = {
    cert: given.cert ?? own?.cert ?? lacks('--tls-cert-file'),
    key: given.key ?? own?.key ?? lacks('--tls-private-key-file'),
    ca: given.ca ?? access.ca ?? lacks('--client-ca-file'),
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
  const capacity = capacityOf(flags)
  const amounts = amountsOf(capacity)
  const reserved = reservedBy(flags)
  for (const [resource, signal] of EVICTED_FOR) {
    const least = leastOf(hardThresholdsOf(flags).get(signal), amounts.get(resource) ?? 0)
    reserved.set(resource, (reserved.get(resource) ?? 0) + least)
  }
  const nodeInfo = {
    machineID: textOf('/etc/machine-id'),
    systemUUID: textOf('/sys/class/dmi/id/product_uuid'),
    bootID: textOf('/proc/sys/kernel/random/boot_id'),
    kernelVersion: release(),
  }
  const hasProvider = flags.cloudProvider === 'external'
  return {
    capacity,
    machine: {
      ips,
      port,
      reserved: Object.fromEntries(reserved),
      nodeInfo,
      hasProvider,
      taints: flags.taint,
    },
  }
}

/** What all pods together get. Their memory has a limit only if some is reserved. */
export function podsShare(flags: NodeSettings): NonNullable<CriRuntimeOptions['share']> {
  const capacity = amountsOf(capacityOf(flags))
  const reserved = reservedBy(flags)
  for (const [resource, amount] of reserved) {
    if (amount < (capacity.get(resource) ?? 0)) continue
    throw new UsageError(`--system-reserved and --kube-reserved leave no ${resource} for pods`)
  }
  const left = (name: string): number => (capacity.get(name) ?? 0) - (reserved.get(name) ?? 0)
  return { cpus: left('cpu') / 1000, memory: reserved.get('memory') ? left('memory') : undefined }
}

function capacityOf(flags: NodeSettings): Readonly<Record<string, string>> {
  return {
    cpu: `${cpuCapacity()}m`,
    memory: `${Math.floor(memoryLevel().capacity / 1024)}Ki`,
    'ephemeral-storage': `${Math.floor(diskLevels(flags.rootDir).bytes.capacity / 1024)}Ki`,
    ...flags.capacity,
  }
}

function reservedBy({ systemReserved, kubeReserved }: NodeSettings): Map<string, number> {
  const sum = new Map(amountsOf(systemReserved))
  addAmounts(sum, amountsOf(kubeReserved))
  return sum
}
