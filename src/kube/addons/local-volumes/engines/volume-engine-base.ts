import { readMountTable } from '../../../../os/index.ts'
import type { VolumeEpochLineage } from '../../../api/objects/volume-version.ts'
import { mountsOf } from '../mounts.ts'
import { adoptStaged, discardStaged } from '../staging.ts'
import { exclusively, existingVolume, type LocalVolumeStorage } from '../storage.ts'
import { factsFor, versionOfFacts } from '../versions.ts'
import { deleteVolume } from '../volumes.ts'
import type {
  VolumeDiskState,
  DisplacedVolumeFiles,
  VolumeEpochFileSource,
} from './volume-files.ts'

/** What the two engines do alike with the files that pods use. */
export abstract class VolumeEngineBase {
  protected readonly storage: LocalVolumeStorage
  protected readonly id: string
  protected readonly dataDir: string

  constructor(storage: LocalVolumeStorage, id: string) {
    this.storage = storage
    this.id = id
    this.dataDir = storage.volumes.dataDir(id)
  }

  async survey(): Promise<VolumeDiskState> {
    const facts = await this.storage.volumes.get(this.id)
    const aside = await this.storage.volumes.asideOf(this.id)
    const staged = (await this.storage.staged.get(this.id))?.token
    return {
      has: facts && 'files',
      version: versionOfFacts(facts),
      capacityBytes: facts?.capacityBytes,
      aside,
      staged,
    }
  }

  isUnused(): Promise<boolean> {
    return this.locked(async () => mountsOf(readMountTable(), this.dataDir).length === 0)
  }

  open(
    source: VolumeEpochFileSource,
    lineage: VolumeEpochLineage,
    capacityBytes: number,
  ): Promise<void> {
    if (source.type === 'staged') return adoptStaged(this.storage, this.id, source.token, lineage)
    if (source.type !== 'files') return this.adopt(source, lineage, capacityBytes)
    return this.locked(async () => {
      const facts = await existingVolume(this.storage, this.id)
      const next = factsFor(lineage, facts.capacityBytes, versionOfFacts(facts))
      await this.storage.volumes.update(this.id, { ...facts, ...next })
    })
  }

  async removeFiles(): Promise<void> {
    await deleteVolume(this.storage, { volumeId: this.id })
  }

  async setAside(_point: string | undefined): Promise<DisplacedVolumeFiles | undefined> {
    const path = await this.locked(() => this.storage.volumes.setAside(this.id))
    return { path, seconds: undefined }
  }

  async removeAside(): Promise<void> {
    const { volumes } = this.storage
    for (const dir of await volumes.asideOf(this.id)) await volumes.discard(dir)
    await discardStaged(this.storage, this.id)
  }

  /** Makes the files from the copy, or from a snapshot. Rejects if there is none. */
  protected abstract adopt(
    source: VolumeEpochFileSource & { readonly type: 'copy' | 'snapshot' },
    lineage: VolumeEpochLineage,
    capacityBytes: number,
  ): Promise<void>

  protected locked<Result>(work: () => Promise<Result>): Promise<Result> {
    return exclusively(this.storage, { volumes: [this.id] }, work)
  }
}
