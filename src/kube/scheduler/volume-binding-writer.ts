import { PersistentVolume, PersistentVolumeClaim } from '../api/generated/core.ts'
import type { KubeObject, Resource } from '../api/objects/resource.ts'
import { annotated, reservedFor, SELECTED_NODE } from '../api/objects/volumes.ts'
import type { KubeComponentDeps } from '../client/cache/informers.ts'
import type { PvcBindingChoice } from './core/volume-rules.ts'

/** Stores the choices of volumes, which the binder or a provisioner then completes. */
export class VolumeBindingWriter {
  /** The uid of the claim that each volume was chosen for, until the cache shows the choice. */
  readonly reservations: Map<string, string> = new Map()
  readonly #deps: KubeComponentDeps

  constructor(deps: KubeComponentDeps) {
    this.#deps = deps
  }

  /** Resolves when the caches show the choices. One that is stored already is not written again. */
  async write(choices: readonly PvcBindingChoice[], nodeName: string): Promise<void> {
    for (const { claim, volume } of choices) {
      if (volume !== undefined) this.reservations.set(volume.metadata.name, claim.metadata.uid)
    }
    try {
      for (const choice of choices) await this.#writeOne(choice, nodeName)
    } finally {
      for (const { volume } of choices) this.reservations.delete(volume?.metadata.name ?? '')
    }
  }

  async #writeOne({ claim, volume }: PvcBindingChoice, nodeName: string): Promise<void> {
    if (volume !== undefined) {
      const reserved = reservedFor(volume, claim)
      if (reserved !== volume) await this.#update(PersistentVolume, reserved)
    } else if (claim.metadata.annotations?.[SELECTED_NODE] === undefined) {
      await this.#update(PersistentVolumeClaim, annotated(claim, { [SELECTED_NODE]: nodeName }))
    }
  }

  async #update<Type extends KubeObject>(resource: Resource<Type>, object: Type): Promise<void> {
    const { client, informers, signal } = this.#deps
    signal.throwIfAborted()
    const stored = await client.update(resource, object)
    await informers.of(resource).reached(stored.metadata.resourceVersion)
  }
}
