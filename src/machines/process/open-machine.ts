// What `init` and `join` make of their flags and of the data directory, before they change it.
import { X509Certificate } from 'node:crypto'
import { existsSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { sleep, UsageError } from '../../base/index.ts'
import { familyOf } from '../../base/net/addresses.ts'
import { NODE_USER_PREFIX } from '../../kube/api/objects/credentials/signing-requests.ts'
import { hostAddresses, realClock, textOrEmpty } from '../../os/index.ts'
import { addressTowards, routedAddress } from '../agent/addresses.ts'
import { assertRoot, defaultAddress, defaultName } from '../agent/host.ts'
import { checkedFlags } from '../agent/checked-flags.ts'
import { readLogins } from '../containerd/logins.ts'
import { OWN_SOCKET } from '../containerd/own-containerd.ts'
import { readNodeName } from '../../base/settings/kinds.ts'
import type { MachineSettings } from '../settings/machine.ts'
import { NODE_SETTINGS } from '../../kube/settings/node.ts'
import { RUNTIME_SETTINGS } from '../../kube/settings/runtime.ts'
import { absoluteTexts, without } from '../../base/settings/setting.ts'
import { assertNoClone } from '../clones/find-original.ts'
import {
  FILES,
  lockMachine,
  readMemberRecord,
  readNodeRecord,
  readPair,
} from '../layout/machine-dir.ts'
import type { MachineRecord, MachineMemberRecord } from '../layout/machine.ts'
import { withSettings } from '../settings/apply.ts'
import { NO_SETTINGS } from '../settings/cluster-values.ts'

const LATE_LINK_MS = 30_000
const POLL_MS = 500

/** A machine whose directory this process has locked. */
export interface LockedMachine {
  readonly machine: MachineRecord
  readonly unlock: () => Promise<unknown>
}

/** A machine that belongs to a cluster, and can start. */
export interface PreparedMachine extends LockedMachine {
  /** The API server that its node asks first. */
  readonly url: string
}

type OpenMachineFlags = MachineSettings & { readonly voteOnly?: boolean }

/** Locks the machine's directory, and reads it. */
export async function openMachine(
  given: OpenMachineFlags,
  server?: string,
): Promise<LockedMachine> {
  const { dataDir, rootDir } = checkedFlags(given)
  assertRoot()
  const unlock = await lockMachine(resolve(dataDir), resolve(rootDir))
  try {
    return { machine: await readMachine(given, server), unlock }
  } catch (error) {
    await unlock()
    throw error
  }
}

/** A machine keeps the name under which it joined, even if its host name changes. */
export async function readMachine(
  given: OpenMachineFlags,
  server?: string,
): Promise<MachineRecord> {
  const checked = checkedFlags(given)
  const dir = resolve(checked.dataDir)
  const record = await readMemberRecord(dir)
  const known = record?.name ?? (await certifiedName(dir))
  if (known !== undefined) assertSameRole(record, given.voteOnly ?? false)
  const name = checkedName(checked.name ?? known ?? defaultName())
  if (known !== undefined && name !== known) {
    const advice =
      `pass --name ${known} to keep that name. ` +
      "A new name needs keelson reset, which deletes this machine's data"
    throw new Error(`${dir} belongs to the node ${known}, and not to ${name}; ${advice}`)
  }
  if (known !== undefined) await assertNoClone(dir, name, checked, server)
  const node = await readNodeRecord(dir)
  // A node that an older release has joined stays on its default route.
  const foundIp =
    checked.nodeIp || record || !server || (known && !node?.foundIp)
      ? undefined
      : await nodeAddress(server, known && node?.foundIp)
  const ip = checked.nodeIp?.[0] ?? foundIp ?? (record ? memberAddress(record) : defaultAddress())
  const flags = {
    ...checked,
    clusterCidr: node?.clusterCidr ?? checked.clusterCidr,
    // A member runs in its directory, and reads these again when the cluster's settings change.
    registryAuth: checked.registryAuth && resolve(checked.registryAuth),
    given: { ...checked.given, ...absoluteTexts(NODE_SETTINGS, checked.given) },
  }
  // What an attempt to make or join a cluster has left is not that of the next one.
  const settings = (known === undefined ? undefined : node?.settings) ?? NO_SETTINGS
  const machine = {
    dir,
    name,
    ip,
    foundIp,
    ...(given.voteOnly ? { flags, containerdDir: undefined } : runtimeOf(dir, flags, known)),
    member: record,
    settings,
  }
  return withSettings(machine, settings)
}

function assertSameRole(record: MachineMemberRecord | undefined, isVoteOnly: boolean): void {
  if ((record?.isVoteOnly ?? false) === isVoteOnly) return
  const problem = isVoteOnly
    ? 'this machine has a node, so it cannot take --vote-only'
    : 'this machine is a vote-only member, and must be started with keelson join --vote-only'
  const advice = 'run keelson machine remove on another member and keelson reset here'
  throw new UsageError(`${problem}; to change its role, ${advice}, and join again`)
}

/** A machine keeps the containerd that has its pods. A new one runs its own by default. */
function runtimeOf(
  dir: string,
  flags: MachineSettings,
  knownName: string | undefined,
): Pick<MachineRecord, 'flags' | 'containerdDir'> {
  const containerdDir = join(dir, FILES.containerd)
  const isGiven = (name: string): boolean => name in flags.given
  const hasOwn = knownName === undefined ? !isGiven('runtime-endpoint') : existsSync(containerdDir)
  if (!hasOwn) {
    // k3s's `data-dir` implies the folder of images, and k3s ignores that here too.
    const stray = Object.keys(without(RUNTIME_SETTINGS, 'k3s-images')).find(isGiven)
    if (stray === undefined) return { flags, containerdDir: undefined }
    throw new UsageError(`--${stray} has no effect, since this machine uses the host's containerd`)
  }
  if (isGiven('runtime-endpoint')) {
    const advice = 'leave --runtime-endpoint out, or run keelson reset first'
    throw new UsageError(`this machine's pods run in Keelson's own containerd; ${advice}`)
  }
  const unfit = flags.registryCa?.find(([, file]) => !textOrEmpty(file).includes('CERTIFICATE'))
  if (unfit !== undefined) throw new UsageError(`--registry-ca: ${unfit[1]} holds no certificate`)
  // An unfit file is refused here, before anything changes.
  readLogins(flags.registryAuth)
  return { flags: { ...flags, runtimeEndpoint: OWN_SOCKET }, containerdDir }
}

/**
 * A member moves only if the host no longer has its address. After a boot that may only be late, so
 * a member keeps its family, and one that has joined others waits.
 */
function memberAddress({ ip, peers }: MachineMemberRecord): string {
  if (hostAddresses().includes(ip)) return ip
  const next = peers.length === 0 ? routedAddress(familyOf(ip)) : undefined
  if (next !== undefined) return next
  const advice = "to change the member's address, pass the new one with --node-ip"
  throw new Error(`this machine does not have the member's address ${ip}; ${advice}`)
}

/** After a boot, a VPN, a second card or the resolver may be late. So a node is slow to move. */
async function nodeAddress(server: string, earlier: string | undefined): Promise<string> {
  for (const end = realClock.now() + LATE_LINK_MS; ; await sleep(realClock, POLL_MS)) {
    const found = await addressTowards(server)
    if (earlier && (found ?? earlier) === earlier && hostAddresses().includes(earlier))
      return earlier
    if (!earlier || realClock.now() > end) return found ?? defaultAddress()
  }
}

async function certifiedName(dir: string): Promise<string | undefined> {
  const client = await readPair(join(dir, FILES.client))
  return client && new X509Certificate(client.cert).subject.split(`CN=${NODE_USER_PREFIX}`)[1]
}

function checkedName(name: string): string {
  try {
    return readNodeName(name)
  } catch {
    const advice = 'pass --name with a DNS name in lower case'
    throw new UsageError(`${JSON.stringify(name)} is not a valid node name; ${advice}`)
  }
}
