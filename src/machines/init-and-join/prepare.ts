// The steps that `init` and `join` share. Both end with a machine whose directory has all that it
// needs to start. The member and the X.509 library are imported late: a node that resumes needs
// neither.
import { existsSync } from 'node:fs'
import { rm } from 'node:fs/promises'
import { join } from 'node:path'
import { isDeepStrictEqual } from 'node:util'
import { makeFolder } from '../../os/index.ts'
import { assertAddresses } from '../agent/addresses.ts'
import { prepareMachine } from '../agent/host.ts'
import { checkDropIns, configureContainerd } from '../containerd/own-containerd.ts'
import { CLUSTER_SETTINGS, type MachineSettings } from '../settings/machine.ts'
import { serviceVariables } from '../layout/service-environment.ts'
import { FILES, writeMachine } from '../layout/machine-dir.ts'
import {
  urlOf,
  type MachineRecord,
  type MachineWithMember,
  type MachineMemberRecord,
} from '../layout/machine.ts'
import {
  assertKeysDecided,
  memberSetup,
  checkMemberHere,
  memberGivenOf,
  rangesOf,
  voterGivenOf,
} from '../process/member-flags.ts'
import { openMachine, readMachine, type PreparedMachine } from '../process/open-machine.ts'
import { assertFree, RANGE_FLAGS, unfitRanges } from '../layout/ranges.ts'
import { withSettings } from '../settings/apply.ts'
import {
  inForce,
  valuesIn,
  withAsked,
  withJoining,
  withOwnBackups,
} from '../settings/cluster-values.ts'

/** What `--install` adds to the flags. */
export interface SystemdInstallFlagExtras {
  /** The names of the flags that an operator has just typed. */
  readonly typed?: readonly string[]
  /** Set while the machine's service runs. It is called once the flags have passed their checks. */
  readonly stopService?: (() => Promise<void>) | undefined
}

/** The flags of `init` or `join`, with those of the config file. */
export type MachineSetupFlags<Flags extends MachineSettings = MachineSettings> = Flags &
  SystemdInstallFlagExtras

type SetupWarningCallback = (text: string) => void

/** Locks the directory, resumes a member or else calls `enrol`, and stores the result. */
export async function prepare(
  flags: MachineSetupFlags,
  server: string | undefined,
  enrol: (machine: MachineRecord) => Promise<MachineRecord>,
): Promise<PreparedMachine> {
  if (flags.stopService) {
    await rehearse(flags, server)
    await flags.stopService()
  }
  const { machine: opened, unlock } = await openMachine(flags, server)
  try {
    const machine = await (opened.member
      ? resumeMember(opened, opened.member, flags, console.error)
      : enrol(opened))
    warnOfOverruled(machine)
    warnOfDropped(opened, machine)
    const warn = flags.install ? undefined : console.error
    if (machine.containerdDir) await configureContainerd(machine.containerdDir, machine.flags, warn)
    await writeMachine(machine)
    await rm(join(machine.dir, FILES.restoring), { recursive: true, force: true })
    const hasApi = machine.member !== undefined && !machine.member.isVoteOnly
    const url = hasApi || server === undefined ? urlOf(machine.ip, 'api') : server
    return { machine, url, unlock }
  } catch (error) {
    await unlock()
    throw error
  }
}

/** Rejects for flags that would be refused, while the service still runs. It changes nothing. */
async function rehearse(flags: MachineSetupFlags, server: string | undefined): Promise<void> {
  const opened = await readMachine(flags, server)
  // The real run prints the warnings.
  if (opened.member) await resumeMember(opened, opened.member, flags, () => {})
  if (opened.containerdDir) await checkDropIns(opened.containerdDir)
}

/** The machine as this member, with the flags of this start. Its ranges can only widen. */
export async function withMember(
  machine: MachineRecord,
  member: MachineMemberRecord,
  flags: MachineSetupFlags & { readonly isJoining?: boolean },
  warn: SetupWarningCallback = console.error,
): Promise<MachineWithMember> {
  const earlier = withSettings({ ...machine, member }, machine.settings)
  const before = rangesOf(earlier.member.given)
  const given = { ...(await memberGivenOf(flags)) }
  for (const kind of unfitRanges(rangesOf({ ...earlier.member.given, ...given }), before)) {
    warn(
      `ignoring the new --${RANGE_FLAGS[kind]}: ` +
        `the cluster keeps its existing range ${before[kind]}`,
    )
    delete given[RANGE_FLAGS[kind]]
  }
  const { [RANGE_FLAGS.pods]: _, [RANGE_FLAGS.services]: __, ...ofNode } = flags.given
  const asked = valuesIn(CLUSTER_SETTINGS, { ...ofNode, ...given })
  const remembered = valuesIn(CLUSTER_SETTINGS, earlier.member.given)
  const known = flags.isJoining
    ? withJoining(machine.settings, asked, remembered)
    : withAsked(machine.settings, asked, flags.typed ?? [])
  const changed = withSettings(
    { ...earlier, member: { ...member, given: { ...earlier.member.given, ...given } } },
    withOwnBackups(known, remembered),
  )
  const after = rangesOf(changed.member.given)
  if (!isDeepStrictEqual(after, before)) await assertFree(after)
  return changed
}

