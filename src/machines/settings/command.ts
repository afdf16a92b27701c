// `keelson settings`: shows and changes what all machines of a cluster follow.
import { isS3Url } from '../../store/backup/archive/index.ts'
import { errorText, sleep, UsageError } from '../../base/index.ts'
import { ConfigMap, Node } from '../../kube/api/generated/core.ts'
import { isReady } from '../../kube/api/objects/pods.ts'
import { settingsReportOf } from '../../kube/api/objects/reports/settings.ts'
import { SETTINGS } from '../../kube/api/objects/revocations.ts'
import type { KubeClient } from '../../kube/client/kube-client.ts'
import { realClock } from '../../os/index.ts'
import { locationOf } from '../../store/backup/jobs/backup-plan.ts'
import { askServer } from '../backups/service-check.ts'
import { CLUSTER_SETTINGS, MEMBER_MACHINE_SETTINGS } from './machine.ts'
import {
  absoluteTexts,
  readSettings,
  type GivenSettingTexts,
  type SettingsTable,
} from '../../base/settings/setting.ts'
import { ownAccess } from '../certificates/member-credentials.ts'
import { REPORT } from '../certificates/order.ts'
import { commandClient } from '../layout/discovery.ts'
import { readCa, readMemberRecord, readNodeRecord } from '../layout/machine-dir.ts'
import type { MachineMemberRecord } from '../layout/machine.ts'
import {
  assertKeysDecided,
  checkMemberHere,
  memberSetup,
  rangesOf,
} from '../process/member-flags.ts'
import { assertFree, familiesOf, RANGE_FLAGS, unfitRanges } from '../layout/ranges.ts'
import { serviceVariablesIfInstalled } from '../layout/service-environment.ts'
import { publishSettings, settingsIn } from './stored.ts'
import {
  isOfBackups,
  newest,
  NO_SETTINGS,
  overruled,
  valuesIn,
  withOwnBackups,
} from './cluster-values.ts'
import type {
  ClusterSettings,
  CachedClusterSettings,
  ClusterSettingValues,
} from './cluster-values.ts'
import { offerOf } from '../../kube/network/pod-network/paths/offer.ts'

const TABLE: SettingsTable = CLUSTER_SETTINGS
/** The default of `keelson server` is not that of a cluster of machines for these. */
const DEFAULTS: ClusterSettingValues = {
  addons: '*',
  'node-failover-time': '5m50s',
  'pod-network': 'auto',
  'pod-security': 'privileged',
  'node-load-balancers': 'true',
}
const DOMAIN = /^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$/
const PLACE_SETTINGS = ['backup-to', 'backup-s3-endpoint', 'backup-s3-region']
const FOLLOW_MS = 15_000
/** An API server of a slow machine is back within this time. */
const API_RESTART_MS = 60_000
const POLL_MS = 250
const NO_ANSWER = 'it has not answered, and will apply the settings when it is back'

/** One row of `keelson settings list`. */
export interface SettingListRow {
  readonly name: string
  readonly value: string
  /** `machine`: the cluster has no value, so each machine goes by its own flag. */
  readonly source: 'cluster' | 'machine' | 'default'
}

/** A machine that does not follow the newest settings. */
export interface MachineWithStaleSettings {
  readonly name: string
  readonly reason: string
  /** Whether it has seen them, and cannot run with them. */
  readonly hasRefused: boolean
}

interface SettingsCommandContext {
  readonly dir: string
  readonly ca: string
  readonly member: MachineMemberRecord
  readonly known: CachedClusterSettings
  readonly client: KubeClient
}

