import { isSecret } from '../../../api/history/hide-values.ts'
import {
  keyOf,
  type KubeObject,
  type ObjectName,
  type Resource,
} from '../../../api/objects/resource.ts'
import { discoverResources } from '../../../client/discovery.ts'
import { hasStatus, type KubeClient } from '../../../client/kube-client.ts'
import { oncePerList, type DiagnosisClusterView } from '../evidence.ts'
import { PODS_MAX, UNREAD_LOGS, type DiagnosisPodReader } from './diagnosis-pod-reader.ts'
import { secretMetadata } from './secrets.ts'

/** What a diagnosis has returned, and the reads that the server refused on the way. */
export interface DiagnosisRunResult<Value> {
  /** Undefined also if the diagnosis could not do without a refused read. */
  readonly value: Value | undefined
  /** All that could not be read. With any of it, the absence of a fault proves nothing. */
  readonly unread: readonly string[]
  /** The part of `unread` that may also hide the cause of a fault that was found. */
  readonly lacking: readonly string[]
  readonly unchecked: readonly string[]
}

/** Ends a run that needs an answer which has not been fetched yet. */
class NotFetched extends Error {
  readonly fetching: Promise<void>

  constructor(fetching: Promise<void>) {
    super('not fetched yet')
    this.fetching = fetching
  }
}

/** The server has refused a read. */
class Unreadable extends Error {}

const UNOBSERVED = `the ports and connections of pods (this needs a running Keelson node, and permission for pods/exec)`
const BY_NAME = oncePerList((all: readonly KubeObject[]) => {
  return new Map(all.map((one) => [one.metadata.name, one]))
})
const BY_NAMESPACE = oncePerList((all: readonly KubeObject[]) => {
  return Map.groupBy(all, ({ metadata }) => metadata.namespace)
})

/**
 * Runs pure diagnoses against a live cluster. A diagnosis reads synchronously, as the scheduler and
 * the controllers do. At a read that has no answer yet it is stopped, the answer is fetched and
 * kept, and it runs again. So only what decides the result is read, and only once.
 */
export class LiveDiagnosisRunner {
  readonly #client: KubeClient
  readonly #pods: DiagnosisPodReader | undefined
  readonly #now: number
  readonly #answers = new Map<string, unknown>()
  /** Diagnoses that run at once share these. */
  readonly #fetches = new Map<string, Promise<void>>()

  constructor(client: KubeClient, now: number, pods?: DiagnosisPodReader) {
    this.#client = client
    this.#now = now
    this.#pods = pods
  }

  /** The nodes that have not answered in time, in any run so far. */
  get unanswered(): readonly string[] {
    return this.#pods?.unanswered ?? []
  }

  /** Rejects if a read fails for another reason than a refusal. */
  async run<Value>(
    diagnose: (evidence: DiagnosisClusterView) => Value,
  ): Promise<DiagnosisRunResult<Value>> {
    for (;;) {
      const unread = new Set<string>()
      const lacking = new Set<string>()
      const unchecked = new Set<string>()
      const evidence = this.#evidence(unread, lacking, unchecked)
      try {
        const value = evidence.ifReadable(() => diagnose(evidence))
        return { value, unread: [...unread], lacking: [...lacking], unchecked: [...unchecked] }
      } catch (error) {
        if (!(error instanceof NotFetched)) throw error
        await error.fetching
      }
    }
  }

