import { PersistentVolume, PersistentVolumeClaim, type Pod } from '../../../api/generated/core.ts'
import { valueAt } from '../../../api/json.ts'
import type { KubeObject, Resource } from '../../../api/objects/resource.ts'
import type { WatchCacheContents } from '../../storage/watch-cache-contents.ts'
import { objectPath } from '../../storage/registry-path.ts'
import type { StoredObject } from '../../storage/stored-object.ts'
import { indexedField } from '../../storage/terms.ts'
import { MIRROR } from '../../../api/objects/pods.ts'
import { mountSecretsOf, referencesOf, type PodReferencedObjectNames } from './references.ts'

const NODE_NAME = 'spec.nodeName'

/** The object of a request. */
interface NodeAuthzTarget {
  readonly resource: string
  readonly namespace: string
  readonly name: string
}

/** Each version of a pod is parsed at most once. A mirror pod has null: it gives no rights. */
const parsed = new WeakMap<StoredObject, PodReferencedObjectNames | null>()

/**
 * Finds whether an object concerns a node. It keeps no graph: the cache indexes pods by node, so a
 * question costs at most a look at the pods of that one node.
 */
export class NodeObjectRelations {
  readonly #cache: Pick<WatchCacheContents, 'index'>

  constructor(cache: Pick<WatchCacheContents, 'index'>) {
    this.#cache = cache
  }

  /** Whether the object is assigned to the node, or a pod of the node needs it. */
  concerns(node: string, { resource, namespace, name }: NodeAuthzTarget): boolean {
    const path = `${resource}/${objectPath(namespace, name)}`
    switch (resource) {
      case 'pods': {
        const pod = this.#cache.index.get(path)
        return pod !== undefined && indexedField(pod, NODE_NAME) === node
      }
      case 'podcertificaterequests':
      case 'volumeattachments':
      case 'resourceslices':
        return valueAt(this.#cache.index.get(path)?.stored.read() ?? {}, NODE_NAME) === node
      case 'persistentvolumes': {
        const claim = this.#read(PersistentVolume, name)?.spec.claimRef
        if (!claim?.namespace || !claim.name) return false
        return this.#isUsed(node, 'persistentvolumeclaims', claim.namespace, claim.name)
      }
      default:
        return (
          this.#isUsed(node, resource as keyof PodReferencedObjectNames, namespace, name) ||
          (resource === 'secrets' && this.#isMountSecret(node, `${namespace}/${name}`))
        )
    }
  }

  #isUsed(
    node: string,
    resource: keyof PodReferencedObjectNames,
    namespace: string,
    name: string,
  ): boolean {
    const prefix = `pods/${namespace}/`
    return namespace !== '' && this.#somePod(node, prefix, (own) => own[resource].includes(name))
  }

  /** The Secret of a volume may be in any namespace. */
  #isMountSecret(node: string, key: string): boolean {
    return this.#somePod(node, 'pods/', ({ persistentvolumeclaims }, path) => {
      const [, namespace] = path.split('/')
      return persistentvolumeclaims.some((name) => {
        const claim = this.#read(PersistentVolumeClaim, `${namespace}/${name}`)
        const volume = this.#read(PersistentVolume, claim?.spec.volumeName ?? '')
        const bound = volume?.spec.claimRef
        const isBound = volume && bound?.namespace === namespace && bound?.name === name
        return isBound === true && mountSecretsOf(volume).includes(key)
      })
    })
  }

  #somePod(
    node: string,
    prefix: string,
    matches: (references: PodReferencedObjectNames, path: string) => boolean,
  ): boolean {
    const fields = [{ key: NODE_NAME, operator: 'in', values: [node] }] as const
    let isFound = false
    this.#cache.index.select({ prefix, labels: [], fields }, prefix, ({ stored }) => {
      const references = grantedBy(stored)
      isFound = references !== null && matches(references, stored.path)
      return !isFound
    })
    return isFound
  }

  #read<Type extends KubeObject>({ plural }: Resource<Type>, key: string): Type | undefined {
    return this.#cache.index.get(`${plural}/${key}`)?.stored.read() as Type | undefined
  }
}

function grantedBy(stored: StoredObject): PodReferencedObjectNames | null {
  const known = parsed.get(stored)
  if (known !== undefined) return known
  const pod = stored.read() as unknown as Pod
  const references = MIRROR in (pod.metadata.annotations ?? {}) ? null : referencesOf(pod)
  parsed.set(stored, references)
  return references
}
