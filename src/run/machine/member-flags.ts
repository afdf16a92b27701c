import { join } from 'node:path'
import { UsageError } from '../../base/index.ts'
import { checkChoices, checkRangesAndFiles } from '../control-plane/check-settings.ts'
import { historyFlags, retentionFlag } from '../settings/history.ts'
import { MEMBER_MACHINE_SETTINGS, type MachineSettings } from '../settings/machine.ts'
import { readServerSetup, SERVER_NAMES, type ServerSetup } from '../settings/server-sources.ts'
import { argumentsOf, readSettings, type Given } from '../settings/setting.ts'
import { serviceVariables } from './life/service-environment.ts'
import { FILES, type MemberRecord } from './machine-dir.ts'
import { urlOf } from './machine.ts'
import { RANGE_FLAGS, type Ranges } from './ranges.ts'

/** An operator may override these. Learners that failed joins left must not block later ones. */
const DEFAULTS = [...historyFlags(), '--max-learners=8']

/** For a member whose operator has chosen no place for backups. The keys lie next door anyway. */
const DAILY_BACKUPS = [
  `--backup-to=${FILES.backups}`,
  '--backup-schedule=24h',
  '--backup-keep=7',
  '--backup-keys',
]

/** The flags of `keelson server` that the command line of `init` or `join` sets. */
export function serverFlagsOf({ given, serverFlag = [] }: MachineSettings): readonly string[] {
  const history = (given['keep-history'] ?? []).map(retentionFlag)
  return [...argumentsOf(MEMBER_MACHINE_SETTINGS, given), ...history, ...serverFlag]
}

/**
 * Adds flags to earlier ones, and replaces those of the same name. Rejects for a reserved or an
 * invalid flag, which must not be remembered.
 */
export async function mergeServerFlags(
  earlier: readonly string[],
  given: readonly string[],
): Promise<readonly string[]> {
  const blank = { name: '', ip: '', serverFlags: [], peers: [], isLearner: false }
  // With a config file, the member would ignore all of its flags.
  const reserved = [...Object.keys(ownFlags('', blank)), 'config-file']
  const taken = given.map(nameOf).find((name) => reserved.includes(name))
  if (taken !== undefined) {
    throw new UsageError(`--server-flag cannot set --${taken}, which Keelson chooses`)
  }
  const unknown = given.map(nameOf).find((name) => !SERVER_NAMES.includes(name))
  if (unknown !== undefined) throw new UsageError(`--server-flag: unknown option '--${unknown}'`)
  await checkChoices((await readServerSetup(givenBy(given), {})).flags)
  return [...earlier.filter((flag) => !given.map(nameOf).includes(nameOf(flag))), ...given]
}

/**
 * Rejects for flags or files with which the member would not start, before they are remembered.
 * `backups` says in whose environment the place of backups must be usable, if in any.
 */
export async function checkServerFlags(
  dir: string,
  record: MemberRecord,
  backups: 'here' | 'service' | 'unchecked',
): Promise<void> {
  const variables = backups === 'service' ? await serviceVariables() : undefined
  const { checkSettings } = await import('../member/run-member.ts')
  const cwd = process.cwd()
  // The member runs there, so a relative path starts there.
  process.chdir(dir)
  try {
    const { flags } = await memberSetup(dir, record, [], variables)
    const planned = await checkSettings(flags)
    if (backups !== 'unchecked') await planned?.check(variables)
    await checkRangesAndFiles(flags)
  } finally {
    process.chdir(cwd)
  }
}

/** The settings of the member in `dir`. An operator's flags replace the `defaults`. */
export function memberSetup(
  dir: string,
  record: MemberRecord,
  defaults: readonly string[] = [],
  env: NodeJS.ProcessEnv = process.env,
): Promise<ServerSetup> {
  const own = Object.entries(ownFlags(dir, record)).map(([name, value]) => `--${name}=${value}`)
  const chosen = givenBy(record.serverFlags)
  const hasPlace = 'backup-to' in chosen || Boolean(env['ETCD_BACKUP_TO'])
  const isChosen = hasPlace || chosen['backup-schedule']?.at(-1) === ''
  const backups = isChosen ? [] : DAILY_BACKUPS
  const { ip, apiAddress } = record
  // The API server of such a member listens on all addresses, so it must be told its own.
  const advertised = apiAddress === undefined ? [] : [`--advertise-object-address=${ip}`]
  const names = apiAddress === undefined ? [] : [`--tls-san=${apiAddress},${ip}`]
  const usual = [...DEFAULTS, ...defaults, ...backups, ...advertised]
  return readServerSetup(givenBy([...usual, ...record.serverFlags, ...names, ...own]), env)
}

/** The ranges that these flags of a member name. */
export function givenRanges(serverFlags: readonly string[]): Partial<Ranges> {
  const given = givenBy(serverFlags)
  const pods = given[RANGE_FLAGS.pods]?.at(-1)
  const services = given[RANGE_FLAGS.services]?.at(-1)
  return { ...(pods !== undefined && { pods }), ...(services !== undefined && { services }) }
}

/** The ranges of a member with these flags. Keelson 0.2 left the defaults out. */
export function rangesOf(serverFlags: readonly string[]): Ranges {
  const { clusterCidr, serviceClusterIpRange } = readSettings(MEMBER_MACHINE_SETTINGS)
  return { pods: clusterCidr, services: serviceClusterIpRange, ...givenRanges(serverFlags) }
}

/** The flags that set these ranges. */
export function rangeFlags({ pods, services }: Ranges): readonly string[] {
  return [`--${RANGE_FLAGS.pods}=${pods}`, `--${RANGE_FLAGS.services}=${services}`]
}

/** Both ports of the store admit only certificates of the store's CA, which signs nothing else. */
function ownFlags(dir: string, record: MemberRecord): Record<string, string> {
  const { name, ip, peers, apiAddress } = record
  const certificate = join(dir, FILES.storeCertificate)
  const ca = join(dir, FILES.storeKeys, 'ca.crt')
  const members = [...peers, { name, ip }].map((one) => `${one.name}=${urlOf(one.ip, 'peer')}`)
  return {
    name,
    'data-dir': join(dir, FILES.store),
    'initial-cluster': members.join(),
    'initial-cluster-state': peers.length === 0 ? 'new' : 'existing',
    'listen-client-urls': urlOf(ip, 'client'),
    'advertise-client-urls': urlOf(ip, 'client'),
    'cert-file': certificate,
    'key-file': certificate,
    'trusted-ca-file': ca,
    'client-cert-auth': 'true',
    'listen-peer-urls': urlOf(ip, 'peer'),
    'initial-advertise-peer-urls': urlOf(ip, 'peer'),
    'peer-cert-file': certificate,
    'peer-key-file': certificate,
    'peer-trusted-ca-file': ca,
    'peer-client-cert-auth': 'true',
    // A machine with several addresses may call from another. Every member has the CA's key anyway.
    'peer-skip-client-san-verification': 'true',
    'revoked-names-file': join(dir, FILES.removedMachines),
    'listen-object-urls': urlOf(apiAddress === undefined ? ip : '0.0.0.0', 'api'),
    'object-keys-dir': join(dir, FILES.keys),
  }
}

function nameOf(flag: string): string {
  return flag.slice(2).replace(/=.*/s, '')
}

/** Each flag is `--name=value`, or `--name` for true. */
function givenBy(flags: readonly string[]): Given {
  const given: Record<string, string[]> = {}
  for (const flag of flags) (given[nameOf(flag)] ??= []).push(/=(.*)/s.exec(flag)?.[1] ?? 'true')
  return given
}
