// The settings of `keelson server` with which a machine runs its member.
import { join, resolve } from 'node:path'
import { UsageError } from '../../base/index.ts'
import {
  checkChoices,
  checkRangesAndFiles,
} from '../../kube/control-plane/process/check-settings.ts'
import { likenessOf } from '../../kube/control-plane/like-k3s/index.ts'
import type { BackupSettings } from '../../store/settings/backups.ts'
import { withDefaults } from '../../store/settings/defaults.ts'
import { MEMBER_MACHINE_SETTINGS, type MachineSettings } from '../settings/machine.ts'
import {
  absoluteTexts,
  givenBy,
  joinGiven,
  readSettings,
  type GivenSettingTexts,
} from '../../base/settings/setting.ts'
import { FILES } from '../layout/machine-dir.ts'
import { urlOf, type MachineMemberRecord } from '../layout/machine.ts'
import { givenRanges, type ClusterCidrRanges } from '../layout/ranges.ts'
import { readServerSetup, SERVER_NAMES, type ServerSetup } from '../member/settings.ts'

/** An operator may override this. Learners that failed joins left must not block later ones. */
const DEFAULTS: GivenSettingTexts = { 'max-learners': ['8'] }

/** For a member whose operator has chosen no place for backups. The keys lie next door anyway. */
const DAILY_BACKUPS: GivenSettingTexts = {
  'backup-to': [FILES.backups],
  'backup-schedule': ['24h'],
  'backup-keep': ['7'],
  'backup-keys': ['true'],
}

/**
 * The settings of `keelson server` in a command line of `init` or `join`. Rejects for a reserved or
 * an invalid one, which must not be remembered.
 */
export async function memberGivenOf({
  given,
  serverFlag = [],
}: MachineSettings): Promise<GivenSettingTexts> {
  const history = given['keep-history']
  const chosen = joinGiven(
    absoluteTexts(MEMBER_MACHINE_SETTINGS, given),
    history === undefined ? {} : { 'auto-compaction-retention': history },
    givenBy(serverFlag),
  )
  const blank = { name: '', ip: '', given: {}, peers: [], isLearner: false }
  // With a config file, the member would ignore all of its flags.
  const reserved = [...Object.keys(ownFlags('', blank)), 'config-file']
  const taken = Object.keys(chosen).find((name) => reserved.includes(name))
  if (taken !== undefined) {
    throw new UsageError(`--server-flag cannot set --${taken}, which Keelson sets itself`)
  }
  const unknown = Object.keys(chosen).find((name) => !SERVER_NAMES.includes(name))
  if (unknown !== undefined) throw new UsageError(`--server-flag: unknown option '--${unknown}'`)
  await checkChoices((await readServerSetup(chosen, {})).flags)
  return chosen
}

/** Those of a vote-only member, which drops the `earlier` ones of parts that it does not run. */
export async function voterGivenOf(
  earlier: GivenSettingTexts,
  flags: MachineSettings,
): Promise<GivenSettingTexts> {
  const isUnused = (name: string): boolean =>
    name in MEMBER_MACHINE_SETTINGS || name === 'listen-console-urls'
  const chosen = await memberGivenOf(flags)
  const stray = Object.keys(chosen).find(isUnused)
  if (stray !== undefined) throw new UsageError(`--${stray} has no effect with --vote-only`)
  return {
    ...Object.fromEntries(Object.entries(earlier).filter(([name]) => !isUnused(name))),
    ...chosen,
  }
}

/**
 * Rejects for settings or files with which the member would not start, before they are remembered.
 * The place of backups must be usable with the variables in `backups`, `here`, or not at all.
 */
export async function checkMemberHere(
  dir: string,
  record: MachineMemberRecord,
  backups: NodeJS.ProcessEnv | 'here' | false,
): Promise<void> {
  const variables = typeof backups === 'object' ? backups : undefined
  const { checkServerSettings } = await import('../member/check-settings.ts')
  const cwd = process.cwd()
  // The member runs there, so a relative path starts there.
  process.chdir(dir)
  try {
    const checked = await checkServerSettings((await memberSetup(dir, record, {}, variables)).flags)
    if (variables !== undefined && checked.backups !== undefined) {
      const { checkForService } = await import('../backups/service-check.ts')
      await checkForService(checked.backups.plan, variables)
    } else if (backups === 'here') await checked.backups?.check()
    await checkRangesAndFiles(checked.flags)
  } finally {
    process.chdir(cwd)
  }
}

