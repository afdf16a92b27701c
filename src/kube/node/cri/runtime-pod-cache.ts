import { readPod, type CriPodReadDeps, type CriPodRecord } from './pod-reader.ts'

interface RuntimePodCacheEntry {
  /** The newest read that succeeded. */
  record?: CriPodRecord
  /** The newest read. Reads of one pod run in turn, so that none overwrites a later one. */
  read?: Promise<CriPodRecord>
  isStale: boolean
  /** The next read asks about each sandbox, even if its state is the same. */
  doubtsSandboxes?: boolean
}

/** The runtime's state by pod. A pod is read again only after it was invalidated. */
export class RuntimePodCache {
  readonly #reader: CriPodReadDeps
  readonly #entries = new Map<string, RuntimePodCacheEntry>()
  /** The pod's uid for each id of a sandbox or a container. */
  readonly #owners = new Map<string, string>()
  readonly #ending = new Set<string>()

  constructor(reader: CriPodReadDeps) {
    this.#reader = reader
  }

  /** The pod's state, no older than its last invalidation. */
  get(uid: string): Promise<CriPodRecord> {
    const entry = this.#entries.getOrInsertComputed(uid, () => ({ isStale: true }))
    if (entry.isStale || entry.read === undefined) {
      entry.isStale = false
      entry.read = this.#read(uid, entry, entry.read)
    }
    return entry.read
  }

  /** The last known state of the pod that has this sandbox or container, without a call. */
  peek(id: string): CriPodRecord | undefined {
    return this.#entries.get(this.#owners.get(id) ?? '')?.record
  }

  /** The uid of the pod that has this sandbox or container. */
  ownerOf(id: string): string | undefined {
    return this.#owners.get(id)
  }

  /** Takes note of a new sandbox or container, whose events may arrive before it is read. */
  own(id: string, uid: string): void {
    this.#owners.set(id, uid)
  }

  /** The pods that have been asked for, and not forgotten. */
  uids(): readonly string[] {
    return [...this.#entries.keys()]
  }

  invalidate(uid: string | undefined): void {
    const entry = this.#entries.get(uid ?? '')
    if (entry !== undefined) entry.isStale = true
  }

  /** Invalidates a pod whose sandbox may have lost its address, which no list or event shows. */
  doubtSandboxes(uid: string): void {
    const entry = this.#entries.get(uid)
    if (entry !== undefined) entry.doubtsSandboxes = entry.isStale = true
  }

  /** Invalidates a pod after a call that may have changed it, also if the call fails. */
  change<Result>(uid: string | undefined, call: () => Promise<Result>): Promise<Result> {
    return call().finally(() => this.invalidate(uid))
  }

  /** Like `change`, for a call that stops or removes a sandbox or a container. */
  end<Result>(id: string, call: () => Promise<Result>): Promise<Result> {
    this.#ending.add(id)
    return this.change(this.ownerOf(id), call).finally(() => this.#ending.delete(id))
  }

  /** Whether a call of `end` is under way for this id, or for the sandbox of this container. */
  isEnding(id: string): boolean {
    const sandboxId = this.peek(id)?.containers.get(id)?.run.sandboxId ?? ''
    return this.#ending.has(id) || this.#ending.has(sandboxId)
  }

  forget(uid: string): void {
    this.#entries.delete(uid)
    for (const [id, owner] of this.#owners) if (owner === uid) this.#owners.delete(id)
  }

  async #read(
    uid: string,
    entry: RuntimePodCacheEntry,
    earlier: RuntimePodCacheEntry['read'],
  ): Promise<CriPodRecord> {
    await earlier?.catch(() => undefined)
    const { record: known, doubtsSandboxes = false } = entry
    const before = known && doubtsSandboxes ? { ...known, sandboxes: new Map() } : known
    entry.doubtsSandboxes = false
    try {
      const record = await readPod(this.#reader, uid, before)
      for (const id of idsOf(entry.record)) this.#owners.delete(id)
      for (const id of idsOf(record)) this.#owners.set(id, uid)
      entry.record = record
      return record
    } catch (error) {
      entry.isStale = true
      entry.doubtsSandboxes ||= doubtsSandboxes
      throw error
    }
  }
}

function idsOf(record: CriPodRecord | undefined): readonly string[] {
  return record === undefined ? [] : [...record.sandboxes.keys(), ...record.containers.keys()]
}
