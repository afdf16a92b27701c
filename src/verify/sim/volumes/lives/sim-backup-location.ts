// A place of backups. The product decides what is pruned, what each volume counts on, and which
// password fits. restic and the files of the store are models.
import { backupName, originOf } from '../../../../store/backup/archive/index.ts'
import type { ResticVolumeSnapshot } from '../../../../kube/addons/local-volumes/backups/restic.ts'
import { PersistentVolumeClaim } from '../../../../kube/api/generated/core.ts'
import { keyOf } from '../../../../kube/api/objects/resource.ts'
import {
  judgePassword,
  planPasswordChange,
} from '../../../../store/backup/password/password-rules.ts'
import type {
  ResticKeyOwner,
  ResticKeyIdsByPassword,
} from '../../../../store/backup/password/password-rules.ts'
import {
  expiredSnapshots,
  type ResticRepositoryContents,
} from '../../../../machines/backups/repository/retention.ts'
import { readClaims } from '../../../../machines/backups/volumes/claims.ts'
import { localVolumes, type LocalVolume } from '../../../../machines/backups/volumes/cluster.ts'
import { markFromHoldings } from '../../../../machines/backups/volumes/marks.ts'
import { workOf } from '../../../../machines/backups/volumes/save.ts'
import type { VolumeWriteBitset } from '../volume-sim-judge.ts'
import type { SimStoreBackup } from '../sim-api.ts'
import { isEarlierState, LAST_BACKUP, ONE_PASSWORD } from './ledger.ts'
import type { VolumeLifecycleCluster } from './life-cluster.ts'

export const PLACE = 'the place'
/** The setting `backup-keep`. */
export const KEEP = 2

export type SimRepositorySnapshot = ResticVolumeSnapshot & { readonly writes: VolumeWriteBitset }

/** A backup of the store, with its archive of keys. */
export interface SimStoreBackupFile {
  readonly name: string
  store: SimStoreBackup
  /** The rows that had been written when it began. */
  readonly written: VolumeWriteBitset
  /** That of its archive of keys. */
  password: number
}

export class SimBackupLocation {
  /** The oldest first. */
  saved: readonly SimRepositorySnapshot[] = []
  files: readonly SimStoreBackupFile[] = []
  /** Also the pruned ones, since a user may have copied them elsewhere. */
  readonly everTaken: SimStoreBackupFile[] = []
  /** What the password file has. */
  password = 1
  readonly #cluster: VolumeLifecycleCluster
  /** The passwords that open the repository. */
  readonly #keys: Record<ResticKeyOwner, Set<number>> = {
    user: new Set([1]),
    nodes: new Set([1]),
  }
  #snapshots = 0

  constructor(cluster: VolumeLifecycleCluster) {
    this.#cluster = cluster
  }

  /** One run of the schedule. With a password that does not fit, it changes nothing. */
  async backUp(): Promise<void> {
    const { api, client, clusterId, ledger, world } = this.#cluster
    const { password } = this
    const opensArchives = this.files.map((one) => one.password === password)
    if (
      judgePassword({ opensRepository: this.#keys.user.has(password), opensArchives }) === 'wrong'
    )
      return
    // As `repositoryForNodes`.
    this.#keys.nodes.add(password)
    const store = api.backUp()
    const name = backupName({
      clusterId,
      identity: undefined,
      time: world.clock.wallTime(),
      revision: store.revision,
    })
    const file = { name, store, written: ledger.written, password }
    this.everTaken.push(file)
    const own = [...this.files, file].filter((one) => originOf(one.name)?.clusterId === clusterId)
    this.files = [...this.files, file].filter((one) => !own.slice(0, -KEEP).includes(one))
    for (const volume of await localVolumes(client)) this.#save(name, volume)
    await this.mark()
    await this.#prune()
    this.#checkPasswords()
  }

  async mark(): Promise<void> {
    const holdings = (): ResticRepositoryContents => ({ place: PLACE, saved: this.saved })
    await markFromHoldings(this.#cluster.client, holdings(), async () => holdings())
  }

  /** `keelson backup change-password`, which is killed after `stepsMax` writes. */
  changePassword(old: number, next: number, stepsMax: number): void {
    const pairOf = (owner: ResticKeyOwner): ResticKeyIdsByPassword => {
      const idOf = (password: number) =>
        this.#keys[owner].has(password) ? `${password}` : undefined
      return { old: idOf(old), new: idOf(next) }
    }
    const archives = this.files.map(({ name, password }) => {
      return {
        name,
        opensWith: password === old ? 'old' : password === next ? 'new' : 'neither',
      } as const
    })
    const repository = { user: pairOf('user'), nodes: pairOf('nodes') }
    for (const step of planPasswordChange({ repository, archives })?.slice(0, stepsMax) ?? []) {
      if (step.type === 'addKey') this.#keys[step.owner].add(next)
      else if (step.type === 'removeKey') this.#keys[step.owner].delete(Number(step.id))
      else if (step.type === 'encryptArchive') {
        for (const file of this.files) if (file.name === step.name) file.password = next
      }
      this.#checkPasswords()
    }
  }

  #save(backup: string, volume: LocalVolume): void {
    const { handle, claim } = volume
    const node = this.#cluster.nodeNamed(volume.node)
    const copy = node?.volumeOf(handle).copyForBackup()
    const work = workOf(backup, [volume], '')
    if (node === undefined || copy === undefined || work.type !== 'save') return
    const id = String(++this.#snapshots).padStart(8, '0')
    const time = node.agent.time.wallTime()
    const saved = {
      ...work.shapes?.[handle],
      ...copy,
      id,
      backup,
      volume: handle,
      claim,
      group: [handle],
      time,
    }
    this.saved = [...this.saved, saved].toSorted((a, b) => a.time - b.time)
  }

  async #prune(): Promise<void> {
    const { api, client, clusterId, ledger } = this.#cluster
    const rules = {
      owner: { clusterId, identity: undefined },
      backups: this.files.map(({ name }) => name),
      claims: await readClaims(client),
    }
    const expired = expiredSnapshots(this.saved, rules) as readonly SimRepositorySnapshot[]
    this.saved = this.saved.filter((one) => !expired.includes(one))
    for (const { metadata } of api.view.list(PersistentVolumeClaim)) {
      const { rows } = ledger.accountOf(metadata.name)
      const isOwn = ({ claim }: ResticVolumeSnapshot): boolean => claim === keyOf(metadata)
      const hasRows = ({ writes }: SimRepositorySnapshot): boolean => (writes & rows) !== 0n
      const isOfFiles = (one: SimRepositorySnapshot): boolean =>
        isOwn(one) && isEarlierState(one.writes, rows)
      const isLost =
        (expired.some(isOwn) && !this.saved.some((one) => isOwn(one) || hasRows(one))) ||
        (expired.some(isOfFiles) && !this.saved.some(hasRows))
      if (isLost) ledger.fail(LAST_BACKUP, `the schedule has pruned that of ${metadata.name}`)
    }
  }

  #checkPasswords(): void {
    const locked = this.files.find(({ password }) =>
      Object.values(this.#keys).some((keys) => !keys.has(password)),
    )
    if (locked)
      this.#cluster.ledger.fail(ONE_PASSWORD, `the keys and the volumes of ${locked.name} differ`)
  }
}
