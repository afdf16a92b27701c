import { createHash, X509Certificate } from 'node:crypto'
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { errorText } from '../../base/index.ts'
import type { PemCertAndKey } from '../../kube/pki/api-certificate-authority.ts'
import { ifExists, replaceFile, tryNamedLock, type ReleaseLock } from '../../os/index.ts'
import { anchorsIn } from '../../rpc/index.ts'
import { ISSUED_USERS_FILE } from './issued-users.ts'
import type { NodeSettings } from '../../kube/settings/node.ts'
import { flagsOf, givenBy } from '../../base/settings/setting.ts'
import type { MachineRecord, MachineMemberRecord } from './machine.ts'
import type { CachedClusterSettings } from '../settings/cluster-values.ts'
import { MEMBER_FILES } from '../../store/process/enclosing-dirs.ts'

/** The names in a machine's data directory. A `.pem` file holds a certificate and its key. */
export const FILES = {
  ca: 'ca.crt',
  client: 'node-client.pem',
  previousClient: 'node-client-previous.pem',
  clone: 'cloned',
  serving: 'node-serving.pem',
  storeKeys: 'keys/store',
  storeCertificate: 'store.pem',
  removedMachines: 'removed-machines.json',
  revocations: 'revocations.json',
  sealingKey: 'sealing.key',
  rotation: 'rotation.json',
  formerCas: 'former-cas.crt',
  node: 'node.json',
  containerd: 'node-runtime',
  like: 'like',
  k3sImports: 'k3s-imports.json',
  backups: 'backups',
  restoring: 'restoring',
  unfinishedRestore: 'unfinished-restore.json',
  nextStore: 'next-store',
  formerStores: 'former-stores',
  upgrades: 'upgrades',
  issuedUsers: ISSUED_USERS_FILE,
  ...MEMBER_FILES,
} as const

/** A member in its file. */
type StoredMachineMember = Omit<MachineMemberRecord, 'given'> & {
  readonly serverFlags: readonly string[]
}

/** Where a machine's node keeps things, so that other commands need none of its flags. */
export interface MachineNodeRecord extends Pick<
  NodeSettings,
  'rootDir' | 'podLogsDir' | 'cniConfDir' | 'runtimeEndpoint' | 'clusterCidr' | 'clusterDns'
> {
  readonly name: string
  readonly foundIp?: string | undefined
  /** Missing in a file from before 0.4.0. */
  readonly settings?: CachedClusterSettings
}

/**
 * Rejects if another process runs a machine in one of these directories. The locks last until this
 * process ends. Resolves with a function that releases them sooner.
 */
export async function lockMachine(...dirs: readonly string[]): Promise<() => Promise<unknown>> {
  const unlocks: ReleaseLock[] = []
  for (const dir of new Set(dirs)) unlocks.push(await lockDir(dir))
  return () => Promise.all(unlocks.map((unlock) => unlock()))
}

async function lockDir(dir: string): Promise<ReleaseLock> {
  const unlock = await tryNamedLock(`keelson-${createHash('sha256').update(dir).digest('hex')}`)
  if (unlock !== undefined) return unlock
  throw new Error(`keelson init or join already runs in ${dir}; stop it first`)
}

/** Undefined if the machine is no member. */
export function readMemberRecord(dir: string): Promise<MachineMemberRecord | undefined> {
  return parseFile(join(dir, FILES.member), (text) => {
    const { serverFlags, ...member } = JSON.parse(text) as StoredMachineMember
    return { ...member, given: givenBy(serverFlags) }
  })
}

/** Undefined if the machine has not started since Keelson 0.2. */
export function readNodeRecord(dir: string): Promise<MachineNodeRecord | undefined> {
  return parseFile(join(dir, FILES.node), (text) => JSON.parse(text) as MachineNodeRecord)
}

/** The restore that has made a member, and has not ended. */
export interface UnfinishedRestore {
  /** The absolute path or the URL that the user has named. */
  readonly from: string
  readonly isFile: boolean
}

export function readUnfinishedRestore(dir: string): Promise<UnfinishedRestore | undefined> {
  const file = join(dir, FILES.unfinishedRestore)
  return parseFile(file, (text) => JSON.parse(text) as UnfinishedRestore)
}

export function writeUnfinishedRestore(dir: string, restore: UnfinishedRestore): Promise<void> {
  return writeJson(join(dir, FILES.unfinishedRestore), restore)
}

/** Stores a machine durably. Its member goes last, since that file makes the machine a member. */
export async function writeMachine(machine: MachineRecord): Promise<void> {
  const { dir, name, flags, member, settings, foundIp } = machine
  const { rootDir, podLogsDir, cniConfDir, runtimeEndpoint, clusterCidr, clusterDns } = flags
  const node = { name, rootDir, podLogsDir, cniConfDir, runtimeEndpoint, clusterCidr, clusterDns }
  await writeJson(join(dir, FILES.node), { ...node, foundIp, settings } satisfies MachineNodeRecord)
  if (member !== undefined) await writeMemberRecord(dir, member)
}

export async function writeMemberRecord(dir: string, member: MachineMemberRecord): Promise<void> {
  const { given, ...others } = member
  const stored: StoredMachineMember = { ...others, serverFlags: flagsOf(given) }
  await writeJson(join(dir, FILES.member), stored)
}

function writeJson(file: string, value: object): Promise<void> {
  return replaceFile(file, Buffer.from(`${JSON.stringify(value, null, 2)}\n`))
}

/** The cluster's CA as PEM, or both of a rotation. Undefined if the machine has not joined. */
export function readCa(dir: string): Promise<string | undefined> {
  return parseFile(join(dir, FILES.ca), (text) => {
    return (anchorsIn(text).length > 1 ? anchorsIn(text) : [new X509Certificate(text)]).join('')
  })
}

/** Undefined if there is no such file. */
export function readPair(file: string): Promise<PemCertAndKey | undefined> {
  return parseFile(file, (text) => {
    const cert = new X509Certificate(text).toString()
    const [key] = /-----BEGIN [A-Z ]+KEY-----[^]+KEY-----/.exec(text) ?? []
    if (key === undefined) throw new Error('there is no key')
    return { cert, key }
  })
}

/** One file holds both, so that no crash can leave a certificate with another's key. */
export function writePair(file: string, { cert, key }: PemCertAndKey): Promise<void> {
  return replaceFile(file, Buffer.from(`${cert.trim()}\n${key.trim()}\n`))
}

/** Undefined if there is no such file. Rejects with its name if `parse` throws. */
export async function parseFile<Value>(
  file: string,
  parse: (text: string) => Value,
): Promise<Value | undefined> {
  const text = await ifExists(readFile(file, 'utf8'))
  try {
    return text === undefined ? undefined : parse(text)
  } catch (cause) {
    throw new Error(`${file} is damaged: ${errorText(cause)}`, { cause })
  }
}
