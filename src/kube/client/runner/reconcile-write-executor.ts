import { errorText, retry, type BackoffDelays } from '../../../base/index.ts'
import { objectsOf } from '../../api/json.ts'
import { generatedName } from '../../api/objects/generate-name.ts'
import {
  isDeleting,
  keyOf,
  type KubeObject,
  type ObjectName,
  type Resource,
} from '../../api/objects/resource.ts'
import { ApiRefusal } from '../api-client.ts'
import type { KubeComponentDeps } from '../cache/informers.ts'
import type { KubeEventDraft } from '../event-recorder.ts'
import { hasStatus, isOutcomeUnknown, type KubeClient } from '../kube-client.ts'
import type { ReconcileObjectWrite, Write } from './writes.ts'

const BATCH_MAX = 128
/** Repeating a write whose outcome is unknown settles it, so that it cannot land later. */
const ATTEMPTS_MAX = 3
const RETRY: BackoffDelays = { firstMs: 100, maxMs: 5000 }

/** A write that failed. A transient failure is retried without a word to the user. */
export interface ReconcileWriteFailure {
  readonly write: Write
  readonly message: string
  readonly isTransient: boolean
}

/** Carries out the writes of one plan, and finds out when the caches show them. */
export class ReconcileWriteExecutor {
  readonly failures: ReconcileWriteFailure[] = []
  /** The number of stored writes. */
  stored = 0
  readonly #deps: KubeComponentDeps
  readonly #leading: AbortSignal
  readonly #report: (event: KubeEventDraft) => void
  /** The last version that this plan wrote, by uid. */
  readonly #written = new Map<string, KubeObject>()
  readonly #newest = new Map<Resource, number>()
  readonly #waits: Promise<void>[] = []

  /** No write starts after `leading` aborts. */
  constructor(
    deps: KubeComponentDeps,
    leading: AbortSignal,
    report: (event: KubeEventDraft) => void,
  ) {
    this.#deps = deps
    this.#leading = leading
    this.#report = report
  }

  /** Runs steps in order, up to the first that fails. */
  async run(steps: readonly (Write | readonly Write[])[]): Promise<void> {
    const known = this.failures.length
    for (const step of steps) {
      await this.#runBatches('verb' in step ? [step] : step)
      if (this.failures.length > known || this.#leading.aborted) return
    }
  }

  /** The object as this plan last wrote it, or else as it is given. */
  latest(object: KubeObject): KubeObject {
    return this.#written.get(object.metadata.uid) ?? object
  }

  /** Resolves when the caches show every write, and whatever made a write fail. */
  async seen(): Promise<void> {
    await Promise.all(this.#waits)
    for (const [resource, version] of this.#newest) {
      await this.#deps.informers.running(resource)?.reached(String(version))
    }
  }

  /** A refused create, as by a quota, would refuse the rest too. Other failures stop nothing. */
  async #runBatches(writes: readonly Write[]): Promise<void> {
    let size = writes[0]?.verb === 'create' ? 1 : BATCH_MAX
    for (let at = 0; at < writes.length && !this.#leading.aborted;) {
      const known = this.failures.length
      await Promise.all(writes.slice(at, at + size).map((write) => this.#perform(write)))
      if (this.failures.slice(known).some(({ write }) => write.verb === 'create')) return
      at += size
      size = Math.min(size * 2, BATCH_MAX)
    }
  }

  async #perform(planned: Write): Promise<void> {
    const write = planned.verb === 'create' ? this.#named(planned) : planned
    try {
      this.#leading.throwIfAborted()
      if (write.verb === 'task') return await write.run(this.#deps.client, this.#report)
      if (await this.#isRequiredGone(write)) {
        return void this.failures.push({ write, message: 'its owner is gone', isTransient: true })
      }
      this.#note(write, await this.#send(write))
      this.stored++
      const event = write.onSuccess?.(nameIn(write).name)
      if (event !== undefined) this.#report(event)
    } catch (error) {
      this.#fail(write, error)
    }
  }

  #fail(write: Write, error: unknown): void {
    const message = errorText(error)
    const isTransient = isTransientError(error) || this.#leading.aborted
    if (write.verb !== 'task') {
      this.#waits.push(this.#readAfresh(write))
      if (write.verb === 'delete' && hasStatus(error, 404)) return
      const event = isTransient ? undefined : write.onFailure?.(message)
      if (event !== undefined) this.#report(event)
    }
    this.failures.push({ write, message, isTransient })
  }

  /** The name is chosen here and not by the server, so that a repeated create makes one object. */
  #named(write: ReconcileObjectWrite & { readonly verb: 'create' }): ReconcileObjectWrite {
    const { metadata = {} } = write.object
    const name = metadata.name ?? generatedName(this.#deps.random, metadata.generateName ?? '')
    return {
      ...write,
      object: { ...write.object, metadata: Object.assign({}, metadata, { name }) },
    }
  }

  async #isRequiredGone({ requires }: ReconcileObjectWrite): Promise<boolean> {
    if (requires === undefined) return false
    const { metadata } = requires.object
    const live = await this.#deps.client.get(requires.resource, metadata)
    return live?.metadata.uid !== metadata.uid || isDeleting(live)
  }

  #send(write: ReconcileObjectWrite): Promise<KubeObject | undefined> {
    const { client, clock, random } = this.#deps
    const whileLeading = { clock, random, signal: this.#leading }
    return retry(whileLeading, {
      attempt: () => request(client, write),
      pause: RETRY,
      retriesOn: (error, failures) => isOutcomeUnknown(error) && failures < ATTEMPTS_MAX,
    })
  }

  #note(write: ReconcileObjectWrite, stored: KubeObject | undefined): void {
    if (stored === undefined) return void this.#waits.push(this.#dropped(write))
    const { uid, finalizers = [], deletionGracePeriodSeconds } = stored.metadata
    this.#written.set(uid, stored)
    this.#expect(write.resource, stored)
    // A write that completes a deletion may be answered with the version before it.
    const mayBeGone = isDeleting(stored) && finalizers.length === 0 && !deletionGracePeriodSeconds
    if (mayBeGone) this.#waits.push(this.#readAfresh(write))
  }

