// A backup's past of a namespace, as `keelson restore namespace` wants to have it in this cluster.
import { Namespace, PersistentVolumeClaim } from '../../api/generated/core.ts'
import type {
  RevisionTimeMark,
  ObjectHistorySource,
  PastObjectList,
  ObjectHistoryScope,
} from '../../api/history/index.ts'
import { objectsOf, partOf, withFields } from '../../api/json.ts'
import { metadataOf, withMetadata } from '../../api/metadata.ts'
import { asJson } from '../../api/objects/resource.ts'
import type { KubeObject, ObjectName, Resource } from '../../api/objects/resource.ts'
import type { KubeClient } from '../../client/kube-client.ts'
import type { JsonObject } from '../../../proto/index.ts'
import { isOwned, typeOf } from './declared.ts'
import { CLAIM, withSpec } from './volumes.ts'
import { withoutAddresses } from './rewind-step-writer.ts'

/** On a namespace that was restored under a new name: its name in the backup. */
export const RESTORED_FROM = 'keelson.io/restored-from'

/** On an Ingress or a route of a copy: the merge patch that makes it serve its hosts. */
const ACTIVATE = 'keelson.io/activate'
const CLASS_ANNOTATION = 'kubernetes.io/ingress.class'
const NAME_LABEL = 'kubernetes.io/metadata.name'

/** Which namespace comes back, and under which name. */
export interface NamespaceRestoreMapping {
  readonly from: string
  readonly to: string
  /** The claims that the caller restores with their files. A rewind finds them as they are now. */
  readonly claims: readonly string[]
}

/** Shows the namespace `from` of another past as the namespace `to`. */
export class RestoredNamespaceHistory implements ObjectHistorySource {
  readonly #past: ObjectHistorySource
  readonly #client: KubeClient
  readonly #restore: NamespaceRestoreMapping

  constructor(past: ObjectHistorySource, client: KubeClient, restore: NamespaceRestoreMapping) {
    this.#past = past
    this.#client = client
    this.#restore = restore
  }

  async list<Type extends KubeObject>(
    resource: Resource<Type>,
    scope: ObjectHistoryScope,
    revision?: number,
  ): Promise<PastObjectList<Type> | undefined> {
    const { from, to, claims } = this.#restore
    const list = await this.#past.list(resource, this.#asSaved(resource, scope), revision)
    if (list === undefined || !this.#isMeant(resource, scope)) return list
    const items = from === to ? list.items : list.items.map((one) => renamed(one, from, to))
    if (typeOf(resource) !== CLAIM) return { ...list, items }
    const isOwn = ({ metadata }: KubeObject): boolean => claims.includes(metadata.name)
    const live = (await this.#client.list(PersistentVolumeClaim, { namespace: to })).items
    const own = live.filter(isOwn).map((claim) => {
      const saved = items.find(({ metadata }) => metadata.name === claim.metadata.name)
      // A claim that the restore has made anew gets its owners back like any other object.
      const { uid, ownerReferences } = (saved && isOwned(saved) ? saved : claim).metadata
      return { ...claim, metadata: { ...claim.metadata, uid, ownerReferences } }
    }) as unknown as readonly Type[]
    return { ...list, items: [...items.filter((one) => !isOwn(one)), ...own] }
  }

  mark(revision?: number): Promise<RevisionTimeMark | undefined> {
    return this.#past.mark(revision)
  }

  deletions(resource: Resource, name: ObjectName): Promise<readonly number[]> {
    return this.#past.deletions(resource, this.#asSaved(resource, name))
  }

  #isMeant(resource: Resource, { namespace, name }: ObjectHistoryScope): boolean {
    return (typeOf(resource) === typeOf(Namespace) ? name : namespace) === this.#restore.to
  }

  #asSaved<Where extends ObjectHistoryScope>(resource: Resource, scope: Where): Where {
    if (!this.#isMeant(resource, scope)) return scope
    return { ...scope, [resource.isNamespaced ? 'namespace' : 'name']: this.#restore.from }
  }
}

/**
 * Pure. The copy must not take the original's addresses or hosts, repeat its jobs, or give rights
 * to its pods.
 */
export function renamed<Type extends KubeObject>(object: Type, from: string, to: string): Type {
  const { metadata } = object
  if (typeOf(object) === typeOf(Namespace)) {
    const labels = { ...metadata.labels, [NAME_LABEL]: to }
    const annotations = { ...metadata.annotations, [RESTORED_FROM]: from }
    // The deletion of the original's owner must not take the copy along.
    const own = { name: to, labels, annotations, ownerReferences: undefined }
    return { ...object, metadata: { ...metadata, ...own } }
  }
  const moved = asJson({ ...object, metadata: { ...metadata, namespace: to } })
  return withoutTies(typeOf(object), moved, from, to) as unknown as Type
}

function withoutTies(type: string, object: JsonObject, from: string, to: string): JsonObject {
  if (type === 'v1 Service') {
    return withSpec(withoutAddresses(object), { externalIPs: undefined, loadBalancerIP: undefined })
  }
  if (/^batch\/v1 (Cron)?Job$/.test(type)) return withSpec(object, { suspend: true })
  if (type === 'networking.k8s.io/v1 Ingress') {
    const { [CLASS_ANNOTATION]: named, ...annotations } = partOf(metadataOf(object), 'annotations')
    const spec = { ...partOf(object, 'spec'), ...(named && { ingressClassName: named }) }
    const plain = withFields(withMetadata(object, { annotations }), { spec })
    return switchedOff(plain, 'ingressClassName', 'restored-copy')
  }
  if (/^gateway\.networking\.k8s\.io\/\w+ \w+Route$/.test(type)) {
    return switchedOff(object, 'parentRefs', undefined)
  }
  if (type !== 'rbac.authorization.k8s.io/v1 RoleBinding' || !object['subjects']) return object
  const subjects = objectsOf(object['subjects']).map((one) => {
    return one['namespace'] === from ? withFields(one, { namespace: to }) : one
  })
  return withFields(object, { subjects })
}

/** Replaces a field of the spec. An annotation keeps the merge patch that puts it back. */
function switchedOff(object: JsonObject, field: string, value: string | undefined): JsonObject {
  const patch = JSON.stringify({ spec: { [field]: partOf(object, 'spec')[field] ?? null } })
  const annotations = { ...partOf(metadataOf(object), 'annotations'), [ACTIVATE]: patch }
  return withSpec(withMetadata(object, { annotations }), { [field]: value })
}