  #evidence(
    unread: Set<string>,
    lacking: Set<string>,
    unchecked: Set<string>,
  ): DiagnosisClusterView {
    const skip = (what: string): undefined => void unchecked.add(what)
    let isNeeded = true
    const guarded = <Value>(check: () => Value, needs: boolean): Value | undefined => {
      const wasNeeded = isNeeded
      isNeeded &&= needs
      try {
        return check()
      } catch (error) {
        if (!(error instanceof Unreadable)) throw error
        unread.add(error.message)
        if (isNeeded) lacking.add(error.message)
        return undefined
      } finally {
        isNeeded = wasNeeded
      }
    }
    return {
      now: this.#now,
      get: (resource, at) => this.#get(resource, at),
      list: (resource, namespace) => this.#list(resource, namespace),
      find: ({ resource, termsOf }, term) =>
        this.#list(resource).filter((object) => termsOf(object).includes(term)),
      discover: () => this.#answer('discovery', () => discoverResources(this.#client.api)),
      ...this.#ofPods(skip, unread),
      skip,
      ifReadable: (check) => guarded(check, true),
      ifAllowed: (check) => guarded(check, false),
    }
  }

  #ofPods(
    skip: DiagnosisClusterView['skip'],
    unread: Set<string>,
  ): Pick<DiagnosisClusterView, 'logOf' | 'observe' | 'deletedPod'> {
    const pods = this.#pods
    const tooMany = (): undefined => skip(`the logs and sockets of more than ${PODS_MAX} pods`)
    return {
      logOf: (pod, container, isPrevious) => {
        if (pods?.admits(pod) === false) return tooMany() ?? []
        const key = `log ${pod.metadata.uid} ${container} ${isPrevious}`
        const log = pods && this.#answer(key, () => pods.log(pod, container, isPrevious))
        if (log !== 'refused') return log ?? skip(UNREAD_LOGS) ?? []
        unread.add(`pods/log${scopeText(pod.metadata.namespace)}`)
        return skip(UNREAD_LOGS) ?? []
      },
      observe: (pod) => {
        if (pods?.admits(pod) === false) return tooMany()
        const seen = pods && this.#answer(`seen ${pod.metadata.uid}`, () => pods.observations(pod))
        return seen ?? skip(UNOBSERVED)
      },
      deletedPod: (at) => pods && this.#answer(`deleted ${keyOf(at)}`, () => pods.deleted(at)),
    }
  }

  #get<Type extends KubeObject>(resource: Resource<Type>, at: ObjectName): Type | undefined {
    const { name } = at
    const namespace = resource.isNamespaced ? at.namespace : undefined
    // Callers look up "no class" or "no node" by an empty name, whose path is that of the list.
    if (name === '') return undefined
    const listed = this.#listed(resource, namespace)
    const found = listed && BY_NAME(listed).get(name)
    // The watch that lists Secrets may end early on a busy server.
    if (found !== undefined || (listed && !isSecret(resource))) return found as Type | undefined
    return this.#answer(
      `${resource.plural}/${name}${scopeText(namespace)}`,
      async () =>
        isSecret(resource)
          ? ((await secretMetadata(this.#client, namespace, name))[0] as Type | undefined)
          : this.#client.get(resource, { namespace, name }),
      resource.apiVersion,
    )
  }

  #list<Type extends KubeObject>(resource: Resource<Type>, namespace?: string): readonly Type[] {
    const fetch = async (): Promise<readonly Type[]> => {
      if (isSecret(resource)) return (await secretMetadata(this.#client, namespace)) as Type[]
      try {
        return (await this.#client.list(resource, { namespace })).items
      } catch (error) {
        // A kind that the server does not serve has no objects.
        if (hasStatus(error, 404)) return []
        throw error
      }
    }
    return (
      this.#listed(resource, namespace) ??
      this.#answer(resource.plural + scopeText(namespace), fetch, resource.apiVersion)
    )
  }

  /** The objects of a namespace, if a list that was fetched covers them. */
  #listed<Type extends KubeObject>(
    { apiVersion, plural }: Resource<Type>,
    namespace: string | undefined,
  ): readonly Type[] | undefined {
    const own = this.#answers.get(`${apiVersion} ${plural}${scopeText(namespace)}`)
    if (Array.isArray(own)) return own as Type[]
    const all = this.#answers.get(`${apiVersion} ${plural}`)
    if (!Array.isArray(all)) return undefined
    return (BY_NAMESPACE(all).get(namespace) ?? []) as Type[]
  }

  #answer<Value>(what: string, fetch: () => Promise<Value>, apiVersion = ''): Value {
    const key = `${apiVersion} ${what}`
    if (!this.#answers.has(key)) {
      const store = async (): Promise<void> => {
        const answer = await fetch().catch((error: unknown) => {
          if (hasStatus(error, 403)) return new Unreadable(what)
          throw error
        })
        this.#answers.set(key, answer)
      }
      const fetching = this.#fetches.getOrInsertComputed(key, () => store())
      throw new NotFetched(fetching)
    }
    const answer = this.#answers.get(key)
    if (answer instanceof Unreadable) throw answer
    return answer as Value
  }
}

function scopeText(namespace: string | undefined): string {
  return namespace === undefined ? '' : ` in ${namespace}`
}
