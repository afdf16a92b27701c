import { text } from 'node:stream/consumers'
import { parseRecord } from '../../../../base/index.ts'
import { Pod } from '../../../api/generated/core.ts'
import { isReady } from '../../../api/objects/pods.ts'
import type { ObjectName } from '../../../api/objects/resource.ts'
import {
  OBSERVATIONS_PARAMETER,
  REVISION_PARAMETER,
  type PodObservations,
} from '../../../api/observations.ts'
import { collectionPath, selectionByName } from '../../../client/kube-client.ts'
import type { KubeTransport } from '../../../client/transport.ts'
import type { ObjectWriteHistoryReader } from '../change.ts'

const PATIENCE_MS = 5000
/** The log of a failing pod is the answer, and a node with many such pods is slow. */
const FAILING_LOG_MS = 15_000
/** A Java trace with its causes is this long. */
const TAIL = 'tailLines=300&limitBytes=1048576'
const LINE_LENGTH_MAX = 2000
/** What a ready pod has logged before this may be long over. */
const RECENT_S = 120
/** Of ready pods, and as many others. Each read is a request to a node. */
export const PODS_MAX = 50
/** Stands among what was not checked. */
export const UNREAD_LOGS = 'logs that could not be read'

/** Reads what nodes have of pods. A read that fails gives undefined. */
export class DiagnosisPodReader {
  readonly #transport: KubeTransport
  readonly #history: ObjectWriteHistoryReader | undefined
  readonly #admitted = { ready: new Set<string>(), other: new Set<string>() }
  /** The last revision of each deleted pod, by its uid. */
  readonly #revisions = new Map<string, number>()

  readonly #unanswered = new Set<string>()

  constructor(transport: KubeTransport, history: ObjectWriteHistoryReader | undefined) {
    this.#transport = transport
    this.#history = history
  }

  /** The nodes that were too slow. Unlike a refusal, that may hide what a second try finds. */
  get unanswered(): readonly string[] {
    return [...this.#unanswered].toSorted()
  }

  /** Whether the pod is among those that may be read. */
  admits(pod: Pod): boolean {
    const admitted = this.#admitted[isReady(pod) ? 'ready' : 'other']
    if (admitted.size < PODS_MAX) admitted.add(pod.metadata.uid)
    return admitted.has(pod.metadata.uid)
  }

  /** `refused` if the user may not read the log or its node fails; undefined if there is none. */
  async log(
    pod: Pod,
    container: string,
    isPrevious: boolean,
  ): Promise<string[] | 'refused' | undefined> {
    const revision = this.#revisions.get(pod.metadata.uid)
    const run = isReady(pod) && !isPrevious ? `sinceSeconds=${RECENT_S}` : `previous=${isPrevious}`
    const which = revision === undefined ? run : `${REVISION_PARAMETER}=${revision}`
    const patienceMs = isReady(pod) ? PATIENCE_MS : FAILING_LOG_MS
    const path = `${logPath(pod, container)}&${which}&${TAIL}`
    const { status = 0, body: log } = await this.#get(path, pod, patienceMs)
    if (status === 403 || status >= 500) return 'refused'
    // A kubelet sends this with the status 200.
    if (log?.startsWith('unable to retrieve container logs')) return undefined
    return log?.split('\n').map((line) => line.slice(0, LINE_LENGTH_MAX))
  }

  async observations(pod: Pod): Promise<PodObservations | undefined> {
    const path = logPath(pod, pod.spec.containers[0]?.name ?? '')
    // Another server answers with the log, which these limits keep from passing for a record.
    const { body } = await this.#get(
      `${path}&${OBSERVATIONS_PARAMETER}=true&tailLines=0&limitBytes=1`,
      pod,
    )
    return parseRecord(body ?? '') as PodObservations | undefined
  }

  async deleted(at: ObjectName): Promise<Pod | undefined> {
    const [last] = (await this.#history?.(Pod, at).catch(() => undefined)) ?? []
    if (last?.type !== 'deleted') return undefined
    const revision = last.revision - 1
    const exact = { resourceVersion: String(revision), resourceVersionMatch: 'Exact' }
    const { body: list } = await this.#get(collectionPath(Pod, selectionByName(at), exact))
    const [pod] = (parseRecord(list ?? '')?.['items'] ?? []) as readonly Pod[]
    if (pod !== undefined) this.#revisions.set(pod.metadata.uid, revision)
    return pod && { ...pod, apiVersion: Pod.apiVersion, kind: Pod.kind }
  }

  /** Only a success has a body. */
  async #get(
    path: string,
    pod?: Pod,
    patienceMs = PATIENCE_MS,
  ): Promise<{ status?: number; body?: string }> {
    const signal = AbortSignal.timeout(patienceMs)
    try {
      const { status, body } = await this.#transport({ method: 'GET', path, headers: {}, signal })
      const answer = await text(body as AsyncIterable<Uint8Array>)
      return status === 200 ? { status, body: answer } : { status }
    } catch {
      if (signal.aborted && pod?.spec.nodeName) this.#unanswered.add(`node/${pod.spec.nodeName}`)
      return {}
    }
  }
}

function logPath({ metadata: { namespace, name } }: Pod, container: string): string {
  return `/api/v1/namespaces/${namespace}/pods/${name}/log?container=${container}`
}