  #expect(resource: Resource, { metadata }: KubeObject): void {
    const version = Math.max(Number(metadata.resourceVersion), this.#newest.get(resource) ?? 0)
    this.#newest.set(resource, version)
  }

  async #dropped(write: ReconcileObjectWrite): Promise<void> {
    const informer = this.#deps.informers.running(write.resource)
    if (write.verb !== 'create') return informer?.dropped(write.object)
  }

  /** Learns the state that the caches must reach, however long the API server is unavailable. */
  async #readAfresh(write: ReconcileObjectWrite): Promise<void> {
    await retry(this.#deps, {
      attempt: async () => {
        const live = await this.#deps.informers.read(write.resource, nameIn(write))
        return live === undefined ? this.#dropped(write) : this.#expect(write.resource, live)
      },
      pause: RETRY,
      retriesOn: (error) => isOutcomeUnknown(error) || hasStatus(error, 429),
    }).catch(() => undefined)
  }
}

/** A write in words, such as `delete pods default/web-0`. */
export function describeWrite(write: Write): string {
  if (write.verb === 'task') return write.description
  return `${write.verb} ${write.resource.plural} ${keyOf(nameIn(write))}`
}

function nameIn({ object: { metadata } }: ReconcileObjectWrite): ObjectName {
  return { namespace: metadata?.namespace, name: metadata?.name ?? '' }
}

/** The plan saw old data, the namespace is going away, or the API server is unavailable. */
export function isTransientError(error: unknown): boolean {
  if (!(error instanceof ApiRefusal)) return true
  if ([404, 409, 429, 503, 504].includes(error.status)) return true
  return objectsOf(error.details['causes']).some(({ reason }) => reason === 'NamespaceTerminating')
}

function request(client: KubeClient, write: ReconcileObjectWrite): Promise<KubeObject | undefined> {
  const { resource } = write
  switch (write.verb) {
    case 'create':
      return client.create(resource, write.object)
    case 'update':
      return client.update(resource, write.object, write.subresource)
    case 'patch':
      return client.patch(resource, write.object.metadata, write.patch, write)
    default: {
      const { gracePeriodSeconds, propagationPolicy, preconditions } = write
      const options = { gracePeriodSeconds, propagationPolicy, preconditions }
      return client.delete(resource, write.object.metadata, options)
    }
  }
}
