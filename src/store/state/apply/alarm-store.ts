import {
  concatBytes,
  crc32c,
  EMPTY_BYTES,
  equalBytes,
  latin1ToBytes,
  type StateMachineBackend,
} from '../../../base/index.ts'
import {
  AlarmAction,
  AlarmType,
  type AlarmMember,
  type AlarmRequest,
} from '../../../proto/generated/messages.ts'
import { APPLY_PREFIX, damaged } from './position.ts'

/** The prefix of an alarm's key; 4 bytes of type and 8 of member id follow. */
const HEAD = concatBytes([Uint8Array.of(APPLY_PREFIX), latin1ToBytes('alarm ')])
const KEY_BYTES = HEAD.length + 12

/**
 * The CORRUPT alarm of a member that has stopped serving to rebuild itself. It is shown as CORRUPT
 * but blocks no request. The number is Keelson's own, far from etcd's.
 */
export const CORRUPT_ASIDE = 0x100 + AlarmType.CORRUPT

/**
 * The active alarms. Each names one member and applies to the whole cluster; `refuseInAlarm` says
 * what it blocks.
 */
export class AlarmStore {
  readonly #backend: StateMachineBackend
  #all: readonly AlarmMember[] = []
  #active: readonly AlarmMember[] = []

  constructor(backend: StateMachineBackend) {
    this.#backend = backend
  }

  /** The alarms that block requests, sorted by type and then by member. */
  get active(): readonly AlarmMember[] {
    return this.#active
  }

  /** The members that have {@link CORRUPT_ASIDE}. */
  get aside(): readonly bigint[] {
    return this.#all.filter(({ alarm }) => alarm === CORRUPT_ASIDE).map(({ memberID }) => memberID)
  }

  /** An order-independent checksum of all alarms, for comparison between members. */
  get sum(): number {
    return this.#all.reduce((sum, alarm) => (sum + crc32c(alarmKey(alarm))) >>> 0, 0)
  }

  /** Whether an alarm of that type is active for `member`, or for any member if none is given. */
  has(type: number, member?: bigint): boolean {
    return this.#all.some(
      ({ alarm, memberID }) => alarm === type && (member === undefined || memberID === member),
    )
  }

  /** Loads a stored alarm at startup. Throws `damaged`. */
  restore(key: Uint8Array): void {
    const isAlarm = equalBytes(key.subarray(0, HEAD.length), HEAD)
    if (!isAlarm || key.length !== KEY_BYTES) throw damaged('key of a record')
    const view = new DataView(key.buffer, key.byteOffset + HEAD.length)
    this.#add({ alarm: view.getInt32(0), memberID: view.getBigUint64(4) })
  }

  /**
   * Applies an alarm request, and returns the alarms that it found or changed. As in etcd,
   * activating an active alarm returns it again, deactivating an inactive one returns nothing, and
   * the type NONE cannot be activated.
   */
  run({ action, alarm, memberID }: AlarmRequest): readonly AlarmMember[] {
    const named = { memberID, alarm }
    switch (action) {
      case AlarmAction.GET:
        return this.#active.filter((each) => alarm === AlarmType.NONE || each.alarm === alarm)
      case AlarmAction.ACTIVATE:
        if (alarm === AlarmType.NONE) return []
        if (this.has(alarm, memberID)) return [named]
        this.#add(named)
        this.#backend.put(alarmKey(named), EMPTY_BYTES)
        return [named]
      case AlarmAction.DEACTIVATE:
        if (!this.has(alarm, memberID)) return []
        this.#set(this.#all.filter((each) => !isSame(each, named)))
        this.#backend.del(alarmKey(named))
        return [named]
      default:
        return []
    }
  }

  #add(added: AlarmMember): void {
    this.#set([...this.#all, added])
  }

  #set(all: readonly AlarmMember[]): void {
    this.#all = all.toSorted((a, b) => a.alarm - b.alarm || (a.memberID < b.memberID ? -1 : 1))
    this.#active = this.#all.filter(({ alarm }) => alarm !== CORRUPT_ASIDE)
  }
}

function isSame(a: AlarmMember, b: AlarmMember): boolean {
  return a.alarm === b.alarm && a.memberID === b.memberID
}

function alarmKey({ alarm, memberID }: AlarmMember): Uint8Array {
  const key = new Uint8Array(KEY_BYTES)
  key.set(HEAD)
  const view = new DataView(key.buffer, HEAD.length)
  view.setInt32(0, alarm)
  view.setBigUint64(4, memberID)
  return key
}
