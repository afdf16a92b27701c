import { errorText, KeyedLock, sleep } from '../../../base/index.ts'
import type { Pod } from '../../api/generated/core.ts'
import { ResourceClaim, ResourceSlice } from '../../api/generated/resource.ts'
import {
  deviceKey,
  isReservedFor,
  ownershipProblem,
  type PodResourceClaimRef,
} from '../../api/objects/devices.ts'
import { hasStatus } from '../../client/kube-client.ts'
import type { KubeClientDeps } from '../../client/deps.ts'
import { DevicePluginClient } from './protocol.ts'
import type { PreparedResourceClaim, PodDeviceRecords } from './pod-device-records.ts'

const SERVICE = 'v1.DRAPlugin'
/** As under the kubelet, a driver that restarts within this time keeps its ResourceSlices. */
const RETURN_MS = 30_000

/** The DRA drivers of a node. They prepare the devices that the scheduler has allocated. */
export class DraDrivers {
  readonly #deps: KubeClientDeps
  readonly #nodeName: string
  readonly #records: PodDeviceRecords
  /** The newest last. During a rolling update a driver has two. */
  #drivers: readonly { readonly name: string; readonly socket: DevicePluginClient }[] = []
  /** By the uid of a claim and by the key of a device. */
  readonly #locks = new KeyedLock()

  constructor(deps: KubeClientDeps, nodeName: string, records: PodDeviceRecords) {
    this.#deps = deps
    this.#nodeName = nodeName
    this.#records = records
  }

  /** Adds a driver, and returns how to remove it. */
  add(name: string, path: string, versions: readonly string[]): () => void {
    if (!versions.includes(SERVICE)) throw new Error(`the driver ${name} does not serve ${SERVICE}`)
    const driver = { name, socket: new DevicePluginClient(path) }
    this.#drivers = [...this.#drivers, driver]
    return () => {
      this.#drivers = this.#drivers.filter((one) => one !== driver)
      driver.socket.close()
      void this.#withdraw(name)
    }
  }

  /** Call it at the start, for the drivers that an earlier agent knew. */
  async withdrawAbsent(): Promise<void> {
    await this.#withdraw(undefined)
  }

  /** Has a claim of a pod prepared. A driver takes a repeated call as it takes the first. */
  async prepare(pod: Pod, use: PodResourceClaimRef): Promise<void> {
    const { uid: podUid } = pod.metadata
    const record = await this.#recordOf(pod, use)
    const keys = record.exclusive.map(deviceKey)
    const store = (stored: PreparedResourceClaim): Promise<void> =>
      this.#records.change(podUid, ({ claims }) => ({
        claims: [...claims.filter(({ entry }) => entry !== use.entry), stored],
      }))
    await this.#locks.hold([record.uid, ...keys], async () => {
      // A claim is deallocated as soon as its pod has ended, or was deleted by force.
      const holder = this.#records
        .others(podUid)
        .flatMap(({ claims }) => claims)
        .find(
          ({ uid, exclusive }) =>
            uid !== record.uid && exclusive.some((one) => keys.includes(deviceKey(one))),
        )
      if (holder !== undefined)
        throw new Error(
          `a device is still prepared for the ResourceClaim ${holder.namespace}/${holder.name}`,
        )
      const sockets = record.drivers.map((name) => [name, this.#socketOf(name)] as const)
      // Stored first, so that a new agent has undone what a killed one may have begun.
      await store(record)
      const prepared = []
      for (const [driverName, socket] of sockets) {
        const { claims = [] } = await socket.call('NodePrepareResources', { claims: [record] })
        const { devices = [] } = resultOf(claims, record, 'NodePrepareResources')
        prepared.push(...devices.map((one) => ({ ...one, driverName })))
      }
      await store({ ...record, prepared })
    })
  }

  /** Lets go of a pod's claims. The last pod of a claim has it unprepared. */
  async release(podUid: string): Promise<void> {
    for (const record of this.#records.get(podUid).claims) {
      await this.#locks.hold([record.uid], async () => {
        const isShared = this.#records
          .others(podUid)
          .some(({ claims }) => claims.some(({ uid }) => uid === record.uid))
        for (const name of isShared ? [] : record.drivers) {
          const reply = await this.#socketOf(name).call('NodeUnprepareResources', {
            claims: [record],
          })
          resultOf(reply.claims ?? [], record, 'NodeUnprepareResources')
        }
        await this.#records.change(podUid, ({ claims }) => ({
          claims: claims.filter(({ entry }) => entry !== record.entry),
        }))
      })
    }
  }

  async #recordOf(pod: Pod, use: PodResourceClaimRef): Promise<PreparedResourceClaim> {
    const { namespace } = pod.metadata
    const { entry, name } = use
    const claim = name && (await this.#deps.client.get(ResourceClaim, { namespace, name }))
    if (!claim || name === undefined)
      throw new Error(`the ResourceClaim for "${entry ?? name}" does not exist`)
    const problem = ownershipProblem(pod, claim, use)
    if (problem !== undefined) throw new Error(problem)
    const { allocation } = claim.status
    if (allocation === undefined || !isReservedFor(claim, pod)) {
      throw new Error(`the ResourceClaim ${name} is not allocated and reserved for this pod`)
    }
    const { results = [] } = allocation.devices
    const exclusive = results
      .filter(({ adminAccess, shareID }) => adminAccess !== true && shareID === undefined)
      .map(({ driver, pool, device }) => ({ driver, pool, device }))
    const drivers = [...new Set(results.map(({ driver }) => driver))]
    return { entry, namespace, name, uid: claim.metadata.uid, drivers, exclusive }
  }

  #socketOf(name: string): DevicePluginClient {
    const driver = this.#drivers.findLast((one) => one.name === name)
    if (driver === undefined) throw new Error(`DRA driver ${name} is not registered`)
    return driver.socket
  }

  /** Deletes the node's slices of a driver that stays away. Without a name, of any such driver. */
  async #withdraw(name: string | undefined): Promise<void> {
    const { client, clock, log, signal } = this.#deps
    try {
      await sleep(clock, RETURN_MS, signal)
      const { items } = await client.list(ResourceSlice, {
        fieldSelector: `spec.nodeName=${this.#nodeName}`,
      })
      for (const { metadata, spec } of items) {
        const isAway = this.#drivers.every((one) => one.name !== spec.driver)
        if (isAway && spec.driver === (name ?? spec.driver))
          await client.delete(ResourceSlice, metadata)
      }
    } catch (error) {
      if (signal.aborted || hasStatus(error, 404)) return
      log.warn('cannot delete the ResourceSlices of an absent driver; retrying', {
        error: errorText(error),
      })
      if (!hasStatus(error, 403)) await this.#withdraw(name)
    }
  }
}

function resultOf<Result extends { readonly error?: string | undefined }>(
  entries: readonly { readonly uid?: string | undefined; readonly result?: Result | undefined }[],
  { uid, name }: PreparedResourceClaim,
  method: string,
): Partial<Result> {
  const entry = entries.find((one) => one.uid === uid)
  const error =
    entry === undefined ? "the driver's response does not include this claim" : entry.result?.error
  if (error) throw new Error(`${method} failed for ResourceClaim ${name}: ${error}`)
  return entry?.result ?? {}
}
