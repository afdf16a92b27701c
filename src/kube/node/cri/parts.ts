import { errorText } from '../../../base/index.ts'
import { Secret, type Node } from '../../api/generated/core.ts'
import type { KubeClientDeps } from '../../client/deps.ts'
import { runProgram } from '../../../os/index.ts'
import type { PodConfigurer } from '../config/pod-configurer.ts'
import type { RuntimeFeatures } from '../config/review.ts'
import type { NodeDeviceManager } from '../devices/node-device-manager.ts'
import type { PodConfigSources } from '../sources/pod-config-sources.ts'
import type { NodeVolumeManager } from '../volumes/node-volume-manager.ts'
import type { CriCall } from './calls.ts'
import { CgroupfsDriver } from './cgroupfs-driver.ts'
import type { CriClient } from './cri-client.ts'
import { flushImages } from './flush-images.ts'
import { ImagePuller, type ImagePullerOptions } from './image-puller.ts'
import { linkRunLog } from './logs.ts'
import { ShimSweeper } from './orphaned-shims.ts'
import { RuntimePodCache } from './runtime-pod-cache.ts'
import { CGROUP_ROOT, PodCgroups } from './pod-cgroups.ts'
import { ImagePullJournal } from './image-pull-journal.ts'
import { RuntimeDownError } from '../runtime/start-error.ts'
import { readCgroupDriver, readFeatures } from './runtime-facts.ts'
import { SystemdCgroupDriver } from './systemd-cgroup-driver.ts'

/** The part of an agent's dependencies that its runtime uses. */
export type CriRuntimeDeps = Pick<KubeClientDeps, 'clock' | 'log' | 'signal'>

/** Options of `CriRuntime.open`. */
export interface CriRuntimeOptions extends ImagePullerOptions {
  readonly cri: CriClient
  readonly config: Pick<
    PodConfigurer,
    'review' | 'sandbox' | 'sandboxConfig' | 'container' | 'terminationMessage'
  >
  readonly volumes: Pick<
    NodeVolumeManager,
    'podDir' | 'setUp' | 'update' | 'release' | 'tearDown' | 'listPods'
  >
  readonly sources: Pick<PodConfigSources, 'get' | 'subscribe'>
  readonly devices?: Pick<NodeDeviceManager, 'prepare' | 'configure' | 'release' | 'subscribe'>
  readonly node: () => Node
  readonly hostIps: readonly string[]
  /** Gets each log file before it is removed. */
  readonly keepLog?: ((logPath: string) => Promise<void>) | undefined
  /** Holds a directory `NAMESPACE_NAME_UID` for each pod. */
  readonly logsDir: string
  /** Holds the journal of the pulls that are not on disk yet. */
  readonly pullsDir: string
  /** False where the agent may not make cgroups, as without root. */
  readonly cgroups: boolean
  /** The CPUs that all pods together weigh, and the bytes of memory that they may use. */
  readonly share?: { readonly cpus: number; readonly memory: number | undefined }
  /** Resolves when containers may use the network of a sandbox. Absent if they always may. */
  readonly admit?: ((sandboxId: string) => Promise<void>) | undefined
  /** Called when a sandbox has given up its network. */
  readonly onDetached?: (() => void) | undefined
}

/** What the operations on sandboxes and containers share. */
export interface CriRuntimeContext extends CriRuntimeDeps, Omit<CriRuntimeOptions, 'cgroups'> {
  readonly call: CriCall
  readonly features: RuntimeFeatures
  readonly cache: RuntimePodCache
  readonly images: ImagePuller
  readonly shims: ShimSweeper
  readonly cgroups: PodCgroups | undefined
}

/** Makes the parts, with the cgroup driver that the runtime uses. */
export async function assemble(
  { clock, log, signal }: CriRuntimeDeps,
  options: CriRuntimeOptions,
  call: CriCall,
): Promise<CriRuntimeContext> {
  const { config, sources, logsDir } = options
  const kind = options.cgroups ? await readCgroupDriver(call) : 'none'
  const { cpus, memory } = options.share ?? {}
  const drivers = {
    cgroupfs: () => new PodCgroups(new CgroupfsDriver(CGROUP_ROOT, clock), cpus, memory),
    systemd: () => new PodCgroups(new SystemdCgroupDriver(CGROUP_ROOT, runProgram), cpus, memory),
    none: () => undefined,
  }
  const cgroups = drivers[kind]()
  const flush = (): Promise<void> =>
    flushImages(options.cri).catch((error: unknown) => {
      log.warn('cannot write the images to disk', { error: errorText(error) })
    })
  const journal = new ImagePullJournal(options.pullsDir, { clock, log })
  await journal.recover(call, flush).catch((error: unknown) => {
    if (error instanceof RuntimeDownError) throw error
    log.warn('cannot undo the pulls that a power cut has interrupted', { error: errorText(error) })
  })
  const features = await readFeatures(call)
  void journal.keepSettling(flush, signal)
  return {
    ...options,
    clock,
    log,
    signal,
    call,
    features,
    cache: new RuntimePodCache({
      call,
      terminationMessage: (one) => config.terminationMessage(one),
      onStatus: (one) =>
        linkRunLog(logsDir, one).catch((error: unknown) => {
          log.warn("cannot link a container's log", { error: errorText(error) })
        }),
      oomKills: (uid) => cgroups?.oomKills(uid) ?? 0,
    }),
    images: new ImagePuller(call, (pod, name) => sources.get(Secret, pod, name), {
      ...options,
      flush,
      journal,
    }),
    shims: new ShimSweeper({ clock, log, signal }, options.cri),
    cgroups,
  }
}
