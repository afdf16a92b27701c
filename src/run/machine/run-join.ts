import { existsSync } from 'node:fs'
import { rm } from 'node:fs/promises'
import { join, resolve } from 'node:path'
import { UsageError } from '../../base/index.ts'
import { isWithin, makeFolder, realClock, textOrEmpty } from '../../os/index.ts'
import { assertAddresses } from '../agent/addresses.ts'
import { prepareMachine } from '../agent/host.ts'
import { configureContainerd } from '../containerd/own-containerd.ts'
import type { InitSettings, JoinSettings, MachineSettings } from '../settings/machine.ts'
import { discoverCa, hasCa } from './discovery.ts'
import type { Invitation } from './enrol.ts'
import { runJoinedNode } from './joined-node.ts'
import { unpackBundle } from './key-bundle.ts'
import {
  FILES,
  readCa,
  readPair,
  writeMemberRecord,
  writeNodeRecord,
  type MemberRecord,
} from './machine-dir.ts'
import { urlOf, type Machine } from './machine.ts'
import {
  checkServerFlags,
  givenRanges,
  mergeServerFlags,
  rangeFlags,
  rangesOf,
  serverFlagsOf,
} from './member-flags.ts'
import { openMachine, type OpenMachine } from './open-machine.ts'
import { readRanges } from './published.ts'
import { chooseRanges, clashesOf, hostNetworks, widens, type Ranges } from './ranges.ts'
import { expiryOf } from './renewal.ts'

// The member and the X.509 library are imported late: a node that resumes needs neither.

/** These are remembered like an operator's flags, so that older clusters stay as they are. */
const NEW_CLUSTER_FLAGS = ['--addons=*']

/** A machine that belongs to a cluster, and whose directory has all that it needs to start. */
export interface Prepared extends OpenMachine {
  /** The API server that its node asks first. */
  readonly url: string
}

type Enrolled = Omit<Prepared, 'unlock'>

/** Runs the machine in this process until it is stopped. */
export async function runMachine({ machine, record, url }: Prepared): Promise<void> {
  if (record === undefined) return runJoinedNode({ machine, url })
  return (await import('./member-machine.ts')).runMemberMachine(machine, record)
}

/** `keelson init`: makes a new cluster, unless this machine is a member already. */
export function prepareInit(flags: InitSettings): Promise<Prepared> {
  if (flags.restore !== undefined && existsSync(join(flags.dataDir, FILES.member))) {
    const advice = isWithin(resolve(flags.restore), resolve(flags.dataDir))
      ? 'keelson reset deletes that backup, so copy it elsewhere, then reset and restore the copy'
      : 'start it without --restore, or run keelson reset first'
    throw new Error(
      `${flags.dataDir} holds a member, and a restore never overwrites data; ${advice}`,
    )
  }
  return prepare(flags, (machine) => createCluster(machine, flags))
}

/** `keelson join`: joins a cluster. A machine that has joined needs no token. */
export async function prepareJoin(url: string, given: JoinSettings): Promise<Prepared> {
  const { token, caHash = '', certificateKey, ...others } = given
  const { token: _, 'certificate-key': __, ...texts } = given.given
  const flags = { ...others, given: texts }
  const known = await readCa(flags.dataDir)
  // The config file keeps the hash with which the machine has joined.
  const former = textOrEmpty(join(flags.dataDir, FILES.formerCas))
  if (known !== undefined && !hasCa(known + former, caHash)) {
    const advice = 'check --ca-hash, or run keelson reset to join anew'
    throw new Error(`${flags.dataDir} belongs to a cluster with another CA; ${advice}`)
  }
  return prepare(flags, async (machine) => {
    const client = await readPair(join(machine.dir, FILES.client))
    const isEnrolled = client !== undefined && expiryOf(client) > realClock.wallTime()
    // Not at each boot, when the API may be down for long.
    if (isEnrolled && token !== undefined && (flags.install || flags.controlPlane)) {
      await (await import('./enrol.ts')).assertStillEnrolled(url, known ?? '', client)
    }
    if (isEnrolled && !flags.controlPlane) {
      await prepareMachine(machine.flags)
      return { machine, url, record: undefined }
    }
    if (token === undefined) {
      throw new UsageError('this machine needs a --token; keelson token create prints the line')
    }
    const invitation = { url, token, ca: await discoverCa(url, caHash) }
    if (certificateKey === undefined) return joinAsNode(machine, invitation)
    return joinAsMember(machine, invitation, { ...flags, certificateKey, isEnrolled })
  })
}

