import { setMaxListeners } from 'node:events'
import { mkdirSync } from 'node:fs'
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { isDeepStrictEqual } from 'node:util'
import { errorText, KeyedLock } from '../../../base/index.ts'
import type { Container, NFSVolumeSource, Pod, Volume } from '../../api/generated/core.ts'
import { allocatableOf } from '../../api/objects/requests.ts'
import { claimNameOf } from '../../api/objects/volumes.ts'
import { formerEmptyDir } from '../../migrations/empty-dir.ts'
import type { Device, Mount } from '../cri/generated/messages.ts'
import type { PodCsiVolumeUse, CsiVolumeSetup } from '../csi/model.ts'
import { StartError } from '../runtime/start-error.ts'
import { setUpNodePath, volumeOfClaim } from './claim.ts'
import {
  containerDevices,
  containerMounts,
  refusalOf,
  type ExpandEnvReferences,
  type PreparedPodVolume,
} from './container-mounts.ts'
import { asProjected } from './content.ts'
import { setUpEmptyDir } from './empty-dir.ts'
import { ProjectedFilesVolume, type ProjectedFilesVolumeDeps } from './projected-files-volume.ts'
import { setUpHostPath } from './host-path.ts'
import { ensureBind, keepsLabels } from './mount-table.ts'
import { checkNfs, setUpNfs } from './nfs.ts'
import { volumePath, type VolumeType } from './paths.ts'

const FILE_TYPES = ['configMap', 'secret', 'downwardAPI'] as const

/** Where the volumes of a pod live. */
export interface PodVolumeDirs {
  readonly disk: string
  readonly memory: string
  /** Resolves when the tmpfs above `memory` is mounted. */
  readonly mountMemory: () => Promise<void>
}

/** The volumes of one pod. Each is set up once, when a container first needs it. */
export class PodVolumeSet {
  readonly #deps: ProjectedFilesVolumeDeps
  readonly #dirs: PodVolumeDirs
  readonly #csi: CsiVolumeSetup
  readonly #ending = new AbortController()
  readonly #volumes = new Map<string, Promise<PreparedPodVolume>>()
  readonly #files = new Map<string, ProjectedFilesVolume>()
  readonly #mounting = new KeyedLock()
  /** The calls that may still create or mount something. */
  readonly #underWay = new Set<Promise<unknown>>()
  #pod: Pod

