import { errorText, sleep, type Clock } from '../../../base/index.ts'
import type { OwnerReference } from '../../api/generated/meta.ts'
import { mergePatch } from '../../api/history/index.ts'
import { isSameJson, objectsOf, valueAt, withFields } from '../../api/json.ts'
import { withMetadata } from '../../api/metadata.ts'
import { isDeleting, type KubeObject } from '../../api/objects/resource.ts'
import { withParameter } from '../../client/api-client.ts'
import { discoverKind } from '../../client/discovery.ts'
import { hasStatus, KubeClient } from '../../client/kube-client.ts'
import type { JsonObject, JsonValue } from '../../../proto/index.ts'
import { ignoring } from './api-history-source.ts'
import { declaredPart, isDeclared, isInEveryNamespace, manifestOf, typeOf } from './declared.ts'
import { isSameOwner, ownerLabel } from './dependents.ts'
import { isController, REWIND_MANAGER } from './managers.ts'
import type { RewindWrite } from './step.ts'
import { CLAIM, VOLUME, withSpec } from './volumes.ts'

/** Controllers write to an object all the time, and each write changes its resourceVersion. */
const ATTEMPTS_MAX = 10
const RETRY_MS = 100
const CHANGED = 'it was changed meanwhile'

/** What must still hold of an object when its step is written. */
export function fingerprintOf(object: KubeObject | undefined): JsonValue {
  if (object === undefined) return null
  // Whether a write deletes data depends on a binding, which is a controller's.
  const isStorage = [CLAIM, VOLUME].includes(typeOf(object))
  const binding = isStorage ? manifestOf(object)['spec'] : undefined
  return [object.metadata.uid, declaredPart(object), binding ?? null]
}

/** Writes the steps of a rewind as the user, each by compare-and-swap. */
export class RewindStepWriter {
  readonly #client: KubeClient
  readonly #clock: Clock
  readonly #isDryRun: boolean