async function prepare(
  flags: MachineSettings,
  enrol: (machine: Machine) => Promise<Enrolled>,
): Promise<Prepared> {
  const { machine: opened, record: known, unlock } = await openMachine(flags)
  try {
    const enrolled = await (known ? resumeMember(opened, known, flags) : enrol(opened))
    const { machine, record } = enrolled
    if (machine.containerdDir) await configureContainerd(machine.containerdDir, machine.flags)
    await writeNodeRecord(machine)
    if (record !== undefined) await writeMemberRecord(machine.dir, record)
    await rm(join(machine.dir, FILES.restoring), { recursive: true, force: true })
    return { ...enrolled, unlock }
  } catch (error) {
    await unlock()
    throw error
  }
}

async function createCluster(machine: Machine, flags: InitSettings): Promise<Enrolled> {
  const { dir, name, ip } = machine
  if (existsSync(join(dir, FILES.client))) {
    throw new Error(`${dir} belongs to a node of a cluster; run keelson reset first`)
  }
  const given = await mergeServerFlags(NEW_CLUSTER_FLAGS, serverFlagsOf(flags))
  const apiAddress = await apiAddressOf(machine, flags.apiAddress)
  const backup = await (await import('./life/restore.ts')).openBackup(machine, flags, console.error)
  const ranges = backup?.contents.hasObjects
    ? await restoredRanges(backup.contents.ranges, flags)
    : chooseRanges(givenRanges(given), await hostNetworks())
  const serverFlags = await mergeServerFlags(given, rangeFlags(ranges))
  const record = { name, ip, serverFlags, apiAddress, peers: [], isLearner: false }
  const { createKeys } = await import('./member-machine.ts')
  await claimNewMachine(withPodRange(machine, ranges.pods), true)
  await backup?.restoreKeys()
  await checkServerFlags(dir, record, flags.install ? 'service' : 'here')
  await backup?.restoreStore()
  await createKeys(dir)
  return asMember(machine, record)
}

/** The objects of a backup have addresses of its ranges, so the cluster keeps those. */
async function restoredRanges(stored: Ranges | undefined, flags: MachineSettings): Promise<Ranges> {
  const given = stored ? await changedFlags(rangeFlags(stored), flags) : serverFlagsOf(flags)
  const ranges = rangesOf(given)
  if (!stored) console.error(`the backup names no ranges; using ${rangeFlags(ranges).join(' ')}`)
  await assertFree(ranges)
  return ranges
}

async function joinAsNode(opened: Machine, invitation: Invitation): Promise<Enrolled> {
  const { enrol, withToken } = await import('./enrol.ts')
  const ranges = await withToken(invitation, readRanges)
  if (ranges !== undefined) await assertFree(ranges)
  const machine = withPodRange(opened, ranges?.pods ?? opened.flags.clusterCidr)
  await claimNewMachine(machine, false)
  // Once it has a certificate, the machine resumes without asking for the ranges again.
  await writeNodeRecord(machine)
  await enrol(machine, invitation)
  console.error(`this machine has joined as the node ${machine.name}`)
  return { machine, url: invitation.url, record: undefined }
}

/** All that can be checked comes before the first change to the cluster. */
async function joinAsMember(
  machine: Machine,
  invitation: Invitation,
  options: MachineSettings & { readonly certificateKey: string; readonly isEnrolled: boolean },
): Promise<Enrolled> {
  const { dir, name, ip } = machine
  const { fetchBundle } = await import('./member-machine.ts')
  const bundle = await fetchBundle(invitation, options.certificateKey)
  const serverFlags = await changedFlags(bundle.serverFlags, options)
  const apiAddress = await apiAddressOf(machine, options.apiAddress, bundle.apiAddress)
  if (!options.isEnrolled) await assertFree(rangesOf(serverFlags))
  await claimNewMachine(withPodRange(machine, rangesOf(serverFlags).pods), true)
  if (!options.isEnrolled) await (await import('./enrol.ts')).enrol(machine, invitation)
  await unpackBundle(dir, bundle)
  await checkServerFlags(
    dir,
    { name, ip, serverFlags, peers: [], isLearner: true },
    options.install ? 'service' : 'here',
  )
  const peers = await (await import('./membership.ts')).addLearner(machine, bundle.ip)
  return asMember(machine, { name, ip, serverFlags, apiAddress, peers, isLearner: true })
}