  constructor(
    deps: Omit<ProjectedFilesVolumeDeps, 'pod'>,
    dirs: PodVolumeDirs,
    csi: CsiVolumeSetup,
    pod: Pod,
  ) {
    this.#deps = { ...deps, signal: this.#ending.signal, pod: () => this.#pod }
    this.#dirs = dirs
    this.#csi = csi
    this.#pod = pod
    setMaxListeners(0, this.#ending.signal)
    mkdirSync(join(dirs.disk, 'volumes'), { recursive: true, mode: 0o750 })
  }

  /** Takes a version of the pod, unless it is older than the one that it has. */
  update(pod: Pod): void {
    const before = this.#pod
    if (Number(pod.metadata.resourceVersion) < Number(before.metadata.resourceVersion)) return
    this.#pod = pod
    if (isDeepStrictEqual(downwardPartsOf(pod), downwardPartsOf(before))) return
    this.refresh()
    for (const volume of this.#volumes.values())
      volume.then(
        ({ refresh }) => refresh?.(),
        () => {},
      )
  }

  /** Brings the files of all volumes up to date. */
  refresh(): void {
    for (const volume of this.#files.values()) volume.refresh()
  }

  /** Sets up, all at once, the volumes that the pod's containers mount. */
  async setUp(): Promise<void> {
    const { initContainers = [], containers, ephemeralContainers = [] } = this.#pod.spec
    const volumesOf = ({
      volumeMounts = [],
      volumeDevices = [],
    }: Container): Promise<PreparedPodVolume>[] =>
      [...volumeMounts, ...volumeDevices].map(({ name }) => this.#volume(name))
    // A volume that only an ephemeral container mounts fails only that container.
    void Promise.allSettled(ephemeralContainers.flatMap(volumesOf))
    const all = [...initContainers, ...containers]
    for (const container of all) checkMounts(container)
    await Promise.all(all.flatMap(volumesOf))
  }

  /** The mounts of a container. */
  async mounts(container: Container, expand: ExpandEnvReferences): Promise<Mount[]> {
    checkMounts(container)
    const bindDir = join(this.#dirs.disk, 'volume-subpaths', container.name)
    return this.#track(containerMounts(container, (name) => this.#volume(name), expand, bindDir))
  }

  /** Where a volume is on the node. Undefined unless it is set up, or on its way, and answers. */
  async pathOf(name: string): Promise<string | undefined> {
    try {
      const volume = await this.#volumes.get(name)
      await volume?.check?.()
      return volume?.path
    } catch {
      return undefined
    }
  }

  /** The raw block volumes of a container. */
  devices(container: Container): Promise<Device[]> {
    return containerDevices(container, (name) => this.#volume(name))
  }

  /** Stops all updates. Resolves when nothing more will be created or mounted. */
  async stop(): Promise<void> {
    this.#ending.abort(new Error('the pod is being removed'))
    await Promise.allSettled(this.#underWay)
  }

  async #volume(name: string): Promise<PreparedPodVolume> {
    const volume =
      this.#volumes.get(name) ??
      this.#setUpVolume(name).catch((error: unknown) => {
        this.#volumes.delete(name)
        throw error
      })
    this.#volumes.set(name, volume)
    try {
      const ready = await volume
      ready.assertUsable?.()
      return ready
    } catch (error) {
      const message = `MountVolume.SetUp failed for volume "${name}" : ${errorText(error)}`
      throw new StartError('FailedMount', message)
    }
  }

  async #setUpVolume(name: string): Promise<PreparedPodVolume> {
    const { signal } = this.#deps
    signal.throwIfAborted()
    const volume = this.#pod.spec.volumes?.find((one) => one.name === name)
    if (volume === undefined) throw new Error('the pod has no such volume')
    const spec = asProjected(volume)
    if (spec === undefined) return this.#track(this.#setUpOther(volume))
    await this.#dirs.mountMemory()
    signal.throwIfAborted()
    const path = join(this.#dirs.memory, name)
    const files = this.#files.getOrInsertComputed(
      name,
      () => new ProjectedFilesVolume(this.#deps, path, spec),
    )
    await files.setUp()
    const type = FILE_TYPES.find((one) => volume[one] !== undefined) ?? 'projected'
    await this.#track(this.#show(path, type, name))
    return { path, isManaged: true, isRelabelled: true }
  }

  async #setUpOther(volume: Volume): Promise<PreparedPodVolume> {
    const { client, node } = this.#deps
    const pod = this.#pod
    const { name, emptyDir, hostPath, nfs, ephemeral, persistentVolumeClaim } = volume
    const own = join(this.#dirs.disk, 'volumes', name)
    if (emptyDir) {
      const { disk } = this.#dirs
      const path = formerEmptyDir(disk, name) ?? volumePath(disk, 'emptyDir', name)
      await setUpEmptyDir(path, emptyDir, pod, allocatableOf(node()))
      await this.#show(path, 'emptyDir', name)
      return { path, isRelabelled: true }
    }
    if (volume.image) return { path: '', image: volume.image.reference ?? '' }
    if (nfs) return this.#setUpNfs(name, nfs, [])
    if (hostPath) return setUpHostPath(hostPath).then(() => ({ path: hostPath.path }))
    if (volume.csi) return this.#setUpCsi({ pod, volume }, false)
    const claimName = claimNameOf(pod, volume)
    if (claimName === undefined) {
      const type = Object.keys(volume).find((field) => field !== 'name')
      throw new Error(`volumes of type ${type} are not supported`)
    }
    const isReadOnly = persistentVolumeClaim?.readOnly === true
    const use = { pod, claimName, isEphemeral: !!ephemeral, isReadOnly, marker: `${own}.owned` }
    const persistent = await volumeOfClaim(client, node(), use)
    const { metadata, spec } = persistent
    if (spec.csi) return this.#setUpCsi({ pod, volume, persistent }, isReadOnly)
    if (spec.nfs) {
      // Another volume of the pod may write to the same claim, and shares this mount.
      const mounted = await this.#setUpNfs(metadata.name, spec.nfs, spec.mountOptions ?? [])
      return isReadOnly ? { ...mounted, isReadOnly } : mounted
    }
    const path = await setUpNodePath(persistent, use)
    if (spec.local) await this.#show(path, 'local', metadata.name)
    // As under the kubelet, a hostPath keeps its labels, on which the host's programs depend.
    return { path, isReadOnly, isRelabelled: spec.local !== undefined && !isReadOnly }
  }

  async #setUpNfs(
    name: string,
    source: NFSVolumeSource,
    options: readonly string[],
  ): Promise<PreparedPodVolume> {
    const path = volumePath(this.#dirs.disk, 'nfs', name)
    const { signal } = this.#deps
    await this.#mounting.hold([path], () => setUpNfs(path, source, options, signal))
    return { path, isReadOnly: source.readOnly === true, check: () => checkNfs(path, signal) }
  }

  /** Makes a volume that lives at `path` visible where the kubelet has it. */
  async #show(path: string, type: VolumeType, name: string): Promise<void> {
    this.#deps.signal.throwIfAborted()
    await ensureBind(path, volumePath(this.#dirs.disk, type, name))
  }

  async #setUpCsi(use: PodCsiVolumeUse, isClaimReadOnly: boolean): Promise<PreparedPodVolume> {
    const published = await this.#csi.setUp(use)
    const isReadOnly = isClaimReadOnly || published.isReadOnly
    const mountinfo = isReadOnly ? '' : await readFile('/proc/self/mountinfo', 'utf8')
    return { ...published, isReadOnly, isRelabelled: keepsLabels(mountinfo, published.path) }
  }

  #track<Result>(work: Promise<Result>): Promise<Result> {
    this.#underWay.add(work)
    return work.finally(() => this.#underWay.delete(work))
  }
}

function checkMounts(container: Container): void {
  const refusal = refusalOf(container)
  if (refusal !== undefined) throw new StartError('FailedMount', refusal)
}

function downwardPartsOf({ metadata, spec }: Pod): unknown {
  return [metadata.labels, metadata.annotations, spec]
}
