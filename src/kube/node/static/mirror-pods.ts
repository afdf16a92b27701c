import { errorText, ThrottledLog } from '../../../base/index.ts'
import { Pod, type Node } from '../../api/generated/core.ts'
import { MIRROR } from '../../api/objects/pods.ts'
import { isDeleting, keyOf, type Draft } from '../../api/objects/resource.ts'
import { isSame } from '../../api/objects/same.ts'
import { hasStatus } from '../../client/kube-client.ts'
import { WorkQueue, type WorkQueueResult } from '../../client/runner/work-queue.ts'
import type { KubeClientDeps } from '../../client/deps.ts'
import type { StaticPods } from './static-pods.ts'

/** Keeps a copy of each static pod in the API, for users to see. Deleting a copy ends nothing. */
export class MirrorPods {
  readonly #deps: KubeClientDeps
  readonly #statics: StaticPods
  readonly #node: () => Node
  readonly #mirrors = new Map<string, Pod>()
  readonly #queue: WorkQueue
  readonly #warnings: ThrottledLog

  constructor(deps: KubeClientDeps, statics: StaticPods, node: () => Node) {
    this.#deps = deps
    this.#statics = statics
    this.#node = node
    this.#queue = new WorkQueue((key) => this.#turn(key), deps)
    this.#warnings = new ThrottledLog(deps.clock, deps.log)
  }

  /** Takes a change of a mirror pod in the API. */
  onMirror(key: string, now: Pod | undefined): void {
    if (now === undefined) this.#mirrors.delete(key)
    else this.#mirrors.set(key, now)
    this.#queue.add(key)
  }

  /** Call it once all mirror pods of the node are known. */
  run(): void {
    this.#statics.subscribe((now, before) => {
      for (const pod of [now, before]) if (pod !== undefined) this.#queue.add(keyOf(pod.metadata))
    })
    this.#queue.run(this.#deps.signal)
  }

  async #turn(key: string): Promise<WorkQueueResult> {
    try {
      await this.#write(this.#statics.get(key), this.#mirrors.get(key))
      return { hasFailed: false }
    } catch (error) {
      if (!hasStatus(error, 409) && !this.#deps.signal.aborted) {
        this.#warnings.warn('cannot show a static pod in the API; retrying', {
          pod: key,
          error: errorText(error),
        })
      }
      return { hasFailed: true }
    }
  }

  /** The watch reports each write, which starts the next turn. */
  async #write(pod: Pod | undefined, mirror: Pod | undefined): Promise<void> {
    const { client } = this.#deps
    if (mirror === undefined) {
      if (pod) await client.create(Pod, this.#mirrorOf(pod))
      return
    }
    const { uid, annotations } = mirror.metadata
    if (pod === undefined || isDeleting(mirror) || annotations?.[MIRROR] !== pod.metadata.uid) {
      await client.delete(Pod, mirror.metadata, { gracePeriodSeconds: 0, preconditions: { uid } })
      return
    }
    // A new agent has no status of the pod yet, and then no memory of its start.
    if (pod.status.startTime === undefined) return
    const status = { ...pod.status, startTime: mirror.status.startTime ?? pod.status.startTime }
    if (!isSame(status, mirror.status)) await client.update(Pod, { ...mirror, status }, 'status')
  }

  #mirrorOf({ metadata, spec }: Pod): Draft<Pod> {
    const { namespace, name, labels, annotations, uid } = metadata
    const node = this.#node().metadata
    const owner = { apiVersion: 'v1', kind: 'Node', name: node.name, uid: node.uid }
    return {
      metadata: {
        namespace,
        name,
        labels,
        annotations: { ...annotations, [MIRROR]: uid },
        ownerReferences: [{ ...owner, controller: true }],
      },
      // The API server derives the priority from the class.
      spec: { ...spec, priority: undefined },
    }
  }
}
