// `keelson takeover back`: the old service runs again, on its own store and the volumes' present
// files.
import { existsSync, readdirSync } from 'node:fs'
import { rename, rm } from 'node:fs/promises'
import { basename, dirname, join, resolve } from 'node:path'
import { liveKeysIn, saveStoppedMember } from '../../store/snapshot/index.ts'
import { counted, errorText, listText, sleep, unlessThrown } from '../../base/index.ts'
import { idOf } from '../../kube/addons/local-volumes/volume-folder-store.ts'
import { POOL_SOURCE_FILE } from '../../kube/addons/local-volumes/names.ts'
import { PersistentVolumeClaim } from '../../kube/api/generated/core.ts'
import { keyOf } from '../../kube/api/objects/resource.ts'
import type { KubeClient } from '../../kube/client/kube-client.ts'
import { verdictsOf } from '../../kube/health/finding.ts'
import { ifExists, makeFolder, realClock, syncFolder } from '../../os/index.ts'
import { assertRoot } from '../agent/host.ts'
import { readEncryptionFile } from '../../kube/control-plane/process/api-security.ts'
import { FILES } from '../layout/machine-dir.ts'
import { CONFIG_FILE } from '../settings/machine-paths.ts'
import { INIT_SETTINGS } from '../settings/machine.ts'
import { readSettings } from '../../base/settings/setting.ts'
import { allOf } from './objects/origin.ts'
import { decodeCluster } from './objects/stored-cluster.ts'
import { planReset, reset } from '../removal/reset.ts'
import { changesBetween, nameOf, saveChanges, type TakeoverObjectChange } from './changes.ts'
import {
  FIRST_STORE,
  firstServerOf,
  isFirstServer,
  lockJournal,
  readJournal,
  removeJournal,
  writeJournal,
  type TakeoverJournal,
} from './journal.ts'
import { returnKubeletFolder } from './kubelet-folder.ts'
import { apiOwner, nodeAccessOf } from './node-access.ts'
import { startOldService } from './old-service.ts'
import { awaitBaseline, lacksNothing } from './proof.ts'
import { copyPrivately } from './start-keelson.ts'
import { signOfUninstall } from './survey.ts'
import { absentVolumes, driverDirIn, returnVolumes } from './volumes.ts'
import type { HealthFinding } from '../../base/health/finding.ts'
import { notChecked } from '../../base/health/finding.ts'

const POLL_MS = 250
/** Of Keelson's data directory, these are kept. */
const KEPT = [FILES.store, FILES.keys, FILES.backups]

/** Options of {@link goBack}. */
export interface TakeoverRollbackOptions {
  /** Goes back although a volume's files are not on this machine. */
  readonly isForced: boolean
  readonly timeoutMs: number
  /** Gets what is about to happen, before anything changes. It rejects to stop there. */
  readonly confirm: (summary: string) => Promise<void>
  readonly tell: (progress: string) => void
}

/** How a way back has ended. Only the first server has changes. */
export interface TakeoverRollbackResult {
  readonly findings: readonly HealthFinding[]
  readonly changes: readonly {
    readonly change: TakeoverObjectChange['change']
    readonly object: string
  }[]
}

/** The folders of one machine. */
interface TakeoverFolders {
  readonly dir: string
  readonly rootDir: string
  /** Gets Keelson's store, keys and backups. It lies beside `dir`, so a rename can fill it. */
  readonly kept: string
  /** Gets the volumes that were made on Keelson. */
  readonly keptVolumes: string
}

