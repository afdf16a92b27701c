// Gives a stopped member another store, and keeps all else of its machine: name, address, keys,
// images and volumes. Its former store is set aside. Both commands can be repeated after a failure.
import { existsSync } from 'node:fs'
import { readdir, rename, rm } from 'node:fs/promises'
import { join, resolve } from 'node:path'
import type { BackupPoint } from '../../../store/backup/changes/index.ts'
import { hostOfUrl, UsageError } from '../../../base/index.ts'
import { ifExists, makeFolder, realClock, syncFolder, textOrEmpty } from '../../../os/index.ts'
import { anchorsIn } from '../../../rpc/index.ts'
import { knownApiServers } from '../../agent/api-servers.ts'
import { assertRoot } from '../../agent/host.ts'
import { BUMP_REVISIONS } from '../../../store/backup/jobs/jobs.ts'
import { openBackup, restoreLocation } from './open-backup.ts'
import { look, type RecoveryCandidateDir } from '../../../store/process/recover.ts'
import type { BackupSettings } from '../../../store/settings/backups.ts'
import { cloneCause } from '../../clones/stand-back.ts'
import { isRefused } from '../../init-and-join/enrol.ts'
import { FILES, lockMachine, readMemberRecord, readNodeRecord } from '../../layout/machine-dir.ts'
import { readCa, readPair, writeMemberRecord } from '../../layout/machine-dir.ts'
import { refuseVoteOnly, urlOf, type MachineMemberRecord } from '../../layout/machine.ts'
import { memberBackupSettings } from '../../process/member-flags.ts'
import { addLearner, membersAt } from '../../process/membership.ts'
import { findRunning, otherMembers, type OtherStoreMemberHost } from './recover.ts'
import { adoptKeys, serviceVariablesIfInstalled } from '../../layout/service-environment.ts'
import type { BackupContentsSummary } from '../../backups/jobs.ts'

const STOP_ADVICE = 'stop Keelson there first: systemctl disable --now keelson'

/** What has become of a member's store. */
export interface StoreReplacementResult {
  readonly member: string
  readonly address: string
  /** The folder that has the former store. Null if there was none to set aside. */
  readonly setAside: string | null
  /** The members of the former store that have yet to join the new one. */
  readonly others: readonly string[]
}

/** A backup, and those settings of its place that differ from the member's own. */
export interface StoreReplacementBackup {
  readonly from: string
  readonly to?: BackupPoint | undefined
  readonly settings: Partial<BackupSettings>
}

/** Makes the member the only one of a store that is restored from a backup of its cluster. */
export function replaceWithBackup(
  dir: string,
  source: StoreReplacementBackup,
  tell: (text: string) => void,
): Promise<StoreReplacementResult> {
  return whileStopped(dir, async (record) => {
    refuseVoteOnly(record)
    const { name, ip } = record
    const former = await formerStore(dir)
    const others = former ? otherMembers(former.survivor) : await rememberedMembers(dir, record)
    const running = await findRunning(others)
    if (running !== undefined) {
      const problem = `the member ${running.name} still runs at ${running.host}`
      throw new Error(`nothing was changed: ${problem}; ${STOP_ADVICE}`)
    }
    adoptKeys((await serviceVariablesIfInstalled()) ?? {})
    const settings = { ...(await memberBackupSettings(dir, record)), ...source.settings }
    const stage = join(dir, FILES.nextStore)
    const next = join(stage, FILES.store)
    try {
      const backup = await openBackup({
        from: restoreLocation(source.from, settings),
        to: source.to,
        stage,
        hasEncryption: 'encryption-provider-config' in record.given,
        passwordFile: settings.backupPasswordFile,
        readsKeys: false,
        tell,
        signal: new AbortController().signal,
      })
      assertOwnBackup(dir, backup.contents)
      await rm(next, { recursive: true, force: true })
      await makeFolder(stage)
      // Agents that run on, and the epochs of volumes, have seen the former store's revisions.
      const ahead = Math.max(0, (former?.survivor.revision ?? 0) - backup.contents.revision)
      const member = { name, dataDir: next, peer: urlOf(ip, 'peer') }
      await backup.restoreMembers([member], BUMP_REVISIONS + ahead)
    } catch (error) {
      if (existsSync(join(dir, FILES.store))) await rm(stage, { recursive: true, force: true })
      throw error
    }
    const setAside = await setStoreAside(dir)
    await writeMemberRecord(dir, { ...record, peers: [], isLearner: false })
    await rename(next, join(dir, FILES.store))
    await syncFolder(dir)
    await rm(stage, { recursive: true })
    return { member: name, address: ip, setAside, others: others.map((one) => one.name) }
  })
}

