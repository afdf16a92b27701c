import type { JsonObject } from '../../../proto/index.ts'
import { objectsOf, partOf, textIn } from '../../api/json.ts'
import type { ObjectCache } from '../storage/object-cache.ts'
import type { StoredObject } from '../storage/stored-object.ts'
import type { ServicePort } from './service-endpoints.ts'

/** A version of a group of the API that another server serves. */
export interface ForeignVersion {
  readonly group: string
  readonly version: string
  /** `GROUP/VERSION`. */
  readonly apiVersion: string
  readonly service: ServicePort
  /** Who has signed the server's certificate, as PEM; undefined where the world trusts him. */
  readonly ca: string | undefined
  /** Anybody may be the server. */
  readonly isUnverified: boolean
  readonly groupPriority: number
  readonly versionPriority: number
  /** Whether it answered when it was last asked. */
  readonly isAvailable: boolean
}

const PLACE = 'apiregistration.k8s.io/apiservices/'
const HTTPS_PORT = 443

/** What others serve of the API now, as the stored `APIService` objects have it. */
export class ForeignVersions {
  readonly #registry: ObjectCache
  /** One that changes leaves what is known of the others. */
  readonly #read = new WeakMap<StoredObject, ForeignVersion | 'ours'>()
  #all: readonly ForeignVersion[] | undefined

  constructor(registry: ObjectCache) {
    this.#registry = registry
    registry.listen(PLACE, () => {
      this.#all = undefined
    })
  }

  /** The preferred first. */
  get all(): readonly ForeignVersion[] {
    this.#all ??= this.#readAll()
    return this.#all
  }

  find(apiVersion: string): ForeignVersion | undefined {
    return this.all.find((one) => one.apiVersion === apiVersion)
  }

  #readAll(): readonly ForeignVersion[] {
    const found: ForeignVersion[] = []
    this.#registry.index.visit({ prefix: PLACE }, ({ stored }) => {
      const version = this.#read.get(stored) ?? foreignVersion(stored.read()) ?? 'ours'
      this.#read.set(stored, version)
      if (version !== 'ours') found.push(version)
      return true
    })
    return found.toSorted((a, b) => {
      return b.groupPriority - a.groupPriority || b.versionPriority - a.versionPriority
    })
  }
}

/** Undefined for a version that this server has itself. */
export function foreignVersion(apiService: JsonObject): ForeignVersion | undefined {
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