/** Undoes a takeover, also one that has not finished, or goes on with an earlier way back. */
export async function goBack(order: TakeoverRollbackOptions): Promise<TakeoverRollbackResult> {
  assertRoot()
  await lockJournal()
  let journal = await readJournal()
  if (journal === undefined)
    throw new Error('no takeover has begun on this machine, so there is nothing to undo')
  const { old } = journal
  const folders = foldersOf(journal)
  const isUnderWay = journal.phase === 'clearing' || journal.phase === 'restarting'
  if (!isUnderWay) await assertOpen(journal, folders, order)
  const { client } = await nodeAccessOf(old)
  const summary =
    `Keelson and its pods stop, and ${old.unit} starts again. ` +
    'The volumes keep their present files, and those that were made on Keelson are set aside. ' +
    'All objects return to their state at the takeover.'
  if (!isUnderWay) await order.confirm(summary)
  const lead = (await nodeAccessOf(old, firstServerOf(journal))).client
  if (!isFirstServer(journal) && !isUnderWay && (await apiOwner(lead)) === 'keelson') {
    const where = firstServerOf(journal)?.name ?? 'each server'
    order.tell(`this machine waits for keelson takeover back on ${where}`)
    await untilApi(lead, (owner) => owner !== 'keelson')
  }
  process.on('SIGHUP', () => {})
  if (journal.phase !== 'restarting') {
    journal = await writeJournal({ ...whatHasMoved(journal), phase: 'clearing' })
    await clear(journal, folders, order.tell)
    journal = await writeJournal({ ...journal, phase: 'restarting' })
  }
  // A kubelet that has seen Keelson's higher revisions would miss the old API's changes.
  for (const server of journal.servers) {
    const other = (await nodeAccessOf(old, server)).client
    if ((await apiOwner(other)) !== 'keelson') continue
    order.tell(`waiting for keelson takeover back to stop ${server.name}`)
    await untilApi(other, (owner) => owner !== 'keelson')
  }
  if (old.server === undefined) {
    order.tell(`waiting for the API of ${old.distribution}`)
    await untilApi(client, (owner) => owner === 'old')
  }
  order.tell(`starting ${old.unit}`)
  await startOldService(old)
  const proof = await prove(journal, client, order)
  const { findings, changes } = await describeKept(journal, folders)
  // A second run must find the journal, or it could not prove the result again.
  if (proof.every(({ level }) => level === 'ok')) await removeJournal()
  return { findings: [...proof, ...findings], changes }
}

/** Before the phase `starting`, no volume has moved, and the pods may never have stopped. */
function whatHasMoved(journal: TakeoverJournal): TakeoverJournal {
  if (journal.phase !== 'stopping') return journal
  const { baseline, handover } = journal
  const pods = baseline.pods.map((pod) => ({ ...pod, containers: [] }))
  return { ...journal, baseline: { ...baseline, pods }, handover: { ...handover, volumes: [] } }
}

function foldersOf({ given, stamp }: TakeoverJournal): TakeoverFolders {
  const flags = readSettings(INIT_SETTINGS, given)
  const dir = resolve(flags.dataDir)
  const rootDir = resolve(flags.rootDir)
  return { dir, rootDir, kept: `${dir}-${stamp}`, keptVolumes: join(rootDir, `volumes-${stamp}`) }
}

function ownVolumes({ handover, node }: TakeoverJournal): TakeoverJournal['handover']['volumes'] {
  return handover.volumes.filter((one) => one.node === node)
}

/** Rejects if the old service could not run again, or would lack a volume's files. */
async function assertOpen(
  journal: TakeoverJournal,
  { rootDir }: TakeoverFolders,
  { isForced }: TakeoverRollbackOptions,
): Promise<void> {
  const { old } = journal
  const cause = await signOfUninstall(old)
  if (cause !== undefined) {
    throw new Error(
      `nothing was changed, because ${old.distribution} has been uninstalled. ${cause}`,
    )
  }
  const absent = absentVolumes(ownVolumes(journal), rootDir).map(({ name }) => name)
  if (absent.length === 0 || isForced) return
  throw new Error(
    `nothing was changed: the files of ${listText(absent)} are no longer on this machine; ` +
      'bring them here with keelson volume move, or pass --force to go back without them',
  )
}

async function untilApi(client: KubeClient, isWanted: (owner: string) => boolean): Promise<void> {
  while (!isWanted(await apiOwner(client))) await sleep(realClock, POLL_MS)
}

/** A reset, before whose deletions all data is returned or set aside. */
async function clear(
  journal: TakeoverJournal,
  folders: TakeoverFolders,
  tell: TakeoverRollbackOptions['tell'],
): Promise<void> {
  const { dir, rootDir, kept, keptVolumes } = folders
  const keepData = async (): Promise<void> => {
    await returnVolumes(ownVolumes(journal), rootDir, journal.stamp)
    const driver = driverDirIn(rootDir)
    const holds = (name: string): boolean =>
      !!unlessThrown(() => readdirSync(join(driver, name)))?.length
    if (['volumes', 'snapshots'].some(holds) || existsSync(join(driver, POOL_SOURCE_FILE))) {
      await rename(driver, keptVolumes)
      await syncFolder(rootDir)
    }
    await makeFolder(kept)
    if (existsSync(CONFIG_FILE)) await copyPrivately(CONFIG_FILE, join(kept, basename(CONFIG_FILE)))
    for (const name of KEPT) await ifExists(rename(join(dir, name), join(kept, name)))
    for (const folder of [kept, dirname(kept)]) await syncFolder(folder)
  }
  const plan = await planReset({ 'data-dir': [dir] })
  await (plan === undefined ? keepData() : reset(plan, tell, keepData))
  await returnKubeletFolder()
}

