import { mkdirSync, readdirSync, rmSync } from 'node:fs'
import { basename, join } from 'node:path'
import { errorText, KeyedLock, sleep } from '../../../base/index.ts'
import { replaceFile, textOrEmpty } from '../../../os/index.ts'
import { isExtendedResource } from '../../api/quota/pod-usage.ts'
import type { KubeClientDeps } from '../../client/deps.ts'
import type { DeviceCounts } from '../node-health.ts'
import type { DevicePluginOptions, PluginDevice } from './generated/messages.ts'
import { DevicePluginClient, serve } from './protocol.ts'

const VERSION = 'v1beta1'
const NAMES_FILE = 'keelson-resources'
const RESOURCE_NAME =
  /^[a-z0-9]([a-z0-9.-]{0,240}[a-z0-9])?\/[A-Za-z0-9]([\w.-]{0,61}[A-Za-z0-9])?$/
/** How long the Node keeps a resource's counts after a start, and its capacity after a plugin. */
const RETURN_MS = { afterStart: 30_000, afterEnd: 300_000 }
const CONNECT_DELAYS_MS = [0, 100, 500, 2000, 8000]

/** A device plugin that is connected. */
export interface DevicePlugin {
  readonly socket: DevicePluginClient
  readonly options: DevicePluginOptions
  devices: readonly PluginDevice[]
}

/** Whether a device may be allocated. */
export function isHealthy({ health }: PluginDevice): boolean {
  return health === 'Healthy'
}

/** The device plugins of a node, and the counts of their devices. */
export class DevicePlugins {
  readonly #deps: KubeClientDeps
  readonly #dir: string
  readonly #onChange: (counts: DeviceCounts) => void
  readonly #plugins = new Map<string, DevicePlugin>()
  /** Every resource that a plugin has ever offered here. Others are not the agent's to count. */
  readonly #names: Set<string>
  readonly #writes = new KeyedLock()
  #counts: DeviceCounts = {}

  constructor(deps: KubeClientDeps, dir: string, onChange: (counts: DeviceCounts) => void) {
    this.#deps = deps
    this.#dir = dir
    this.#onChange = onChange
    this.#names = new Set(textOrEmpty(join(dir, NAMES_FILE)).split('\n').filter(Boolean))
  }

  /** Serves registrations until the signal aborts. */
  async start(): Promise<void> {
    mkdirSync(this.#dir, { recursive: true, mode: 0o755 })
    // A plugin registers again when its socket is gone.
    for (const entry of readdirSync(this.#dir, { withFileTypes: true })) {
      if (entry.isSocket()) rmSync(join(this.#dir, entry.name))
    }
    for (const name of this.#names) this.#forgetAfter(name, RETURN_MS.afterStart)
    await serve(
      join(this.#dir, 'kubelet.sock'),
      {
        Register: async ({ version = '', endpoint = '', resourceName = '' }) => {
          // Some plugins begin to serve only when this call has returned.
          assertUsable(resourceName, [version])
          void this.#connectSoon(resourceName, join(this.#dir, basename(endpoint)))
          return {}
        },
      },
      this.#deps.signal,
    )
  }

  /** Whether a resource is a plugin's, also while that is away. */
  manages(resource: string): boolean {
    return this.#names.has(resource)
  }

  get(resource: string): DevicePlugin | undefined {
    return this.#plugins.get(resource)
  }

  list(): readonly (readonly [string, DevicePlugin])[] {
    return [...this.#plugins]
  }

  /** Connects to a plugin, which replaces any of its resource. Resolves with how to disconnect. */
  async add(resource: string, path: string, versions: readonly string[]): Promise<() => void> {
    assertUsable(resource, versions)
    const socket = new DevicePluginClient(path)
    try {
      const options = await socket.call('GetDevicePluginOptions', {})
      await this.#remember(resource)
      const ending = new AbortController()
      void this.#follow(resource, { socket, options, devices: [] }, ending.signal)
      return () => ending.abort()
    } catch (error) {
      socket.close()
      throw error
    }
  }

  async #connectSoon(resource: string, path: string): Promise<void> {
    const { clock, log, signal } = this.#deps
    for (const delayMs of CONNECT_DELAYS_MS) {
      await sleep(clock, delayMs, signal).catch(() => undefined)
      try {
        if (!signal.aborted) await this.add(resource, path, [VERSION])
        return
      } catch (error) {
        if (delayMs !== CONNECT_DELAYS_MS.at(-1)) continue
        log.warn('cannot connect to a device plugin', { resource, error: errorText(error) })
      }
    }
  }

  async #follow(resource: string, plugin: DevicePlugin, ending: AbortSignal): Promise<void> {
    const { log, signal } = this.#deps
    const isCurrent = (): boolean => this.#plugins.get(resource) === plugin
    this.#plugins.get(resource)?.socket.close()
    this.#plugins.set(resource, plugin)
    log.info('registered a device plugin', { resource })
    const cause = await plugin.socket.followDevices(
      ({ devices = [] }) => {
        plugin.devices = [...new Map(devices.map((one) => [one.id, one])).values()]
        const allocatable = plugin.devices.filter(isHealthy).length
        if (isCurrent()) this.#count(resource, plugin.devices.length, allocatable)
      },
      AbortSignal.any([signal, ending]),
    )
    plugin.socket.close()
    if (!isCurrent() || signal.aborted) return
    log.warn('a device plugin has disconnected', { resource, error: errorText(cause) })
    this.#plugins.delete(resource)
    this.#count(resource, plugin.devices.length, 0)
    this.#forgetAfter(resource, RETURN_MS.afterEnd)
  }

  #forgetAfter(resource: string, delayMs: number): void {
    const { clock, signal } = this.#deps
    const counted = this.#counts[resource]
    const forget = (): void => {
      if (this.#counts[resource] === counted) this.#count(resource, 0, 0)
    }
    sleep(clock, delayMs, signal).then(forget, () => undefined)
  }

  #count(resource: string, capacity: number, allocatable: number): void {
    this.#counts = { ...this.#counts, [resource]: { capacity, allocatable } }
    this.#onChange(this.#counts)
  }

  #remember(resource: string): Promise<void> {
    return this.#writes.hold([NAMES_FILE], async () => {
      if (this.#names.has(resource)) return
      const text = [...this.#names, resource, ''].join('\n')
      await replaceFile(join(this.#dir, NAMES_FILE), Buffer.from(text))
      this.#names.add(resource)
    })
  }
}

function assertUsable(resource: string, versions: readonly string[]): void {
  if (!versions.includes(VERSION)) {
    throw new Error(`the plugin speaks ${versions.join(', ')}, but the node only ${VERSION}`)
  }
  if (
    !RESOURCE_NAME.test(resource) ||
    !isExtendedResource(resource) ||
    resource.startsWith('requests.')
  ) {
    throw new Error(`the ResourceName ${JSON.stringify(resource)} is invalid`)
  }
}
