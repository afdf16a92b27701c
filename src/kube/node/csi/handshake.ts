import { csiErrorText } from '../../csi-protocol/driver.ts'
import { CsiSocketClient } from '../../csi-protocol/csi-socket-client.ts'
import type { CsiDriverRegistry } from './csi-driver-registry.ts'

const TIMEOUT_MS = 10_000

/** A plugin that has registered. */
export interface RegisteredNodePlugin {
  readonly type: string
  readonly name: string
  readonly remove: () => void
}

/** How each type of plugin is added, given its socket. Each resolves with how to remove it. */
export type PluginHandlersByType = Readonly<
  Record<string, (name: string, path: string, versions: readonly string[]) => Promise<() => void>>
>

/** Registers the plugin behind a registration socket by the kubelet's protocol. */
export async function register(
  socketPath: string,
  drivers: CsiDriverRegistry,
  others: PluginHandlersByType,
): Promise<RegisteredNodePlugin> {
  const kinds: PluginHandlersByType = {
    ...others,
    CSIPlugin: (...args) => addCsiDriver(drivers, ...args),
  }
  const registrar = new CsiSocketClient(socketPath, TIMEOUT_MS)
  let remove: (() => void) | undefined
  try {
    const {
      type = '',
      name,
      endpoint,
      supportedVersions = [],
    } = await registrar.call('GetInfo', {})
    try {
      const add = Object.hasOwn(kinds, type) ? kinds[type] : undefined
      if (add === undefined || !name) {
        throw new Error(
          `only named plugins of these types are supported: ${Object.keys(kinds).join(', ')}`,
        )
      }
      remove = await add(name, endpoint || socketPath, supportedVersions)
    } catch (error) {
      const refusal = { pluginRegistered: false, error: csiErrorText(error) }
      // A registrar exits when it reads this, and may not answer.
      await registrar.call('NotifyRegistrationStatus', refusal).catch(() => undefined)
      throw error
    }
    await registrar.call('NotifyRegistrationStatus', { pluginRegistered: true })
    return { type, name, remove }
  } catch (error) {
    remove?.()
    throw error
  } finally {
    registrar.close()
  }
}

async function addCsiDriver(
  drivers: CsiDriverRegistry,
  name: string,
  path: string,
  versions: readonly string[],
): Promise<() => void> {
  if (!versions.some((version) => /^v?1(\.|$)/.test(version))) {
    throw new Error(`the driver ${name} does not support version 1 of CSI`)
  }
  const csi = new CsiSocketClient(path)
  try {
    const remove = await drivers.add(name, csi, await csi.call('NodeGetInfo', {}))
    return () => {
      remove()
      csi.close()
    }
  } catch (error) {
    csi.close()
    throw error
  }
}
