import { KeelsonError } from '../../../base/index.ts'
import { Lease } from '../../api/generated/coordination.ts'
import { lastRenewal, MARK_NAMESPACE, MARK_PATH } from '../../api/history/index.ts'
import {
  oldestWatchable,
  type RevisionTimeMark,
  type ObjectHistorySource,
} from '../../api/history/index.ts'
import type { PastObjectList, ObjectHistoryScope } from '../../api/history/index.ts'
import type { KubeObject, ObjectName, Resource } from '../../api/objects/resource.ts'
import { ApiRefusal } from '../../client/api-client.ts'
import { collectionPath, hasStatus, selectionByName } from '../../client/kube-client.ts'
import type { KubeClient, KubeListSelection } from '../../client/kube-client.ts'
import { readMark } from '../../client/read-mark.ts'

/** The past of a resource cannot be read, though that of others can. */
export class NoPastError extends KeelsonError<'notKept' | 'encrypted'> {}

/** The history in a cluster's store, read through its API and so with the user's rights. */
export class ApiHistorySource implements ObjectHistorySource {
  /** Other servers tell times only to a user that may list the control plane's Leases. */
  readonly isKeelson: boolean
  readonly #client: KubeClient

  private constructor(client: KubeClient, isKeelson: boolean) {
    this.#client = client
    this.isKeelson = isKeelson
  }

  static async open(client: KubeClient): Promise<ApiHistorySource> {
    const now = await client.api.call('GET', MARK_PATH).catch(ignoring(403, 404))
    return new ApiHistorySource(client, now !== undefined)
  }

  async list<Type extends KubeObject>(
    resource: Resource<Type>,
    { namespace, name }: ObjectHistoryScope,
    revision?: number,
  ): Promise<PastObjectList<Type> | undefined> {
    const { apiVersion, kind } = resource
    const selection = name === undefined ? { namespace } : selectionByName({ namespace, name })
    const exact = { resourceVersion: String(revision), resourceVersionMatch: 'Exact' }
    const path = collectionPath(resource, selection, revision === undefined ? {} : exact)
    const list = (await this.#client.api.call('GET', path).catch(ignoring(410))) as
      (KubeObject & { readonly items: readonly Type[] | null }) | undefined
    if (list === undefined) return undefined
    const listed = Number(list.metadata.resourceVersion)
    // An aggregated API may ignore the version that is asked for.
    if (listed !== (revision ?? listed)) {
      throw new NoPastError('notKept', 'the API keeps no history of this kind')
    }
    const items = (list.items ?? []).map((item) => ({ ...item, apiVersion, kind }))
    return { revision: listed, items }
  }

  async mark(revision?: number): Promise<RevisionTimeMark | undefined> {
    if (this.isKeelson) return readMark(this.#client, revision)
    const leases = this.list(Lease, { namespace: MARK_NAMESPACE }, revision)
    return lastRenewal((await leases.catch(ignoring(403)))?.items ?? [])
  }

  async deletions(resource: Resource, name: ObjectName): Promise<readonly number[]> {
    const deleted = await this.deleted(resource, selectionByName(name))
    return deleted.map(({ metadata }) => Number(metadata.resourceVersion))
  }

  /**
   * The metadata of the deleted objects in the API server's watch cache. Its refusal names the
   * oldest version that it has.
   */
  async deleted(
    resource: Resource,
    selection: KubeListSelection,
    from = 1,
  ): Promise<readonly KubeObject[]> {
    const { apiVersion, kind } = resource
    const query = { watch: 'true', resourceVersion: String(from), timeoutSeconds: '1' }
    const path = collectionPath(resource, selection, query)
    const deletions: KubeObject[] = []
    let refusal = ''
    try {
      const events = this.#client.api.watch(path, new AbortController().signal, true)
      for await (const { type, object } of events) {
        const { metadata, message = '' } = object as unknown as KubeObject & { message?: string }
        if (type === 'DELETED') deletions.push({ apiVersion, kind, metadata })
        if (type === 'ERROR') refusal = message
      }
    } catch (error) {
      if (!(error instanceof ApiRefusal)) throw error
      refusal = error.message
    }
    const oldest = oldestWatchable(refusal)
    return oldest > from ? this.deleted(resource, selection, oldest) : deletions
  }
}

/** A handler that turns error responses with these statuses into undefined. */
export function ignoring(...statuses: readonly number[]): (error: unknown) => undefined {
  return (error) => {
    if (!hasStatus(error, ...statuses)) throw error
  }
}