async function prove(
  journal: TakeoverJournal,
  client: KubeClient,
  order: TakeoverRollbackOptions,
): Promise<HealthFinding[]> {
  const { ok, failure } = verdictsOf('proof')
  const { old, node, baseline } = journal
  order.tell('waiting for the pods and Services that worked before the takeover')
  const lacks = await awaitBaseline(client, journal, order.timeoutMs)
  if (lacksNothing(lacks)) {
    const pods = `Its pods that were ready (${baseline.pods.length}) are ready again`
    return [
      ok(
        `${old.distribution} runs ${node}. ${pods}, and each Service that answered here answers again.`,
      ),
    ]
  }
  const advice = `run keelson takeover back on all other machines too, read journalctl -u ${old.unit}, and then run this command again`
  return [...lacks.pods, ...lacks.listeners.map(({ lack }) => lack)].map((lack) =>
    failure('NotReadyAgain', `After the move, ${lack}.`, advice),
  )
}

/** Keelson's store has stopped, so it can be compared with the one that it began with. */
async function describeKept(
  { given }: TakeoverJournal,
  { kept, keptVolumes }: TakeoverFolders,
): Promise<TakeoverRollbackResult> {
  const { ok, warning } = verdictsOf('changes')
  const findings: HealthFinding[] = []
  if (existsSync(keptVolumes)) {
    const message = `Keelson's volumes and copies that the old cluster does not use are kept in ${keptVolumes}.`
    findings.push(warning('ChangedOnKeelson', message, 'copy the files that you need from there'))
  }
  const store = join(kept, FILES.store)
  if (!existsSync(store) || !existsSync(FIRST_STORE)) return { findings, changes: [] }
  const dir = join(kept, 'changes')
  try {
    const config = given['encryption-provider-config']?.at(-1)
    const rules = readEncryptionFile(config && join(kept, FILES.keys, basename(config)))
    const last = join(kept, 'last.db')
    await saveStoppedMember(store, last)
    const before = decodeCluster(await liveKeysIn(FIRST_STORE), rules)
    const after = decodeCluster(await liveKeysIn(last), rules)
    if (after.unreadable[0] !== undefined) throw new Error(after.unreadable[0].cause)
    const changes = changesBetween(before.objects, after.objects)
    await rm(dir, { recursive: true, force: true })
    await saveChanges(dir, changes)
    findings.push(
      ...describeNewClaims(changes, keptVolumes),
      changes.length === 0
        ? ok('No user has changed an object on Keelson.')
        : warning(
            'ChangedOnKeelson',
            `The old cluster lacks the changes of ${counted(changes.length, 'object')}. Those that were not deleted are saved in ${dir}, with Secrets in plain text.`,
            'read the files, and apply those that you want with kubectl apply -f',
          ),
      ok(`Keelson's store, keys and backups are kept in ${kept}.`),
    )
    return {
      findings,
      changes: changes.map(({ change, object }) => ({ change, object: nameOf(object) })),
    }
  } catch (error) {
    const message = `The changes could not be listed. Keelson's store is kept in ${store}.`
    return {
      findings: [...findings, notChecked('changes', errorText(error), message)],
      changes: [],
    }
  }
}

function describeNewClaims(
  changes: readonly TakeoverObjectChange[],
  keptVolumes: string,
): readonly HealthFinding[] {
  const created = changes.filter(({ change }) => change === 'created').map(({ object }) => object)
  return allOf(created, PersistentVolumeClaim).flatMap(({ metadata, spec }) => {
    if (spec.volumeName === undefined) return []
    const folder = join(keptVolumes, 'volumes', idOf(spec.volumeName), 'data')
    const message = `The claim ${keyOf(metadata)} was made on Keelson. If its volume was local, its node keeps the files in ${folder}.`
    const advice = 'apply its manifest, and copy the files into the new volume'
    return verdictsOf('changes').warning('ChangedOnKeelson', message, advice)
  })
}
