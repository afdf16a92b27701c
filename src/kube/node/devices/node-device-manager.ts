/**
 * node/devices: the devices that plugins give to a node's pods, through the device plugin API and
 * through dynamic resource allocation. A plugin that hangs or is gone holds up only its own pods.
 */
import { mkdirSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { errorText, KeyedLock } from '../../../base/index.ts'
import type { Container, Pod } from '../../api/generated/core.ts'
import { nodeRequests, podClaimsOf } from '../../api/objects/devices.ts'
import { isTerminal } from '../../api/objects/pods.ts'
import type { KubeClientDeps } from '../../client/deps.ts'
import type { ContainerConfig } from '../cri/generated/messages.ts'
import type { PluginHandlersByType } from '../csi/handshake.ts'
import type { DeviceCounts } from '../node-health.ts'
import { StartError } from '../runtime/start-error.ts'
import { allocate } from './allocate.ts'
import { DraDrivers } from './dra-drivers.ts'
import { podResourcesOf, withDevices } from './container-devices.ts'
import { DevicePlugins, isHealthy, type DevicePlugin } from './device-plugins.ts'
import type { PodResources } from './generated/messages.ts'
import { serve, type DevicePluginHandlers } from './protocol.ts'
import { PodDeviceRecords } from './pod-device-records.ts'

/** Options of {@link NodeDeviceManager}. */
export interface NodeDeviceManagerOptions {
  readonly nodeName: string
  readonly rootDir: string
  readonly pods: () => readonly Pod[]
  readonly onCounts: (counts: DeviceCounts) => void
}

/** The agent's side of device plugins and DRA drivers. */
export class NodeDeviceManager {
  readonly #deps: KubeClientDeps
  readonly #options: NodeDeviceManagerOptions
  readonly #records: PodDeviceRecords
  readonly #plugins: DevicePlugins
  readonly #drivers: DraDrivers
  /** By resource, so that two pods never choose among the same free devices. */
  readonly #choosing = new KeyedLock()
  /** By the uid of a pod, so that its release waits for its preparation. */
  readonly #turns = new KeyedLock()
  /** The pods that have failed for want of a plugin or a device. */
  readonly #waiting = new Set<string>()
  readonly #subscribers = new Set<(podUid: string) => void>()

  constructor(deps: KubeClientDeps, options: NodeDeviceManagerOptions) {
    const { rootDir, nodeName, onCounts } = options
    this.#deps = deps
    this.#options = options
    this.#records = new PodDeviceRecords(join(rootDir, 'pods'))
    this.#drivers = new DraDrivers(deps, nodeName, this.#records)
    this.#plugins = new DevicePlugins(deps, join(rootDir, 'device-plugins'), (counts) => {
      onCounts(counts)
      this.#wakeWaiting()
    })
  }

  /** The plugins that may register in `plugins_registry`, by their type. */
  get kinds(): PluginHandlersByType {
    return {
      DevicePlugin: (name, path, versions) => this.#plugins.add(name, path, versions),
      DRAPlugin: async (name, path, versions) => {
        const remove = this.#drivers.add(name, path, versions)
        this.#wakeWaiting()
        return remove
      },
    }
  }

  /** Never rejects: pods without devices run even if the sockets cannot be served. */
  async start(): Promise<void> {
    void this.#drivers.withdrawAbsent()
    try {
      const dir = join(this.#options.rootDir, 'pod-resources')
      mkdirSync(dir, { recursive: true, mode: 0o750 })
      rmSync(join(dir, 'kubelet.sock'), { force: true })
      await serve(join(dir, 'kubelet.sock'), this.#podResourcesApi(), this.#deps.signal)
      await this.#plugins.start()
    } catch (error) {
      this.#deps.log.warn('cannot serve device plugins', { error: errorText(error) })
    }
  }

  /** Reports the uid of each pod for which another attempt may succeed. */
  subscribe(onChange: (podUid: string) => void): () => void {
    this.#subscribers.add(onChange)
    return () => void this.#subscribers.delete(onChange)
  }

  /** Call it before each sandbox: a reboot undoes what drivers did. Rejects with `StartError`. */
  prepare(pod: Pod): Promise<void> {
    return this.#attempt(
      pod,
      'FailedPrepareDynamicResources',
      'Failed to prepare dynamic resources',
      async () => {
        for (const use of podClaimsOf(pod)) await this.#drivers.prepare(pod, use)
      },
    ).then(async () => {
      for (const [resource, count] of nodeRequests(pod)) {
        if (count === 0 || !this.#plugins.manages(resource)) continue
        await this.#attempt(pod, 'FailedAllocateDevices', `Cannot allocate ${resource}`, () =>
          this.#allocate(pod, resource),
        )
      }
    })
  }

  /** Adds its devices to the config of a container that is about to be created. */
  async configure(
    pod: Pod,
    container: Container,
    config: ContainerConfig,
  ): Promise<ContainerConfig> {
    const record = this.#records.get(pod.metadata.uid)
    for (const { container: name, resource, ids, needsPreStart } of record.allocations) {
      if (name !== container.name || !needsPreStart) continue
      await this.#attempt(pod, 'PreStartHookError', `Cannot prepare ${resource}`, async () => {
        await this.#pluginOf(resource).socket.call('PreStartContainer', { ids })
      })
    }
    return withDevices(config, pod, container, record)
  }

  /** Frees the devices of a pod whose containers have ended. Rejects while a driver cannot. */
  release(podUid: string): Promise<void> {
    return this.#turns.hold([podUid], async () => {
      const { allocations, claims } = this.#records.get(podUid)
      this.#waiting.delete(podUid)
      if (allocations.length + claims.length === 0) return
      await this.#records.change(podUid, () => ({ allocations: [] }))
      await this.#drivers.release(podUid).catch((error: unknown) => {
        this.#waiting.add(podUid)
        throw error
      })
      this.#wakeWaiting()
    })
  }

  #allocate(pod: Pod, resource: string): Promise<void> {
    const { uid } = pod.metadata
    return this.#choosing.hold([resource], async () => {
      const plugin = this.#pluginOf(resource)
      if (this.#records.get(uid).allocations.some((one) => one.resource === resource)) return
      const others = this.#records.others(uid).flatMap(({ allocations }) => allocations)
      const taken = new Set(others.flatMap((one) => (one.resource === resource ? one.ids : [])))
      const added = await allocate(pod, resource, plugin, taken)
      await this.#records.change(uid, ({ allocations }) => ({
        allocations: [...allocations, ...added],
      }))
    })
  }

  #pluginOf(resource: string): DevicePlugin {
    const plugin = this.#plugins.get(resource)
    if (plugin === undefined) throw new Error('its device plugin is not registered')
    return plugin
  }

  #attempt(
    { metadata: { uid } }: Pod,
    reason: string,
    what: string,
    work: () => Promise<void>,
  ): Promise<void> {
    return this.#turns.hold([uid], work).catch((error: unknown) => {
      this.#waiting.add(uid)
      throw new StartError(reason, `${what}: ${errorText(error)}`, { cause: error })
    })
  }

  #wakeWaiting(): void {
    const uids = [...this.#waiting]
    this.#waiting.clear()
    for (const uid of uids) for (const onChange of this.#subscribers) onChange(uid)
  }

  #podResourcesApi(): DevicePluginHandlers {
    const active = (): readonly Pod[] => this.#options.pods().filter((pod) => !isTerminal(pod))
    const shown = (pod: Pod): PodResources =>
      podResourcesOf(pod, this.#records.get(pod.metadata.uid), (resource, id) => {
        return this.#plugins.get(resource)?.devices.find((one) => one.id === id)?.topology
      })
    return {
      List: async () => ({ pods: active().map(shown) }),
      Get: async ({ name, namespace }) => {
        const pod = active().find(
          ({ metadata }) => metadata.name === name && metadata.namespace === namespace,
        )
        if (pod === undefined) throw new Error(`pod ${name} in namespace ${namespace} not found`)
        return { pod: shown(pod) }
      },
      GetAllocatableResources: async () => ({
        devices: this.#plugins
          .list()
          .flatMap(([resourceName, { devices }]) =>
            devices
              .filter(isHealthy)
              .map(({ id = '', topology }) => ({ resourceName, ids: [id], topology })),
          ),
      }),
    }
  }
}
