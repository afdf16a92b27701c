import type { JsonObject } from '../../../proto/index.ts'
import { objectsOf, partOf, textIn } from '../../api/json.ts'
import type { WatchCacheContents } from '../storage/watch-cache-contents.ts'
import type { StoredObject } from '../storage/stored-object.ts'
import type { ServicePortReference } from './service-endpoints.ts'

/** A group version that an extension API server serves. */
export interface AggregatedGroupVersion {
  readonly group: string
  readonly version: string
  /** `GROUP/VERSION`. */
  readonly apiVersion: string
  readonly service: ServicePortReference
  /** The CA of the server's certificate, as PEM; undefined for the system's CAs. */
  readonly ca: string | undefined
  /** `insecureSkipTLSVerify`: any certificate is accepted. */
  readonly isUnverified: boolean
  readonly groupPriority: number
  readonly versionPriority: number
  /** The APIService's `Available` condition. */
  readonly isAvailable: boolean
}

const PLACE = 'apiregistration.k8s.io/apiservices/'
const HTTPS_PORT = 443

/** The group versions of extension API servers, according to the stored APIService objects. */
export class AggregatedGroupVersions {
  readonly #registry: WatchCacheContents
  /**
   * Parsed objects, so that a change of one APIService keeps the identity of the other versions.
   */
  readonly #read = new WeakMap<StoredObject, AggregatedGroupVersion | 'ours'>()
  #all: readonly AggregatedGroupVersion[] | undefined

  constructor(registry: WatchCacheContents) {
    this.#registry = registry
    registry.listen(PLACE, () => {
      this.#all = undefined
    })
  }

  /** In order of priority. */
  get all(): readonly AggregatedGroupVersion[] {
    this.#all ??= this.#readAll()
    return this.#all
  }

  find(apiVersion: string): AggregatedGroupVersion | undefined {
    return this.all.find((one) => one.apiVersion === apiVersion)
  }

  #readAll(): readonly AggregatedGroupVersion[] {
    const found: AggregatedGroupVersion[] = []
    this.#registry.index.visit({ prefix: PLACE }, ({ stored }) => {
      const version = this.#read.getOrInsertComputed(
        stored,
        () => foreignVersion(stored.read()) ?? 'ours',
      )
      if (version !== 'ours') found.push(version)
      return true
    })
    return found.toSorted((a, b) => {
      return b.groupPriority - a.groupPriority || b.versionPriority - a.versionPriority
    })
  }
}

/** Undefined for an APIService that this server serves itself. */
export function foreignVersion(apiService: JsonObject): AggregatedGroupVersion | undefined {
  const spec = partOf(apiService, 'spec')
  const service = partOf(spec, 'service')
  if (textIn(service, 'name') === '') return undefined
  const group = textIn(spec, 'group')
  const version = textIn(spec, 'version')
  const caBundle = textIn(spec, 'caBundle')
  const conditions = objectsOf(partOf(apiService, 'status')['conditions'])
  return {
    group,
    version,
    apiVersion: `${group}/${version}`,
    service: {
      namespace: textIn(service, 'namespace'),
      name: textIn(service, 'name'),
      port: Number(service['port'] ?? HTTPS_PORT),
    },
    ca: caBundle === '' ? undefined : Buffer.from(caBundle, 'base64').toString(),
    isUnverified: spec['insecureSkipTLSVerify'] === true,
    groupPriority: Number(spec['groupPriorityMinimum'] ?? 0),
    versionPriority: Number(spec['versionPriority'] ?? 0),
    isAvailable: conditions.some(({ type, status }) => type === 'Available' && status === 'True'),
  }
}
