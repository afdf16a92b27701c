import { existsSync, readdirSync } from 'node:fs'
import { rm } from 'node:fs/promises'
import { join } from 'node:path'
import type { DraDeviceId } from '../../api/objects/devices.ts'
import { KeyedLock, unlessThrown } from '../../../base/index.ts'
import { replaceFile, textOrEmpty } from '../../../os/index.ts'
import type { ContainerEdits, PreparedDevice } from './generated/messages.ts'

const FILE = 'devices.json'

/** The devices of one resource that a container has from a device plugin. */
export interface DevicePluginAllocation {
  readonly container: string
  readonly resource: string
  readonly ids: readonly string[]
  readonly edits: ContainerEdits
  readonly needsPreStart: boolean
}

/** A claim that its drivers have prepared for a pod, or may have. */
export interface PreparedResourceClaim {
  /** Its name in the pod's spec, if it has one. */
  readonly entry?: string | undefined
  readonly namespace: string
  readonly name: string
  readonly uid: string
  readonly drivers: readonly string[]
  /** The devices that no other claim may have meanwhile. */
  readonly exclusive: readonly DraDeviceId[]
  /** Absent until all drivers have answered. */
  readonly prepared?: readonly (PreparedDevice & { readonly driverName: string })[] | undefined
}

/** The devices of one pod. */
export interface PodDevices {
  readonly allocations: readonly DevicePluginAllocation[]
  readonly claims: readonly PreparedResourceClaim[]
}

const NONE: PodDevices = { allocations: [], claims: [] }

/** Which pod has which devices. Each pod's directory has its record, so a new agent knows them. */
export class PodDeviceRecords {
  readonly #podsDir: string
  readonly #byPod = new Map<string, PodDevices>()
  readonly #writes = new KeyedLock()

  /** Throws if a record cannot be read, since its devices might then be given away again. */
  constructor(podsDir: string) {
    this.#podsDir = podsDir
    for (const uid of existsSync(podsDir) ? readdirSync(podsDir) : []) {
      const file = join(podsDir, uid, FILE)
      if (!existsSync(file)) continue
      const record = unlessThrown(() => JSON.parse(textOrEmpty(file)) as PodDevices)
      if (record === undefined)
        throw new Error(`${file} is damaged; stop its pod, and then delete the file`)
      this.#byPod.set(uid, record)
    }
  }

  get(podUid: string): PodDevices {
    return this.#byPod.get(podUid) ?? NONE
  }

  /** The records of all pods but one. */
  others(podUid: string): readonly PodDevices[] {
    return [...this.#byPod].flatMap(([uid, record]) => (uid === podUid ? [] : record))
  }

  /** Resolves when the change is on disk. Rejects if the pod's directory is gone. */
  change(podUid: string, change: (record: PodDevices) => Partial<PodDevices>): Promise<void> {
    return this.#writes.hold([podUid], async () => {
      const next = { ...this.get(podUid), ...change(this.get(podUid)) }
      const file = join(this.#podsDir, podUid, FILE)
      if (next.allocations.length + next.claims.length === 0) {
        await rm(file, { force: true })
        this.#byPod.delete(podUid)
      } else {
        await replaceFile(file, Buffer.from(JSON.stringify(next)))
        this.#byPod.set(podUid, next)
      }
    })
  }
}
