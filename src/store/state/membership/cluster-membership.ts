import {
  assert,
  bytesToLatin1,
  crc32c,
  EMPTY_BYTES,
  equalBytes,
  latin1ToBytes,
  type StateMachineBackend,
} from '../../../base/index.ts'
import type { Attributes, MembershipMember } from '../../../proto/generated/messages.ts'
import {
  changeMembers,
  idText,
  type MemberSet,
  type MembershipChangeStep,
  type StoredMemberRecord,
} from './change.ts'
import { MembershipError } from './errors.ts'
import {
  damaged,
  decodeMember,
  encodeMember,
  MEMBER_PREFIX,
  memberKey,
  parseMemberKey,
  REMOVED_PREFIX,
  sumOfMembers,
  VERSION_PREFIX,
} from './record.ts'

const VERSION_KEY = Uint8Array.of(VERSION_PREFIX)
/** The key of the downgrade target, while there is one. */
const DOWNGRADE_KEY = Uint8Array.of(VERSION_PREFIX, 0x64)
const VERSION_FORM = /^\d+\.\d+\.\d+$/

/**
 * The replicated records of the members. Written by apply alone, in log order; each change is
 * refused by a thrown `MembershipError` before it changes anything.
 */
export class ClusterMembership {
  readonly #backend: StateMachineBackend
  #set: MemberSet = { members: new Map(), removed: new Set() }
  /** A set is never changed, only replaced. */
  #summed = { set: this.#set, sum: 0 }
  #version: string | undefined
  #downgrade: string | undefined

  constructor(backend: StateMachineBackend) {
    this.#backend = backend
  }

  /** The cluster version, such as `3.6.0`; undefined until it is decided. */
  get version(): string | undefined {
    return this.#version
  }

  /** The target version of a downgrade; undefined if none is in progress. */
  get downgrade(): string | undefined {
    return this.#downgrade
  }

  /** A checksum of members, removed ids and versions, for comparison between members. */
  get sum(): number {
    const set = this.#set
    if (this.#summed.set !== set) this.#summed = { set, sum: sumOfMembers(set) }
    return crc32c(latin1ToBytes(`${this.#version} ${this.#downgrade}`), this.#summed.sum)
  }

  /** All members, sorted by id. */
  members(): readonly StoredMemberRecord[] {
    return [...this.#set.members.values()].toSorted((a, b) => (a.ID < b.ID ? -1 : 1))
  }

  /** Undefined for an id that is not a member, or no longer. */
  member(id: bigint): StoredMemberRecord | undefined {
    return this.#set.members.get(id)
  }

  /** Whether the id was a member once and was removed. */
  isRemoved(id: bigint): boolean {
    return this.#set.removed.has(id)
  }

  /** The ids of removed members. */
  removed(): readonly bigint[] {
    return [...this.#set.removed]
  }

  /** Loads a stored record at startup. Throws `damaged`. */
  restore(key: Uint8Array, value: Uint8Array): void {
    if (key[0] === VERSION_PREFIX) {
      const version = bytesToLatin1(value)
      if (!VERSION_FORM.test(version)) throw damaged('cluster version')
      if (equalBytes(key, VERSION_KEY)) this.#version = version
      else if (equalBytes(key, DOWNGRADE_KEY)) this.#downgrade = version
      else throw damaged('key')
      return
    }
    const id = parseMemberKey(key)
    const members = new Map(this.#set.members)
    const removed = new Set(this.#set.removed)
    if (key[0] === MEMBER_PREFIX) members.set(id, decodeMember(id, value))
    else if (key[0] === REMOVED_PREFIX) removed.add(id)
    else throw damaged('key')
    this.#set = { members, removed }
  }

  /**
   * Applies a committed membership change, all steps or none. `record` describes an added or
   * updated member; promotions and removals need none. Throws a MembershipError.
   */
  change(steps: readonly MembershipChangeStep[], record: MembershipMember | undefined): void {
    this.#set = changeMembers(this.#set, steps, record)
    for (const { id } of steps) this.#store(id)
  }

  /** Sets the members of a cluster that has none yet. */
  seed({ members, removed }: MemberSet): void {
    this.#set = { members, removed }
    for (const id of [...members.keys(), ...removed]) this.#store(id)
  }

  /** Throws what {@link change} would, and changes nothing. */
  checkChange(steps: readonly MembershipChangeStep[], record: MembershipMember | undefined): void {
    changeMembers(this.#set, steps, record)
  }

  /** Sets the name and client URLs that a member publishes. Throws `removed` or `notFound`. */
  setAttributes(id: bigint, attributes: Attributes): void {
    if (this.isRemoved(id)) throw new MembershipError('removed', `member ${idText(id)} was removed`)
    const member = this.member(id)
    if (member === undefined) throw new MembershipError('notFound', `no member ${idText(id)}`)
    const { name, clientUrls: clientURLs } = attributes
    const members = new Map(this.#set.members).set(id, { ...member, name, clientURLs })
    this.#set = { members, removed: this.#set.removed }
    this.#store(id)
  }

  /** Throws `badVersion` unless it is three numbers with dots between. */
  setVersion(version: string): void {
    refuseOtherForm(version)
    this.#version = version
    this.#backend.put(VERSION_KEY, latin1ToBytes(version))
  }

  /** Begins a downgrade to `version`, or ends it where that is undefined. Throws `badVersion`. */
  setDowngrade(version: string | undefined): void {
    if (version === undefined) this.#backend.del(DOWNGRADE_KEY)
    else {
      refuseOtherForm(version)
      this.#backend.put(DOWNGRADE_KEY, latin1ToBytes(version))
    }
    this.#downgrade = version
  }

  #store(id: bigint): void {
    const member = this.#set.members.get(id)
    const removed = this.#set.removed.has(id)
    assert(member === undefined || !removed, 'a removed id never returns')
    const key = memberKey(MEMBER_PREFIX, id)
    if (member === undefined) this.#backend.del(key)
    else this.#backend.put(key, encodeMember(member))
    if (removed) this.#backend.put(memberKey(REMOVED_PREFIX, id), EMPTY_BYTES)
  }
}

function refuseOtherForm(version: string): void {
  if (VERSION_FORM.test(version)) return
  throw new MembershipError('badVersion', 'a cluster version is of the form 3.6.0')
}