  constructor({ api }: KubeClient, clock: Clock, isDryRun = false) {
    const query = `fieldManager=${REWIND_MANAGER}${isDryRun ? '&dryRun=All' : ''}`
    this.#clock = clock
    this.#isDryRun = isDryRun
    this.#client = new KubeClient({
      watch: (...args) => api.watch(...args),
      call: (method, path, body, type) => {
        if (method === 'GET') return api.call(method, path)
        if (method !== 'DELETE') return api.call(method, withParameter(path, query), body, type)
        // The options in the body of a delete replace those of its query.
        return api.call(method, path, isDryRun ? { ...body, dryRun: ['All'] } : body)
      },
    })
  }

  /** Resolves with a remark for the user, if there is one. Rejects with the API's refusal. */
  async write(step: RewindWrite): Promise<string | undefined> {
    const { live, wanted } = step
    let remark: string | undefined
    if (live !== undefined) await this.#change(step, live)
    else if (wanted !== undefined) remark = await this.#create(step, wanted)
    if (wanted === undefined || this.#isDryRun) return remark
    return this.#handBack(step).then(
      () => remark,
      (error: unknown) =>
        `its fields remain owned by the field manager ${REWIND_MANAGER}: ${errorText(error)}`,
    )
  }

  /** Gives an object its owners back, with the uids that they have now. */
  async link(step: RewindWrite): Promise<void> {
    const owners: OwnerReference[] = []
    for (const reference of step.owners ?? []) {
      const resource = await discoverKind(this.#client.api, reference.apiVersion, reference.kind)
      const namespace = resource?.isNamespaced ? step.namespace : undefined
      const owner =
        resource && (await this.#client.find(resource, { namespace, name: reference.name }))
      // The garbage collector would delete the object.
      if (owner === undefined || isDeleting(owner))
        throw new Error(`its owner ${ownerLabel(reference)} does not exist`)
      owners.push({ ...reference, uid: owner.metadata.uid })
    }
    await this.#retry(step, await this.#client.find(step.resource, step), async (current) => {
      if (current === undefined) throw new Error(CHANGED)
      const { resourceVersion, ownerReferences: present = [] } = current.metadata
      // An operator may have adopted it already.
      const added = owners.filter((owner) => !present.some((one) => isSameOwner(one, owner)))
      if (added.length === 0) return
      await this.#client.patch(step.resource, step, {
        metadata: { resourceVersion, ownerReferences: [...present, ...added] },
      })
    })
  }

  async #create(step: RewindWrite, wanted: JsonObject): Promise<string | undefined> {
    const { resource } = step
    for (let attempt = 1; ; attempt++) {
      try {
        await this.#client.create(resource, wanted)
        return undefined
      } catch (error) {
        if (hasStatus(error, 409)) return this.#adopt(step, wanted)
        if (hasStatus(error, 422) && typeOf(resource) === 'v1 Service' && isTaken(error.message)) {
          await this.#client.create(resource, withoutAddresses(wanted))
          return 'its address or a node port is taken, so it gets new ones'
        }
        // A controller is about to give the new namespace its service account.
        const isEarly = hasStatus(error, 403) && /serviceaccount .* not found/.test(error.message)
        if (!isEarly || this.#isDryRun || attempt === ATTEMPTS_MAX) throw error
        await sleep(this.#clock, attempt * RETRY_MS)
      }
    }
  }

  /** A controller may be faster to make what every namespace has. */
  async #adopt(step: RewindWrite, wanted: JsonObject): Promise<undefined> {
    const made = await this.#client.find(step.resource, step)
    if (made === undefined || !isInEveryNamespace(made) || isDeclared(made))
      throw new Error(CHANGED)
    const { resourceVersion } = made.metadata
    await this.#client.patch(step.resource, step, withMetadata(wanted, { resourceVersion }))
  }

  async #change(step: RewindWrite, shown: KubeObject): Promise<void> {
    const { resource, wanted } = step
    await this.#retry(step, shown, (current) => {
      if (current === undefined || !isSameJson(fingerprintOf(current), fingerprintOf(shown))) {
        throw new Error(CHANGED)
      }
      const { uid, resourceVersion } = current.metadata
      if (wanted === undefined) {
        const preconditions = { uid, resourceVersion }
        return this.#client.delete(resource, step, {
          preconditions,
          propagationPolicy: 'Background',
        })
      }
      const patch = withMetadata(mergePatch(manifestOf(shown), wanted), { uid, resourceVersion })
      return this.#client.patch(resource, step, patch)
    })
  }

  /** Returns the fields to their managers, or the next server-side apply would conflict. */
  async #handBack(step: RewindWrite): Promise<void> {
    const users = step.managers.filter((entry) => !isController(entry))
    if (!users.some(({ operation }) => operation === 'Apply')) return
    await this.#retry(step, await this.#client.find(step.resource, step), async (current) => {
      if (current === undefined) return
      const { resourceVersion, managedFields: now = [] } = current.metadata
      const managedFields = [...users, ...now.filter(isController)]
      await this.#client.patch(step.resource, step, {
        metadata: { resourceVersion, managedFields },
      })
    })
  }

  /** Repeats a write that has lost its compare-and-swap, with the object as it is then. */
  async #retry(
    step: RewindWrite,
    first: KubeObject | undefined,
    write: (current: KubeObject | undefined) => Promise<unknown>,
  ): Promise<void> {
    for (let attempt = 1, current = first; ; attempt++) {
      try {
        await write(current)
        return
      } catch (error) {
        if (attempt === ATTEMPTS_MAX) throw error
        ignoring(404, 409)(error)
        current = await this.#client.find(step.resource, step)
      }
    }
  }
}

function isTaken(message: string): boolean {
  return /already allocated|not in the valid range|failed to allocate/.test(message)
}

/** A Service for which the cluster chooses the addresses and the node ports. */
export function withoutAddresses(service: JsonObject): JsonObject {
  const ports = objectsOf(valueAt(service, 'spec.ports'))
  return withSpec(service, {
    clusterIP: undefined,
    clusterIPs: undefined,
    healthCheckNodePort: undefined,
    ports: ports.map((port) => withFields(port, { nodePort: undefined })),
  })
}
