/**
 * node/csi: the CSI drivers of a node, and the volumes that they mount for its pods. The code that
 * calls drivers is loaded when the first is used.
 */
import { existsSync, mkdirSync } from 'node:fs'
import type { IncomingMessage } from 'node:http'
import { join } from 'node:path'
import { errorText } from '../../../base/index.ts'
import type { KubeClientDeps } from '../../client/deps.ts'
import { isKubeletDir, KUBELET_DIR } from '../volumes/paths.ts'
import { CsiDriverRegistry, type CsiDriverRegistryOptions } from './csi-driver-registry.ts'
import type { PluginHandlersByType } from './handshake.ts'
import {
  CSI_VOLUMES_DIR,
  type PodCsiVolumeUse,
  type CsiVolumeSetup,
  type CsiMountContext,
  type PublishedCsiVolume,
} from './model.ts'
import { NodePluginSocketWatcher } from './node-plugin-socket-watcher.ts'

/** A pod cannot end while its set-up waits, so the set-up rather fails and is repeated. */
const WAIT_MS = 10_000

/** Options of {@link NodeCsiManager}. */
export interface NodeCsiManagerOptions
  extends CsiDriverRegistryOptions, Pick<CsiMountContext, 'setInUse'> {}

/** The agent's side of CSI. */
export class NodeCsiManager implements CsiVolumeSetup {
  readonly #deps: KubeClientDeps
  readonly #options: NodeCsiManagerOptions
  readonly #drivers: CsiDriverRegistry
  readonly #waiters = new Set<() => void>()
  #mounter: Promise<CsiVolumeSetup> | undefined

  constructor(deps: KubeClientDeps, options: NodeCsiManagerOptions) {
    this.#deps = deps
    this.#options = options
    this.#drivers = new CsiDriverRegistry(deps, options, () => this.onChange())
    deps.signal.addEventListener('abort', () => this.onChange())
  }

  /** Call it once the Node is registered. `others` register where CSI drivers do. */
  start(others: PluginHandlersByType = {}): void {
    const { rootDir, node } = this.#options
    // The manifests of drivers mount it as a directory that must exist.
    mkdirSync(join(rootDir, 'plugins'), { recursive: true, mode: 0o750 })
    new NodePluginSocketWatcher(
      this.#deps,
      join(rootDir, 'plugins_registry'),
      this.#drivers,
      others,
    ).start()
    if (!node().status.volumesInUse?.length) return
    // An earlier agent may have ended between an unmount and its report.
    this.#load().catch((error: unknown) => {
      this.#deps.log.warn('cannot read the CSI volumes of pods', { error: errorText(error) })
    })
  }

  /** Call it when the Node has changed. */
  onChange(): void {
    for (const check of this.#waiters) check()
  }

  async setUp(use: PodCsiVolumeUse): Promise<PublishedCsiVolume> {
    const { driver, volumeHandle = '' } = use.persistent?.spec.csi ?? {}
    const check = this.#options.builtIn.find(({ name }) => name === driver)?.assertUsable
    const published = await (await this.#load()).setUp(use)
    return check ? { ...published, assertUsable: () => check(volumeHandle) } : published
  }

  async tearDown(podUid: string): Promise<void> {
    if (!existsSync(join(this.#options.rootDir, 'pods', podUid, CSI_VOLUMES_DIR))) return
    await (await this.#load()).tearDown(podUid)
  }

  /** Answers `POST /csi/DRIVER/METHOD`. Rejects with `HttpError`. */
  async serve(
    [name = '', method = '']: readonly string[],
    request: IncomingMessage,
  ): Promise<object> {
    const { relayCall } = await import('./relay.ts')
    return relayCall(this.#drivers.get(name), name, method, request)
  }

  #load(): Promise<CsiVolumeSetup> {
    const { rootDir, node, setInUse } = this.#options
    this.#mounter ??= import('./csi-mounter.ts').then(({ CsiMounter }) => {
      return new CsiMounter({
        deps: this.#deps,
        // Drivers expect their targets below the path that they mount.
        rootDir: isKubeletDir(rootDir) ? KUBELET_DIR : rootDir,
        node,
        setInUse,
        driver: (name) => this.#drivers.get(name),
        until: (find) => this.#until(find),
      })
    })
    this.#mounter.catch(() => (this.#mounter = undefined))
    return this.#mounter
  }

  #until<Result>(find: () => Result | undefined): Promise<Result | undefined> {
    return new Promise((resolve) => {
      const end = (): void => {
        timer.cancel()
        this.#waiters.delete(check)
        resolve(find())
      }
      const check = (): void => {
        if (this.#deps.signal.aborted || find() !== undefined) end()
      }
      const timer = this.#deps.clock.after(WAIT_MS, end)
      this.#waiters.add(check)
      check()
    })
  }
}
