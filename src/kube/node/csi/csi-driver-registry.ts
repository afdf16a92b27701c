import { join } from 'node:path'
import type { Node } from '../../api/generated/core.ts'
import type { CSINodeDriver } from '../../api/generated/storage.ts'
import type { KubeClientDeps } from '../../client/deps.ts'
import { inProcess, type BuiltInCsiDriver, type CsiClient } from '../../csi-protocol/driver.ts'
import type { NodeGetInfoResponse } from '../../csi-protocol/generated/messages.ts'
import { entryOf, labelNode, writeCsiNode } from './node-info.ts'

/** Where the drivers of a node are. */
export interface CsiDriverRegistryOptions {
  readonly nodeName: string
  readonly rootDir: string
  readonly node: () => Node
  readonly builtIn: readonly BuiltInCsiDriver[]
}

interface RegisteredCsiDriver {
  readonly csi: CsiClient
  readonly entry: CSINodeDriver
}

/** The drivers that are registered on a node, and their entries in its CSINode. */
export class CsiDriverRegistry {
  readonly #deps: KubeClientDeps
  readonly #options: CsiDriverRegistryOptions
  readonly #onChange: () => void
  /** In the order of registration. During an upgrade one name may be there twice. */
  readonly #registered = new Set<RegisteredCsiDriver>()
  #written: Promise<unknown> = Promise.resolve()

  constructor(deps: KubeClientDeps, options: CsiDriverRegistryOptions, onChange: () => void) {
    const { nodeName, rootDir, builtIn } = options
    this.#deps = deps
    this.#options = options
    this.#onChange = onChange
    for (const { name, nodeInfo, load } of builtIn) {
      const place = { nodeName, dir: join(rootDir, 'plugins', name), deps }
      const csi = onFirstCall(async () => inProcess(await load(place)))
      this.#registered.add({ csi, entry: entryOf(name, nodeInfo(nodeName)) })
    }
  }

  /** The driver that was last registered under a name. */
  get(name: string): CsiClient | undefined {
    return [...this.#registered].findLast(({ entry }) => entry.name === name)?.csi
  }

  /** Adds a driver and publishes it. Resolves with the function that removes it here. */
  async add(name: string, csi: CsiClient, info: NodeGetInfoResponse): Promise<() => void> {
    if (this.#options.builtIn.some((driver) => driver.name === name)) {
      throw new Error(`the driver ${name} is built into the agent`)
    }
    const registered = { csi, entry: entryOf(name, info) }
    const remove = (): void => void this.#registered.delete(registered)
    await labelNode(this.#deps.client, this.#options.node(), info)
    this.#registered.add(registered)
    await this.#write(true).catch((error: unknown) => {
      remove()
      throw error
    })
    this.#onChange()
    return remove
  }

  /** Publishes the built-in drivers. Unless `keepsOthers`, it withdraws those that are gone. */
  async publish(keepsOthers: boolean): Promise<void> {
    const { nodeName, node, builtIn } = this.#options
    for (const { nodeInfo } of builtIn) {
      await labelNode(this.#deps.client, node(), nodeInfo(nodeName))
    }
    await this.#write(keepsOthers)
  }

  #write(keepsOthers: boolean): Promise<void> {
    const written = this.#written.then(() => {
      const entries = new Map([...this.#registered].map(({ entry }) => [entry.name, entry]))
      const node = this.#options.node()
      return writeCsiNode(this.#deps.client, node, [...entries.values()], keepsOthers)
    })
    this.#written = written.catch(() => undefined)
    return written
  }
}

function onFirstCall(load: () => Promise<CsiClient>): CsiClient {
  let loaded: Promise<CsiClient> | undefined
  return {
    async call(method, request) {
      loaded ??= load().catch((error: unknown) => {
        loaded = undefined
        throw error
      })
      return (await loaded).call(method, request)
    },
  }
}