/** The settings as this member has or is about to get them, and the machines that lag behind. */
export async function listSettings(dir: string): Promise<{
  readonly settings: readonly SettingListRow[]
  readonly behind: readonly MachineWithStaleSettings[]
}> {
  const { client, ca, known, member } = await openMember(dir)
  const published = settingsIn(await client.get(ConfigMap, SETTINGS), ca)
  const { values } = newest(known, published, 0)
  const given = overruled(MEMBER_MACHINE_SETTINGS, member.given, values)
  const own = { ...known.asked, ...valuesIn(TABLE, given) }
  const used = valuesIn(TABLE, (await memberSetup(dir, { ...member, given })).flags.given)
  const settings = Object.entries(TABLE).map(([name, row]): SettingListRow => {
    const chosen = name in values ? values[name] : own[name]
    const source = name in values ? 'cluster' : 'machine'
    if (typeof chosen === 'string') return { name, value: chosen, source }
    return { name, value: used[name] ?? row.default ?? '', source: 'default' }
  })
  return { settings, behind: await laggards(client, published?.changedAt ?? 0) }
}

/** Reads `NAME=VALUE` words. Throws a `UsageError`. */
export function assignments(words: readonly string[]): ClusterSettingValues {
  const pairs = words.map((word) => {
    const [, name = word, text] = /^(?:--)?([^=]*)=(.*)$/s.exec(word) ?? []
    assertKnown(name)
    if (text === undefined) throw new UsageError(`${name} needs a value: write ${name}=VALUE`)
    return [name, [text]] as const
  })
  const given: GivenSettingTexts = Object.fromEntries(pairs)
  if (!DOMAIN.test(readSettings(CLUSTER_SETTINGS, given).clusterDomain)) {
    throw new UsageError('cluster-domain must be a DNS name in lower case')
  }
  return valuesIn(TABLE, absoluteTexts(TABLE, given))
}

/** The values that put settings back to their defaults. Throws a `UsageError`. */
export function defaultsOf(names: readonly string[]): ClusterSettingValues {
  for (const name of names) {
    assertKnown(name)
    const isRange = Object.values<string>(RANGE_FLAGS).includes(name)
    if (isRange)
      throw new UsageError(
        `${name} has no default to return to: its range was chosen for this cluster`,
      )
  }
  return Object.fromEntries(names.map((name) => [name, DEFAULTS[name] ?? null]))
}

/** Checks and stores a change. Resolves with the machines that have not followed it in time. */
export async function changeSettings(
  dir: string,
  changes: ClusterSettingValues,
  tell: (progress: string) => void,
): Promise<readonly MachineWithStaleSettings[]> {
  await untilFlagsAreStored(dir)
  const own = await openMember(dir)
  if (changes['pod-network'] === 'wireguard') await assertWireguard(own)
  const current = newest(
    own.known,
    settingsIn(await own.client.get(ConfigMap, SETTINGS), own.ca),
    0,
  )
  const known = withOwnBackups({ ...current, pending: changes }, valuesIn(TABLE, own.member.given))
  const check = (wanted: ClusterSettings): Promise<void> => checkChange(own, wanted, changes, tell)
  const { changedAt } = await publishSettings(own.client, { ...own, known }, check)
  for (const [name, text] of Object.entries(known.pending)) {
    if (!(name in changes)) tell(`this member's ${name}=${text} now applies to all members too`)
  }
  tell('the cluster has stored the settings; waiting for the machines')
  // The API servers restart for some settings.
  for (const end = realClock.now() + FOLLOW_MS; ; await sleep(realClock, POLL_MS)) {
    const isLate = realClock.now() > end
    const behind = await laggards(own.client, changedAt).catch((cause: unknown) => {
      if (realClock.now() < end + API_RESTART_MS) return
      throw new Error(`cannot tell which machines have applied the settings: ${errorText(cause)}`, {
        cause,
      })
    })
    if (behind && (isLate || behind.every(({ reason }) => reason !== NO_ANSWER))) return behind
  }
}

/** The agent stores what the member's flags have changed, and would do so over a later change. */
async function untilFlagsAreStored(dir: string): Promise<void> {
  for (const end = realClock.now() + API_RESTART_MS; ; await sleep(realClock, POLL_MS)) {
    if (Object.keys((await readNodeRecord(dir))?.settings?.pending ?? {}).length === 0) return
    if (realClock.now() < end) continue
    throw new Error("the cluster has not stored this member's own flags yet; see keelson status")
  }
}

