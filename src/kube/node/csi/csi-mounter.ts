import { dirname, join } from 'node:path'
import { KeyedLock } from '../../../base/index.ts'
import { needsAttachment, uniqueVolumeName, type CsiVolumeId } from '../../api/objects/csi.ts'
import { EventRecorder } from '../../client/event-recorder.ts'
import { WorkQueue, type WorkQueueResult } from '../../client/runner/work-queue.ts'
import { csiErrorText } from '../../csi-protocol/driver.ts'
import { removeTree } from '../volumes/mount-table.ts'
import { applyFsGroup } from '../volumes/ownership.ts'
import { expandIfPending, isExpandable } from './expansion.ts'
import {
  CSI_VOLUMES_DIR,
  type PodCsiVolumeUse,
  type CsiVolumeSetup,
  type CsiMountContext,
  type PublishedCsiVolume,
} from './model.ts'
import { isMounted, readRecords, targetPath, writeRecord, type CsiVolumeRecord } from './records.ts'
import { checkLifecycle, groupToApply, isReadOnly, sourceOf } from './request.ts'
import {
  awaitAttachment,
  linkTo,
  mountingOf,
  publish,
  stage,
  unpublish,
  unstage,
} from './volume-calls.ts'

/** A node may not watch claims, so it asks for a pending expansion as often as a kubelet. */
const PERIOD_MS = 60_000
const RETRY_MIN_MS = 1000

/** Mounts and unmounts CSI volumes. The calls about one volume take turns, as CSI demands. */
export class CsiMounter implements CsiVolumeSetup {
  readonly #host: CsiMountContext
  /** These two are by the directory of the record. */
  readonly #records: Map<string, CsiVolumeRecord>
  readonly #uses = new Map<string, PodCsiVolumeUse>()
  readonly #turns = new KeyedLock()
  readonly #upkeep: WorkQueue
  readonly #events: EventRecorder

  constructor(host: CsiMountContext) {
    const { deps, rootDir, node } = host
    this.#host = host
    this.#records = readRecords(rootDir)
    this.#events = new EventRecorder(deps, { component: 'kubelet', host: node().metadata.name })
    this.#upkeep = new WorkQueue((dir) => this.#keepUp(dir), deps, 4)
    this.#upkeep.run(deps.signal)
    this.#reportInUse()
  }

  async setUp(use: PodCsiVolumeUse): Promise<PublishedCsiVolume> {
    const { pod, volume, persistent } = use
    const dir = join(this.#volumesDir(pod.metadata.uid), persistent?.metadata.name ?? volume.name)
    await this.#inTurn(sourceOf(use), () => this.#mount(use, dir))
    const refresh = (): void => this.#upkeep.add(dir)
    this.#uses.set(dir, use)
    refresh()
    const isBlock = persistent?.spec.volumeMode === 'Block'
    return { path: targetPath(dir), isReadOnly: isReadOnly(use), isBlock, refresh }
  }

  async tearDown(podUid: string): Promise<void> {
    const own = [...this.#records].filter(([dir]) => dirname(dir) === this.#volumesDir(podUid))
    const work = own.map(([dir, record]) => this.#inTurn(record, () => this.#unmount(dir, record)))
    await Promise.allSettled(work)
    await Promise.all(work)
  }

  async #mount(use: PodCsiVolumeUse, dir: string): Promise<void> {
    const { driver: name, volumeHandle } = sourceOf(use)
    const id = { driver: name, volumeHandle }
    const old = this.#records.get(dir)
    if (old !== undefined && uniqueVolumeName(old) !== uniqueVolumeName(id)) {
      if (old.isInline || use.persistent === undefined)
        throw new Error('an inline volume of the pod has the name of one of its PersistentVolumes')
      // A recovery has pointed the PersistentVolume at a later volume of its claim.
      await this.#unmount(dir, old)
      return this.#mount(use, dir)
    }
    // What an earlier agent has mounted needs no driver. After a reboot nothing is mounted.
    if (old?.isReady === true && isMounted(targetPath(dir))) return
    const mounting = await mountingOf(this.#host, use, dir)
    checkLifecycle(use, mounting.driver)
    const isInline = use.persistent === undefined
    const isAttached = !isInline && needsAttachment(mounting.driver)
    this.#record(dir, { ...id, isInline, isAttached, isReady: false })
    const publishContext = isAttached ? await awaitAttachment(this.#host, id) : undefined
    await stage(mounting, publishContext)
    await publish(mounting, publishContext)
    const group = groupToApply(use, mounting.driver, mounting.rpcs)
    const policy = use.pod.spec.securityContext?.fsGroupChangePolicy
    if (group !== undefined) await applyFsGroup(targetPath(dir), group, policy)
    this.#record(dir, { ...id, isInline, isAttached, isReady: true })
  }

  async #unmount(dir: string, record: CsiVolumeRecord): Promise<void> {
    this.#uses.delete(dir)
    const link = await linkTo(this.#host, record.driver)
    await unpublish(link, record, dir)
    const users = [...this.#records.values()].filter(
      (other) => uniqueVolumeName(other) === uniqueVolumeName(record),
    )
    if (!record.isInline && users.length === 1) await unstage(link, record, this.#host.rootDir)
    await removeTree(dir)
    this.#records.delete(dir)
    this.#reportInUse()
  }

  /** Expands and publishes again. A volume whose driver needs neither gets no second turn. */
  async #keepUp(dir: string): Promise<WorkQueueResult> {
    const use = this.#uses.get(dir)
    if (use === undefined) return { hasFailed: false }
    try {
      const mounting = await mountingOf(this.#host, use, dir)
      const republishes = mounting.driver?.spec.requiresRepublish === true
      if (!republishes && !isExpandable(mounting)) return { hasFailed: false }
      await this.#inTurn(sourceOf(use), async () => {
        const record = this.#records.get(dir)
        if (record === undefined || !this.#uses.has(dir)) return
        if (isExpandable(mounting)) await expandIfPending(mounting, this.#events)
        if (!republishes) return
        await publish(mounting, record.isAttached ? await awaitAttachment(this.#host, record) : {})
      })
      return { hasFailed: false, againInMs: PERIOD_MS }
    } catch (error) {
      const fields = { pod: use.pod.metadata.name, error: csiErrorText(error) }
      this.#host.deps.log.debug('cannot expand or republish a volume; retrying', fields)
      return { hasFailed: true, restMs: RETRY_MIN_MS }
    }
  }

  #record(dir: string, record: CsiVolumeRecord): void {
    writeRecord(dir, record)
    this.#records.set(dir, record)
    this.#reportInUse()
  }

  #reportInUse(): void {
    const attached = [...this.#records.values()].filter(({ isAttached }) => isAttached)
    this.#host.setInUse([...new Set(attached.map(uniqueVolumeName))].toSorted())
  }

  #inTurn(id: CsiVolumeId, work: () => Promise<void>): Promise<void> {
    return this.#turns.hold([uniqueVolumeName(id)], work).catch((error: unknown) => {
      throw new Error(csiErrorText(error), { cause: error })
    })
  }

  #volumesDir(podUid: string): string {
    return join(this.#host.rootDir, 'pods', podUid, CSI_VOLUMES_DIR)
  }
}