async function resumeMember(
  machine: Machine,
  record: MemberRecord,
  flags: MachineSettings,
): Promise<Enrolled> {
  const { ip } = machine
  if (ip !== record.ip) console.error(`the member moves from ${record.ip} to ${ip}`)
  const isSame = (flags.apiAddress ?? record.apiAddress) === record.apiAddress && ip === record.ip
  const apiAddress = isSame
    ? record.apiAddress
    : await apiAddressOf(machine, flags.apiAddress, record.apiAddress)
  const serverFlags = await changedFlags(record.serverFlags, flags)
  if (flags.install || serverFlags.join() !== record.serverFlags.join()) {
    // Without --install this may be the service itself, which backups must not keep from starting.
    await checkServerFlags(
      machine.dir,
      { ...record, serverFlags },
      flags.install ? 'service' : 'unchecked',
    )
  }
  return asMember(machine, { ...record, ip, serverFlags, apiAddress })
}

/** An empty flag gives up the address that the cluster has had. */
async function apiAddressOf(
  machine: Machine,
  given: string | undefined,
  earlier?: string,
): Promise<string | undefined> {
  const address = given ?? earlier
  if (address === undefined || address === '') return undefined
  await (await import('./api-address.ts')).checkApiAddress(address, machine, address !== earlier)
  return address
}

/** A member's flags with those of this command line. Running pods keep their range. */
async function changedFlags(
  earlier: readonly string[],
  flags: MachineSettings,
): Promise<readonly string[]> {
  const merged = await mergeServerFlags(earlier, serverFlagsOf(flags))
  const before = rangesOf(earlier)
  const after = rangesOf(merged)
  const isWider = widens(after.pods, before.pods)
  if (!isWider) console.error(`the cluster keeps its --cluster-cidr ${before.pods}`)
  const ranges = isWider ? after : { ...after, pods: before.pods }
  if (rangeFlags(ranges).join() !== rangeFlags(before).join()) await assertFree(ranges)
  return isWider ? merged : mergeServerFlags(merged, rangeFlags(ranges))
}

function asMember(machine: Machine, record: MemberRecord): Enrolled {
  const { pods } = rangesOf(record.serverFlags)
  return { machine: withPodRange(machine, pods), url: urlOf(machine.ip, 'api'), record }
}

function withPodRange(machine: Machine, clusterCidr: string): Machine {
  return { ...machine, flags: { ...machine.flags, clusterCidr } }
}

async function assertFree(ranges: Ranges): Promise<void> {
  const [clash] = clashesOf(ranges, await hostNetworks())
  if (clash === undefined) return
  throw new Error(`the cluster's ${clash}, which this machine would no longer reach`)
}

/** Refuses a machine that could not run pods, and then makes its directory. */
async function claimNewMachine(machine: Machine, isMember: boolean): Promise<void> {
  const { dir, ip, flags, containerdDir } = machine
  const hostRuntime = containerdDir === undefined ? flags.runtimeEndpoint : undefined
  const { assertFitHost } = await import('../doctor/machine-checks.ts')
  const plan = { dir, ip, isMember, podCidr: flags.clusterCidr, hostRuntime, flags }
  await assertFitHost(plan, (text) => console.error(`warning: ${text}`))
  assertAddresses(ip, flags, isMember)
  await prepareMachine(flags)
  await makeFolder(containerdDir ?? dir)
  // The folder marks a machine with its own containerd. An earlier attempt may have left it.
  if (containerdDir === undefined) {
    await rm(join(dir, FILES.containerd), { recursive: true, force: true })
  }
}