/** A node without it would lose its path to all others. */
async function assertWireguard({ client }: SettingsCommandContext): Promise<void> {
  const lacking = (await client.list(Node)).items.filter((node) => offerOf(node)?.key === undefined)
  if (lacking.length === 0) return
  const names = lacking.map(({ metadata }) => metadata.name).join(', ')
  throw new UsageError(
    `WireGuard is missing on ${names}; install wireguard-tools, and restart Keelson`,
  )
}

function assertKnown(name: string): void {
  if (Object.hasOwn(TABLE, name)) return
  const advice =
    "keelson settings list shows the cluster's settings; " +
    'all other options are flags of each machine'
  throw new UsageError(`${JSON.stringify(name)} is not a setting of the cluster; ${advice}`)
}

async function openMember(dir: string): Promise<SettingsCommandContext> {
  const [member, node, ca] = await Promise.all([
    readMemberRecord(dir),
    readNodeRecord(dir),
    readCa(dir),
  ])
  if (member === undefined || ca === undefined) {
    throw new UsageError(
      `${dir} holds no member of keelson init or join; ` +
        'run this as root on a machine that is a member',
    )
  }
  const client = commandClient(await ownAccess(dir, member))
  return { dir, ca, member, known: node?.settings ?? NO_SETTINGS, client }
}

/** What would keep this member from starting would keep all of them. */
async function checkChange(
  { dir, member }: SettingsCommandContext,
  { values }: ClusterSettings,
  changes: ClusterSettingValues,
  tell: (warning: string) => void,
): Promise<void> {
  const given = overruled(MEMBER_MACHINE_SETTINGS, member.given, values)
  const before = rangesOf(member.given)
  const after = rangesOf(given)
  const [unfit] = unfitRanges(after, before)
  if (unfit !== undefined) {
    const rule = `${RANGE_FLAGS[unfit]} must ${unfit === 'pods' ? 'hold' : 'begin with'} ${before[unfit]}`
    throw new UsageError(`existing ${unfit} keep their addresses, so ${rule}`)
  }
  if (after.pods !== before.pods || after.services !== before.services) {
    familiesOf(after)
    await assertFree(after)
  }
  const hasBackups = Object.keys(changes).some(isOfBackups)
  const backups = hasBackups && ((await serviceVariablesIfInstalled()) ?? 'here')
  await checkMemberHere(dir, { ...member, given }, backups)
  if (!hasBackups) return
  const env = typeof backups === 'object' ? backups : process.env
  const { flags } = await memberSetup(dir, { ...member, given }, {}, env)
  assertKeysDecided(flags)
  if (!PLACE_SETTINGS.some((name) => name in changes) || !isS3Url(flags.backupTo)) return
  const problem = await askServer(locationOf(flags.backupTo, flags), env)
  if (problem === undefined) return
  tell(`warning: could not check ${flags.backupTo}: ${problem}; try it with keelson backup`)
}

async function laggards(
  client: KubeClient,
  changedAt: number,
): Promise<readonly MachineWithStaleSettings[]> {
  return (await client.list(Node)).items.flatMap((node): MachineWithStaleSettings[] => {
    const { name, annotations = {} } = node.metadata
    const report = settingsReportOf(node)
    if ((report?.changedAt ?? 0) >= changedAt) {
      return report?.problem ? [{ name, reason: report.problem, hasRefused: true }] : []
    }
    return [{ name, reason: reasonOf(node, REPORT in annotations), hasRefused: false }]
  })
}

function reasonOf(node: Node, isMachine: boolean): string {
  if (!isMachine)
    return "it does not apply the cluster's settings, which needs keelson init or join"
  return isReady(node) ? NO_ANSWER : 'it is not ready, and will apply the settings when it is back'
}