/** An empty flag gives up the address that the cluster has had. */
export async function apiAddressOf(
  machine: MachineRecord,
  given: string | undefined,
  earlier?: string,
): Promise<string | undefined> {
  const address = given ?? earlier
  if (address === undefined || address === '') return undefined
  await (
    await import('../process/api-address.ts')
  ).checkApiAddress(address, machine, address !== earlier)
  return address
}

/** Rejects if a new member would not start, or could not take its backups. */
export async function checkNewMember(
  { dir, member }: MachineWithMember,
  { install }: MachineSettings,
): Promise<void> {
  await checkMemberHere(dir, member, install ? await serviceVariables() : 'here')
}

/** Refuses a machine that could not run pods, and then makes its directory. */
export async function claimNewMachine(machine: MachineRecord): Promise<void> {
  const { dir, ip, flags, containerdDir } = machine
  const isMember = machine.member !== undefined
  const hostRuntime = containerdDir === undefined ? flags.runtimeEndpoint : undefined
  const { assertFitHost } = await import('../doctor/host-checks/machine-checks.ts')
  const plan = { dir, ip, isMember, podCidr: flags.clusterCidr, hostRuntime, flags }
  await assertFitHost(plan, (text) => console.error(`warning: ${text}`))
  assertAddresses(ip, flags, isMember)
  await prepareMachine(flags)
  await makeFolder(containerdDir ?? dir)
  // A bad drop-in is refused before the machine changes its cluster.
  if (containerdDir !== undefined) await configureContainerd(containerdDir, flags)
  // The folder marks a machine with its own containerd. An earlier attempt may have left it.
  if (containerdDir === undefined) {
    await rm(join(dir, FILES.containerd), { recursive: true, force: true })
  }
}

async function resumeMember(
  opened: MachineRecord,
  record: MachineMemberRecord,
  flags: MachineSetupFlags,
  warn: SetupWarningCallback,
): Promise<MachineRecord> {
  const { dir, ip } = opened
  // Without its store, the first member would begin an empty cluster.
  if (existsSync(join(dir, FILES.nextStore)) && !existsSync(join(dir, FILES.store))) {
    throw new Error(`keelson restore has not finished in ${dir}; run the same command again`)
  }
  if (ip !== record.ip) warn(`the member's address changes from ${record.ip} to ${ip}`)
  const isSame = (flags.apiAddress ?? record.apiAddress) === record.apiAddress && ip === record.ip
  const apiAddress = isSame
    ? record.apiAddress
    : await apiAddressOf(opened, flags.apiAddress, record.apiAddress)
  const machine = record.isVoteOnly
    ? { ...opened, member: { ...record, ip, given: await voterGivenOf(record.given, flags) } }
    : await withMember(opened, { ...record, ip, apiAddress }, flags, warn)
  if (flags.install || !isDeepStrictEqual(machine.member.given, record.given)) {
    // Without --install this may be the service itself, which backups must not keep from starting.
    await checkMemberHere(dir, machine.member, flags.install && (await serviceVariables()))
  }
  if (
    flags.install &&
    !isDeepStrictEqual(machine.member.given['backup-to'], record.given['backup-to'])
  ) {
    assertKeysDecided((await memberSetup(dir, machine.member, {}, await serviceVariables())).flags)
  }
  return machine
}

function warnOfOverruled({ flags, settings }: MachineRecord): void {
  const values = inForce(settings)
  for (const [name, own] of Object.entries(
    settings.asked ?? valuesIn(CLUSTER_SETTINGS, flags.given),
  )) {
    const text = values[name]
    if (text === undefined || text === own) continue
    const used = text === null ? 'the default' : JSON.stringify(text)
    console.error(
      `--${name} is ignored: it is a cluster-wide setting, and the cluster uses ${used}; ` +
        'change it with keelson settings set',
    )
  }
}

/** A key that is taken out of the config file does not bring its default back. */
function warnOfDropped(before: MachineRecord, { settings }: MachineRecord): void {
  for (const name of Object.keys(before.settings.asked ?? {})) {
    const text = inForce(settings)[name]
    if (typeof text !== 'string' || settings.asked?.[name] !== undefined) continue
    console.error(
      `--${name} is no longer given, but the cluster keeps the value ${JSON.stringify(text)}; ` +
        'change it with keelson settings',
    )
  }
}