/** Makes the member a new one of the store at `viaIp`. It needs no token, as it has the keys. */
export function replaceWithPeer(dir: string, viaIp: string): Promise<StoreReplacementResult> {
  return whileStopped(dir, async (record) => {
    const place = { dir, name: record.name, ip: record.ip }
    const done = { member: record.name, address: record.ip, others: [] }
    const stage = join(dir, FILES.nextStore)
    const namesake = (await membersAt(place, viaIp)).find(({ name }) => name === record.name)
    const hasStore = existsSync(join(dir, FILES.store))
    if (hasStore && namesake && namesake.id === (await formerStore(dir))?.survivor.memberId) {
      return { ...done, setAside: null }
    }
    const pair = await readPair(join(dir, FILES.client))
    if (pair && (await isRefused(urlOf(viaIp, 'api'), (await readCa(dir)) ?? '', pair))) {
      const problem =
        "the cluster refuses this machine's certificate, as after keelson machine remove"
      throw new Error(`${problem}; run keelson reset, and join again`)
    }
    const peers = await addLearner(place, viaIp)
    await makeFolder(stage)
    const setAside = await setStoreAside(dir)
    await writeMemberRecord(dir, { ...record, peers, isLearner: true })
    await rm(stage, { recursive: true })
    await syncFolder(dir)
    return { ...done, setAside }
  })
}

async function whileStopped<Result>(
  dir: string,
  work: (record: MachineMemberRecord) => Promise<Result>,
): Promise<Result> {
  assertRoot()
  const record = await readMemberRecord(dir)
  if (record === undefined) {
    throw new UsageError(
      `${dir} holds no member of the store; run this command on a machine that is a member`,
    )
  }
  const clone = cloneCause(dir)
  if (clone !== undefined) throw clone
  const unlock = await lockMachine(resolve(dir)).catch((cause: unknown) => {
    const advice = 'stop it first: systemctl disable --now keelson'
    throw new Error(`nothing was changed: Keelson is running on this machine; ${advice}`, { cause })
  })
  try {
    return await work(record)
  } finally {
    await unlock()
  }
}

/** The present store, or the newest readable one that was set aside. */
async function formerStore(dir: string): Promise<RecoveryCandidateDir | undefined> {
  const aside = join(dir, FILES.formerStores)
  const names = (await ifExists(readdir(aside))) ?? []
  const older = names.toSorted().toReversed()
  for (const path of [join(dir, FILES.store), ...older.map((name) => join(aside, name))]) {
    const found = existsSync(path) ? await look(path) : undefined
    if (found !== undefined && 'survivor' in found) return found
  }
  return undefined
}

/** The other members, as far as a machine knows them whose store cannot be read. */
async function rememberedMembers(
  dir: string,
  own: MachineMemberRecord,
): Promise<readonly OtherStoreMemberHost[]> {
  const node = await readNodeRecord(dir)
  const servers = node ? knownApiServers(node.rootDir).map(hostOfUrl) : []
  const hosts = new Set([...own.peers.map(({ ip }) => ip), ...servers])
  hosts.delete(own.ip)
  return [...hosts].map((host) => {
    return { name: own.peers.find(({ ip }) => ip === host)?.name ?? host, host }
  })
}

/** The machine keeps its keys and its address ranges, which fit no other cluster's objects. */
function assertOwnBackup(dir: string, { hasObjects, ca }: BackupContentsSummary): void {
  if (!hasObjects) throw new UsageError('nothing was changed: the backup has no Kubernetes objects')
  if (ca === undefined) return
  const pem = [FILES.ca, FILES.formerCas].map((name) => textOrEmpty(join(dir, name))).join('\n')
  const known = anchorsIn(pem).map(({ fingerprint256 }) => fingerprint256)
  if (anchorsIn(ca).some(({ fingerprint256 }) => known.includes(fingerprint256))) return
  const advice = 'name a backup file of this cluster, or restore that backup on a new machine'
  throw new UsageError(`nothing was changed: the backup belongs to another cluster; ${advice}`)
}

async function setStoreAside(dir: string): Promise<string | null> {
  const store = join(dir, FILES.store)
  if (!existsSync(store)) return null
  const folder = join(dir, FILES.formerStores)
  const stamp = new Date(realClock.wallTime()).toISOString().replaceAll(/[-:]|\.\d+/g, '')
  await makeFolder(folder)
  await rename(store, join(folder, stamp))
  await syncFolder(folder)
  await syncFolder(dir)
  return join(folder, stamp)
}
