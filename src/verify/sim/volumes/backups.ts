// A repository of backups, with the product's retention and marks, and the restores from it.
import { chance, pick, sleep } from '../../../base/index.ts'
import type { ResticVolumeSnapshot } from '../../../kube/addons/local-volumes/backups/restic.ts'
import { claimFactsOf, type ClaimWithStoredVolumes } from '../../../kube/api/backups/claim-data.ts'
import { Node, PersistentVolume } from '../../../kube/api/generated/core.ts'
import { VOLUME_MARKS } from '../../../kube/api/objects/local-volumes.ts'
import { savedOf, savedText } from '../../../kube/api/objects/volume-backup.ts'
import {
  backupsOfVolume,
  expiredSnapshots,
  nextSaved,
} from '../../../machines/backups/repository/retention.ts'
import type { VolumeSimJudge, SimBackupContents, VolumeWriteBitset } from './volume-sim-judge.ts'
import { AT, LATE_MS_MAX, type SimStoreBackup } from './sim-api.ts'
import type { VolumeSimEnvironment } from './sim-node-volume.ts'
import type { SingleVolumeSimNode } from './single-volume-sim-node.ts'

const OWNER = { clusterId: '0123456789abcdef', identity: undefined }
const PLACE = 'the repository'
const KEEP = 2
const UPLOAD_MS_MAX = 8000

type SimVolumeBackup = ResticVolumeSnapshot & SimBackupContents
type JudgedVolumeCluster = VolumeSimEnvironment & { readonly judge: VolumeSimJudge }

export class SimBackups {
  /** The oldest first. None is pruned, so that a restore can go far back. */
  readonly stores: SimStoreBackup[] = []
  readonly #cluster: JudgedVolumeCluster
  #names: readonly string[] = []
  #saved: readonly SimVolumeBackup[] = []
  /** Also those that are pruned. */
  readonly #taken = new Map<string, SimBackupContents>()
  #marked: { readonly backup: string; readonly since: number } | undefined
  #count = 0

  constructor(cluster: JudgedVolumeCluster) {
    this.#cluster = cluster
  }

  /** What a restore would take. */
  get newest(): SimVolumeBackup | undefined {
    return backupsOfVolume(this.#saved, this.#facts())[0] as SimVolumeBackup | undefined
  }

  /** The content of the backup that the volume has named for long enough to reach the placer. */
  get knownWrites(): VolumeWriteBitset {
    const { backup = '', since = Infinity } = this.#marked ?? {}
    const isKnown = this.#cluster.world.clock.now() - since > 2 * LATE_MS_MAX
    return (isKnown && this.#taken.get(backup)?.writes) || 0n
  }

  /** Saves the store, and the volume if its node answers. Then it marks and prunes. */
  async take(primary: SingleVolumeSimNode): Promise<void> {
    const { api, world } = this.#cluster
    const count = ++this.#count
    const backup = `keelson-${OWNER.clusterId}-20260101T000000Z-r${count}.db`
    // The taint is an operator's promise about the present, which a restore must not repeat.
    if (api.view.list(Node).every(({ spec }) => !spec.taints)) this.stores.push(api.backUp())
    this.#names = [...this.#names, backup].slice(-KEEP)
    const copy = primary.volume.copyForBackup()
    const time = primary.agent.time.wallTime()
    await sleep(world.clock, world.random.below(UPLOAD_MS_MAX))
    if (copy !== undefined && primary.agent.running) {
      const saved = {
        id: backup,
        backup,
        volume: primary.volume.handle,
        claim: '',
        group: [],
        time,
        count,
        ...copy,
      }
      this.#saved = [...this.#saved, saved].toSorted((a, b) => a.time - b.time)
      this.#taken.set(backup, saved)
    }
    // The member that takes the backup may die before either step.
    if (chance(world.random, 0.9)) this.#mark()
    const rules = { owner: OWNER, backups: this.#names, claims: [this.#facts()] }
    const expired = expiredSnapshots(this.#saved, rules)
    this.#saved = this.#saved.filter((one) => !expired.includes(one))
  }

  /** Stages a backup on a node and asks for the restore, unless another is under way. */
  restore(node: SingleVolumeSimNode, which: 'newest' | 'any'): void {
    const { api, world } = this.#cluster
    const isBusy = api.view.get(PersistentVolume, AT)?.metadata.annotations?.[VOLUME_MARKS.restore]
    if (isBusy || this.#saved.length === 0 || !node.agent.running || node.disk.isFull) return
    const { writes, version } =
      (which === 'newest' && this.newest) || pick(world.random, this.#saved)
    const token = `restore-${++this.#count}`
    node.disk.staged = { writes, version, token }
    annotate(this.#cluster, VOLUME_MARKS.restore, JSON.stringify({ node: node.name, token }))
  }

  /** Judges what the volume says of its backups. */
  check(): void {
    const { api, judge, world } = this.#cluster
    const volume = api.view.get(PersistentVolume, AT)
    const backup = volume && savedOf(volume)?.backup
    if (backup !== this.#marked?.backup) {
      this.#marked = backup === undefined ? undefined : { backup, since: world.clock.now() }
    }
    const named = this.#taken.get(backup ?? '')
    if (named !== undefined) judge.checkSaved(named, this.newest)
  }

  /** The storms judge the order of versions. The lives judge what restores and rewinds displace. */
  #facts(): ClaimWithStoredVolumes {
    const volume = this.#cluster.api.view.get(PersistentVolume, AT) as PersistentVolume
    return claimFactsOf(
      '',
      [{ ...volume, metadata: { ...volume.metadata, annotations: {} } }],
      volume,
    )
  }

  #mark(): void {
    const volume = this.#cluster.api.view.get(PersistentVolume, AT) as PersistentVolume
    const next = nextSaved(this.#facts(), savedOf(volume), { place: PLACE, saved: this.#saved })
    annotate(this.#cluster, VOLUME_MARKS.saved, next ? savedText(next) : null)
  }
}

function annotate({ api }: VolumeSimEnvironment, key: string, value: string | null): void {
  api.patch(PersistentVolume, AT.name, { metadata: { annotations: { [key]: value } } })
}
