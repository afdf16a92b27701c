import { KeelsonError } from '../../../../base/index.ts'
import { involves, type VolumePlacement } from '../../../api/objects/volume-placement.ts'
import { Duty, type Sighting } from './duty.ts'
import { Holder } from './holder.ts'
import { erase, leave } from './leaving.ts'
import type { PeerRequest, Pipes } from '../engines/volume-files.ts'
import type { KeeperParts } from './parts.ts'
import { Receiver } from './receiver.ts'

/** The placement does not name the caller as the holder, and this node as its receiver. */
export class NotNamedError extends KeelsonError<'notNamed'> {}

/** Runs the duties of one node for one volume, each after the last has ended. */
export class Keeper implements Sighting {
  readonly #parts: KeeperParts
  #latest: VolumePlacement
  #key: string | undefined
  #ending = new AbortController()
  #ended: Promise<unknown> = Promise.resolve()
  #duty: Duty | undefined
  #role: Holder | Receiver | undefined

  constructor(parts: KeeperParts, placement: VolumePlacement) {
    this.#parts = parts
    this.#latest = placement
    parts.signal.addEventListener('abort', () => this.#ending.abort(), { once: true })
    this.see(placement)
  }

  get latest(): VolumePlacement {
    return this.#latest
  }

  get holder(): Holder | undefined {
    return this.#role instanceof Holder ? this.#role : undefined
  }

  /** Resolves when the last duty so far has ended. */
  get ended(): Promise<unknown> {
    return this.#ended
  }

  /** Lets the volume's pods run on without this agent, unless they have ended with its machine. */
  async withdraw(isShutdown = false): Promise<void> {
    if (isShutdown && this.#role instanceof Holder) return
    // If it fails, the lease just runs out.
    await this.#role?.withdraw().catch(() => undefined)
  }

  /** Takes a version of the placement, unless it has seen a newer one. */
  see(placement: VolumePlacement): void {
    if (versionOf(placement) < versionOf(this.#latest) || this.#parts.signal.aborted) return
    this.#latest = placement
    const { epoch, holder, receiver, replication, isErased } = placement.spec
    const isInvolved = involves(placement, this.#parts.nodeName)
    const key = JSON.stringify([epoch, holder, receiver, replication, isErased, isInvolved])
    if (key === this.#key) return this.#duty?.follow(placement)
    this.#key = key
    this.#ending.abort()
    this.#duty = this.#role = undefined
    const { signal } = (this.#ending = new AbortController())
    // A duty rejects only because it has ended.
    if (isInvolved) this.#ended = this.#ended.then(() => this.#run(signal)).catch(() => undefined)
  }

  /** Answers another node, whose name its certificate has proven. */
  async serve(
    caller: { readonly node: string; readonly epoch: string },
    request: PeerRequest,
    pipes?: Pipes,
  ): Promise<unknown> {
    const { holder, epoch } = this.#latest.spec
    const isHolder = caller.node === holder && caller.epoch === epoch
    if (isHolder && this.#role instanceof Receiver) return this.#role.serve(request, pipes)
    throw notNamed(caller.node)
  }

  async #run(signal: AbortSignal): Promise<void> {
    signal.throwIfAborted()
    const { nodeName } = this.#parts
    const { holder, receiver, isErased } = this.#latest.spec
    const duty = (this.#duty = new Duty({ ...this.#parts, signal }, this))
    if (isErased === true) return duty.insist(() => erase(duty))
    if (holder !== nodeName && receiver !== nodeName) return duty.insist(() => leave(duty))
    this.#role = holder === nodeName ? new Holder(duty) : new Receiver(duty)
    return this.#role.run()
  }
}

/** The refusal of a caller. It is the same for a volume that does not exist. */
export function notNamed(caller: string): NotNamedError {
  return new NotNamedError('notNamed', `it was not told to receive this volume from ${caller}`)
}

function versionOf({ metadata }: VolumePlacement): number {
  return Number(metadata.resourceVersion)
}
