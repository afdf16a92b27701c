// `keelson backup`: saves the store, the keys and the volumes now, as the schedule does.
import { existsSync } from 'node:fs'
import { addBackup, backupName, listBackups } from '../../store/backup/archive/index.ts'
import {
  openPlace,
  type BackupLocationConfig,
  type StoreMoment,
  type BackupStorage,
} from '../../store/backup/archive/index.ts'
import { errorText, sleep, UsageError } from '../../base/index.ts'
import type { Client } from '../../client/index.ts'
import { realClock } from '../../os/index.ts'
import { checkAccess, locationOf } from '../../store/backup/jobs/backup-plan.ts'
import { bytesOf, originNow } from './over-client.ts'
import { localVolumes, type VolumeJobReport } from './volumes/cluster.ts'
import { readProtections } from './volumes/protections.ts'
import { repositoryAt } from './repository/repository.ts'
import { saveVolumes } from './volumes/save.ts'
import { adoptKeys, serviceVariablesIfInstalled } from '../layout/service-environment.ts'
import { backupSettingsOf } from '../find-cluster/backup-settings.ts'
import {
  adminClient,
  storeAccess,
  withStore,
  type AdminStoreAccess,
} from '../find-cluster/clients.ts'
import type { LocalKeelsonInstallation } from '../find-cluster/own-cluster.ts'
import { passwordGuard } from '../../store/backup/password/password-check.ts'
import { lockOf } from './repository/password-check.ts'
import { placeOf } from './repository/repository-files.ts'

const NO_KEYS =
  "warning: the Kubernetes API's keys are not saved, " +
  'so existing kubeconfigs will not work after a restore; pass --password-file, or --keys'

/** What the user has chosen. The cluster's settings supply the rest. */
export interface BackupCommandOptions {
  readonly to?: string | undefined
  readonly passwordFile?: string
  readonly keys?: boolean
  readonly volumes?: boolean
  readonly s3Endpoint?: string
  readonly s3Region?: string
}

/** Where a backup goes, and what it holds besides the store. */
export interface BackupDestination {
  readonly location: BackupLocationConfig
  readonly passwordFile: string
  readonly hasKeys: boolean
  readonly hasVolumes: boolean
}

/** The JSON of `keelson backup`. */
export interface BackupCommandResult {
  readonly name: string
  readonly location: string
  readonly size: number
  readonly revision: number
  readonly hasKeys: boolean
  readonly volumes: readonly VolumeJobReport[]
  /** The claims whose files this backup lacks, as `NAMESPACE/NAME`. Empty without a quorum. */
  readonly unsaved: readonly string[]
}

/** How a command reports, and learns that it shall stop. */
export interface BackupProgressReporter {
  readonly tell: (text: string) => void
  readonly signal: AbortSignal
}

/** Also gives this process the service's S3 credentials, unless it has its own. */
export async function chooseTarget(
  cluster: LocalKeelsonInstallation | undefined,
  choice: BackupCommandOptions,
): Promise<BackupDestination> {
  const settings = await backupSettingsOf(cluster)
  const { to = settings.backupTo, passwordFile = settings.backupPasswordFile } = choice
  if (to === '') {
    throw new UsageError(
      'no backup location is configured on this host; name a folder or s3://BUCKET/PREFIX',
    )
  }
  if (cluster?.kind === 'member') adoptKeys((await serviceVariablesIfInstalled()) ?? {})
  const location = locationOf(to, {
    backupS3Endpoint: choice.s3Endpoint ?? settings.backupS3Endpoint,
    backupS3Region: choice.s3Region ?? settings.backupS3Region,
  })
  const isAsScheduled = location.url === settings.backupTo && choice.passwordFile === undefined
  // Plain keys make their reader an administrator, so they are saved only on request.
  const hasKeys = choice.keys ?? (isAsScheduled ? settings.backupKeys : !!passwordFile)
  const hasVolumes = choice.volumes ?? (isAsScheduled ? settings.backupVolumes : !!passwordFile)
  if (hasVolumes && !passwordFile) throw new UsageError('--volumes needs --password-file')
  return { location, passwordFile, hasKeys, hasVolumes }
}