/** The settings of the member in `dir`. An operator's replace the `defaults`. */
export function memberSetup(
  dir: string,
  record: MachineMemberRecord,
  defaults: GivenSettingTexts = {},
  env: NodeJS.ProcessEnv = process.env,
): Promise<ServerSetup> {
  const { ip, apiAddress, given } = record
  const own = Object.entries(ownFlags(dir, record)).map(([name, text]) => ({ [name]: [text] }))
  const setUp = (all: GivenSettingTexts): Promise<ServerSetup> =>
    readServerSetup(withDefaults('machine', all), env)
  if (record.isVoteOnly) return setUp(joinGiven(DEFAULTS, given, ...own))
  const backups = backupDefaults(given, env)
  // The API server of such a member listens on all addresses, so it must be told its own.
  const advertised = listensEverywhere(record) ? { 'advertise-object-address': [ip] } : {}
  const names = apiAddress === undefined ? {} : { 'tls-san': [`${apiAddress},${ip}`] }
  const likeness = likenessOf(given['like']?.at(-1))
  const folder = likeness && { 'k3s-manifests': [join(likeness.dataDir, likeness.manifestsDir)] }
  const all = joinGiven(
    DEFAULTS,
    { ...defaults, ...folder },
    backups,
    advertised,
    given,
    names,
    ...own,
  )
  return setUp(all)
}

/** A place of the operator's own keeps the keys too, if a password encrypts them. */
function backupDefaults(given: GivenSettingTexts, env: NodeJS.ProcessEnv): GivenSettingTexts {
  const place = given['backup-to']?.at(-1) ?? (env['ETCD_BACKUP_TO'] || undefined)
  if (place === undefined) return given['backup-schedule']?.at(-1) === '' ? {} : DAILY_BACKUPS
  const hasPassword = given['backup-password-file']?.at(-1) ?? env['ETCD_BACKUP_PASSWORD_FILE']
  return place !== '' && hasPassword && !env['ETCD_BACKUP_KEYS'] ? { 'backup-keys': ['true'] } : {}
}

/** Throws if a new place would end the saving of the cluster's keys unasked. */
export function assertKeysDecided({ backupTo, given }: BackupSettings): void {
  if (backupTo === '' || 'backup-keys' in given) return
  throw new UsageError(
    "backup-to needs backup-password-file, which encrypts the cluster's private keys there; " +
      'or set backup-keys to true to save them unencrypted, or to false to leave them out',
  )
}

/** The member's backup settings for a process that does not run in its directory. */
export async function memberBackupSettings(
  dir: string,
  record: MachineMemberRecord,
  env?: NodeJS.ProcessEnv,
): Promise<BackupSettings> {
  const { flags } = await memberSetup(dir, record, {}, env)
  const absolute = (path: string): string => (/^$|:\/\//.test(path) ? path : resolve(dir, path))
  const backupPasswordFile = absolute(flags.backupPasswordFile)
  return { ...flags, backupTo: absolute(flags.backupTo), backupPasswordFile }
}

/** The ranges of a member with these settings. Keelson 0.2 left the defaults out. */
export function rangesOf(given: GivenSettingTexts): ClusterCidrRanges {
  const { clusterCidr, serviceClusterIpRange } = readSettings(MEMBER_MACHINE_SETTINGS)
  return { pods: clusterCidr, services: serviceClusterIpRange, ...givenRanges(given) }
}

function listensEverywhere(record: MachineMemberRecord): boolean {
  return record.apiAddress !== undefined || record.listensEverywhere === true
}

/** Both ports of the store admit only certificates of the store's CA, which signs nothing else. */
function ownFlags(dir: string, record: MachineMemberRecord): Record<string, string> {
  const { name, ip, peers } = record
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
    ...(!record.isVoteOnly && {
      'listen-object-urls': urlOf(listensEverywhere(record) ? '0.0.0.0' : ip, 'api'),
    }),
    'object-keys-dir': join(dir, FILES.keys),
  }
}
