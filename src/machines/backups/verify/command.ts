// `keelson backup verify`: restores the backups at a place, and tells the cluster what came of it.
import {
  listBackups,
  openPlace,
  originOf,
  ownerText,
  owns,
  predatesWrites,
  type BackupStorage,
} from '../../../store/backup/archive/index.ts'
import { hasChain } from '../../../store/backup/changes/index.ts'
import { durationText, errorText } from '../../../base/index.ts'
import { ifExists, realClock } from '../../../os/index.ts'
import { askOwner } from '../../../store/backup/history/ask-owner.ts'
import { connectorOf, findRunningStore, type StoreConnector } from '../over-client.ts'
import { publishPlaceProof } from './publish.ts'
import { defaultScratch } from '../../../store/backup/verify/scratch.ts'
import { markVolumes } from '../volumes/marks.ts'
import { repositoryAt } from '../repository/repository.ts'
import { chooseTarget, type BackupCommandOptions, type BackupProgressReporter } from '../backup.ts'
import { adminClient, storeAccess, withStore } from '../../find-cluster/clients.ts'
import type { LocalKeelsonInstallation } from '../../find-cluster/own-cluster.ts'
import { placeProofOf } from '../../../store/backup/verify/status.ts'
import type { ResticRepositoryAccess } from '../../../kube/addons/local-volumes/backups/orders.ts'
import { verifyPlace, type PlaceReport } from './verify-place.ts'

/** A place, and its repository if it has one. */
interface BackupLocationAccess {
  readonly place: BackupStorage
  readonly repository: ResticRepositoryAccess | undefined
  readonly signal: AbortSignal
}

/** The JSON of `keelson backup verify`. */
export interface BackupVerificationResult extends Pick<PlaceReport, 'checks' | 'damage' | 'files'> {
  readonly ok: boolean
  readonly place: string
}

/**
 * It needs no cluster. `connect` reaches a store that is not this host's cluster. Rejects if the
 * place cannot be read, or the password is wrong.
 */
export async function verifyBackups(
  cluster: LocalKeelsonInstallation | undefined,
  choice: BackupCommandOptions & {
    readonly scratch?: string
    readonly connect?: StoreConnector | undefined
  },
  { tell, signal }: BackupProgressReporter,
): Promise<BackupVerificationResult> {
  const { location, passwordFile } = await chooseTarget(cluster, choice)
  const place = openPlace(location, process.env, signal)
  if ((await ifExists(place.list())) === undefined)
    throw new Error(`the backup location ${location.url} does not exist`)
  const repository = passwordFile ? await repositoryAt(location, passwordFile) : undefined
  const { scratch = defaultScratch() } = choice
  tell(`checking the backups in ${location.url}`)
  if (choice.to === undefined)
    tell('scheduled backups go there; to check another location, run keelson backup verify PLACE')
  const backups = await listBackups(place)
  const connectors = [cluster && connectorOf(cluster), choice.connect].filter((one) => !!one)
  const stores = (await Promise.all(connectors.map(findRunningStore))).filter((one) => !!one)
  const running = stores.find(({ owner }) => backups.some(({ origin }) => owns(owner, origin)))
  if (running === undefined && stores[0] && backups.some(({ origin }) => origin !== undefined)) {
    tell(`warning: these are not the backups of ${ownerText(stores[0].owner)}, which runs here`)
  }
  const order = { location, repository, passwordFile, scratch, running }
  const report = await verifyPlace({ ...order, tell, signal })
  // The proof of a backup with changes says how far those reach.
  const proven = report.checks.find(({ subject }) => subject === 'store')?.backup ?? ''
  const savesChanges = hasChain(await place.list(), proven)
  for (const line of savesChanges ? [] : ageLines(report)) tell(line)
  if (cluster !== undefined && cluster.kind !== 'node') {
    await tellCluster(cluster, location.url, { place, repository, signal }, report).catch(
      (error: unknown) => {
        tell(`warning: keelson status does not show this result: ${errorText(error)}`)
      },
    )
  }
  const { checks, damage, files } = report
  const ok = damage.length === 0 && checks.every(({ outcome }) => outcome === 'proven')
  return { ok, place: location.url, checks, damage, files }
}

/** An intact backup may still be too old to protect the present data. */
function ageLines({ checks }: PlaceReport): readonly string[] {
  const origin = originOf(checks.find(({ subject }) => subject === 'store')?.backup ?? '')
  if (origin === undefined) return []
  const age = durationText(Math.max(0, realClock.wallTime() - origin.time))
  const taken = `the newest backup of the store in this location was taken ${age} ago`
  return predatesWrites(origin)
    ? [
        `warning: ${taken}, when the store was still empty`,
        'to save the current data, run keelson backup',
      ]
    : [`${taken}; changes since then are not in it`]
}

async function tellCluster(
  cluster: LocalKeelsonInstallation,
  url: string,
  { place, repository, signal }: BackupLocationAccess,
  report: PlaceReport,
): Promise<void> {
  const access = await storeAccess(cluster)
  await withStore(access, async (store) => {
    const client = await adminClient(cluster, store)
    if (client === undefined) return
    const { saved, ledger } = report
    const held = repository && saved && { place: repository.url, saved, ...ledger }
    const hasVolumes = held && (await markVolumes(client, held, { repository, signal }))
    const owner = await askOwner(store)
    const hasStore = (await listBackups(place)).some(({ origin }) => owns(owner, origin))
    // The backups of another cluster say nothing about this one.
    if (hasStore || hasVolumes) await publishPlaceProof(client, placeProofOf(url, report, owner))
  })
}