/** Takes a backup, and deletes none. It works without a quorum too, but then saves no volume. */
export async function backUp(
  cluster: LocalKeelsonInstallation,
  choice: BackupCommandOptions,
  progress: BackupProgressReporter,
): Promise<BackupCommandResult> {
  const { tell, signal } = progress
  const access = await storeAccess(cluster)
  const target = await chooseTarget(cluster, choice)
  const { location, passwordFile } = target
  await checkAccess(target, process.env, { to: 'to', passwordFile: 'password-file' })
  const repository = passwordFile ? await repositoryAt(location, passwordFile) : undefined
  const place = openPlace(location, process.env, signal)
  const endpoint = await newestMember(access)
  return withStore({ ...access, endpoints: [endpoint] }, async (store) => {
    // The read returns once the member has applied all that was acknowledged.
    const hasQuorum = await store.members().then(Boolean, () => false)
    if (!hasQuorum)
      tell(
        'warning: the store has no quorum, ' +
          'so this backup has no volumes and may lack the latest writes',
      )
    const origin = await unusedOrigin(store, endpoint, place)
    const hasApi = existsSync(cluster.keysDir)
    const hasKeys = hasApi && target.hasKeys
    tell(`saving the store${hasKeys ? ' and its keys' : ''} in ${location.url}`)
    const checkPassword =
      repository &&
      passwordGuard(placeOf(repository, signal), lockOf(repository, signal), origin, signal)
    const order = {
      origin,
      passwordFile,
      checkPassword,
      keysDir: hasKeys ? cluster.keysDir : undefined,
    }
    const { name, bytes } = await addBackup(place, order, bytesOf(store, signal), signal)
    if (hasApi && !hasKeys) tell(NO_KEYS)
    if (hasKeys && !passwordFile)
      tell(
        'warning: the saved private keys are not encrypted; pass --password-file to encrypt them',
      )
    const file = place.locate(name)
    const taken = { name, location: file, size: bytes, revision: origin.revision, hasKeys }
    try {
      if (!hasQuorum) throw new Error('the Kubernetes API needs a quorum')
      return { ...taken, ...(await addVolumes(cluster, store, { ...target, name }, progress)) }
    } catch (cause) {
      if (!target.hasVolumes) return { ...taken, volumes: [], unsaved: [] }
      throw new Error(
        `the store was saved as ${file}, but no volume was saved: ${errorText(cause)}`,
        { cause },
      )
    }
  })
}

/** The endpoint on this host that has applied the most. */
function newestMember(access: AdminStoreAccess): Promise<string> {
  return withStore(access, async (store) => {
    const asked = access.endpoints.map(async (url) => ({ url, ...(await store.status(url)) }))
    const answers = await Promise.allSettled(asked)
    const [best] = answers
      .flatMap((answer) => (answer.status === 'fulfilled' ? answer.value : []))
      .toSorted((a, b) => b.revision - a.revision || Number(b.isLeader) - Number(a.isLeader))
    if (best !== undefined) return best.url
    const reason = await Promise.all(asked).then(() => '', errorText)
    throw new Error(`no member of this host answers: ${reason}`)
  })
}

/** A name has only whole seconds, and a backup must not replace another. */
async function unusedOrigin(
  store: Client,
  endpoint: string,
  place: BackupStorage,
): Promise<StoreMoment> {
  for (; ; await sleep(realClock, 1000)) {
    const origin = await originNow(store, await store.status(endpoint))
    const others = await listBackups(place)
    if (!others.some(({ name }) => name === backupName(origin))) return origin
  }
}

async function addVolumes(
  cluster: LocalKeelsonInstallation,
  store: Client,
  { location, passwordFile, hasVolumes, name }: BackupDestination & { readonly name: string },
  progress: BackupProgressReporter,
): Promise<Pick<BackupCommandResult, 'volumes' | 'unsaved'>> {
  const client = await adminClient(cluster, store)
  if (client === undefined) return { volumes: [], unsaved: [] }
  const all = await localVolumes(client)
  let volumes: readonly VolumeJobReport[] = []
  if (all.length > 0 && hasVolumes) {
    const repository = await repositoryAt(location, passwordFile)
    volumes = await saveVolumes({ ...progress, client, repository }, name, all)
  } else if (all.length > 0) {
    progress.tell(
      `warning: the files of local volumes (${all.length}) are not saved; see --volumes`,
    )
  }
  const unsaved: string[] = []
  for (const { foreignSource, needsBackup, ...names } of await readProtections(client)) {
    const claim = `${names.namespace}/${names.name}`
    const outcome = volumes.find((one) => one.claim === claim)?.outcome
    if (outcome === 'saved') continue
    unsaved.push(claim)
    // A failure has been told already.
    if (outcome !== undefined || !needsBackup) continue
    const cause = foreignSource ? `, because Keelson cannot save a volume of ${foreignSource}` : ''
    progress.tell(`warning: this backup lacks the files of the claim ${claim}${cause}`)
  }
  return { volumes, unsaved }
}
