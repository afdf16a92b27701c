import { assert } from '../assert.ts'
import { Fifo } from './fifo.ts'
import { Heap, type HeapItem } from './heap.ts'

/**
 * Whose work an item is, from the widest group to the narrowest: a user, an address and a
 * connection. All paths of one queue have the same length.
 */
export type ClientPath = readonly string[]

/** The path of work whose client is not known. */
export const UNKNOWN_CLIENT: ClientPath = ['', '', '']

/** The cost of any request, apart from its size. The unit is the work that one byte causes. */
export const REQUEST_COST = 4096
/** The cost of a millisecond of a member's time. */
export const MILLISECOND_COST = 250_000

/** How far a client that has used less than its share may go ahead of the others. */
const CREDIT = 8 * REQUEST_COST
/** Idle clients are forgotten when a group has this many more than twice its waiting ones. */
const IDLE_MAX = 256

/** An item of a {@link FairQueue}. */
export interface CostedItem {
  /** Positive, and constant while the item is queued. */
  readonly cost: number
}

/**
 * Shares service equally among the groups of each level of {@link ClientPath}, by cost. A group
 * gains nothing from having more members. The items of one path keep their order.
 *
 * This is fair queueing as Demers, Keshav and Shenker describe it, applied at each level. Its
 * credit lets a client that asks for little go first, and still starves nobody.
 */
export class FairQueue<Item extends CostedItem> {
  readonly #root = new ClientFlow<Item>()

  get length(): number {
    return this.#root.length
  }

  push(path: ClientPath, item: Item): void {
    this.#root.push(path, 0, item)
  }

  /** The item that `shift` would return. */
  peek(): Item | undefined {
    return this.#root.nextLeaf()?.items?.at(0)
  }

  /** Whether the next item is the only one of its path. */
  get isNextAlone(): boolean {
    return this.#root.nextLeaf()?.length === 1
  }

  shift(): Item | undefined {
    return this.length === 0 ? undefined : this.#root.shift()
  }

  /** Whether a path has queued about as much as the others at each level, or more. */
  isHeavy(path: ClientPath): boolean {
    let group = this.#root
    for (const name of path) {
      const member = group.members?.get(name)
      if (member === undefined || member.length === 0) return false
      if (2 * member.queuedCost * (group.waiting?.size ?? 0) < group.queuedCost) return false
      group = member
    }
    return true
  }

  /** Takes out the newest item of the path that has queued most. */
  dropHeaviest(): Item | undefined {
    return this.length === 0 ? undefined : this.#root.dropHeaviest()
  }

  /** Removes the items for which `keeps` returns false. */
  filter(keeps: (item: Item) => boolean): void {
    this.#root.filter(keeps)
  }
}

/** One node of the tree of clients: a group with members, or a leaf with items. */
class ClientFlow<Item extends CostedItem> implements HeapItem {
  /** Its place in its group's `waiting`, where it is exactly while `length` is above 0. */
  heapSlot = -1
  length = 0
  queuedCost = 0
  items: Fifo<Item> | undefined = undefined
  members: Map<string, ClientFlow<Item>> | undefined = undefined
  waiting: Heap<ClientFlow<Item>> | undefined = undefined
  /** The service that each member would have had, if all had always been waiting. */
  #share = 0
  /** The service that it has had, on the scale of its group's share. */
  #served = -Infinity
  #isNew = true
  /** What `#served` will be after its next item. The lowest goes first, then by ticket. */
  #rank = 0
  #ticket = 0
  #tickets = 0

  push(path: ClientPath, depth: number, item: Item): void {
    this.length += 1
    this.queuedCost += item.cost
    const name = path[depth]
    if (name === undefined) return (this.items ??= new Fifo()).push(item)
    const member = this.#member(name)
    member.push(path, depth + 1, item)
    if (member.heapSlot >= 0) return
    member.#served = Math.max(member.#served, this.#share - CREDIT)
    this.#place(member)
  }

  nextLeaf(): ClientFlow<Item> | undefined {
    return this.items === undefined ? this.waiting?.peek()?.nextLeaf() : this
  }

  shift(): Item {
    const member = this.waiting?.peek()
    if (member === undefined) return this.#taken(this.items?.shift())
    const item = member.shift()
    const before = member.#served
    member.#served += item.cost
    const share = this.#share + item.cost / (this.waiting?.size ?? 1)
    // The share waits for busy members to spend their credit, or they would keep it for good. New
    // members always move it, or a stream of them would starve the others.
    this.#share = Math.max(
      this.#share,
      before,
      member.#isNew ? share : Math.min(share, member.#served),
    )
    member.#isNew = false
    this.#place(member)
    return this.#taken(item)
  }

  dropHeaviest(): Item {
    let heaviest = this.waiting?.peek()
    if (heaviest === undefined) return this.#taken(this.items?.pop())
    for (const member of this.members?.values() ?? []) {
      if (member.queuedCost > heaviest.queuedCost) heaviest = member
    }
    const item = heaviest.dropHeaviest()
    if (heaviest.length === 0) this.waiting?.remove(heaviest)
    return this.#taken(item)
  }

  filter(keeps: (item: Item) => boolean): void {
    this.items?.filter(keeps)
    this.length = this.items?.length ?? 0
    this.queuedCost = 0
    for (const { cost } of this.items ?? []) this.queuedCost += cost
    for (const member of this.members?.values() ?? []) {
      if (member.length === 0) continue
      member.filter(keeps)
      this.length += member.length
      this.queuedCost += member.queuedCost
      if (member.length === 0) this.waiting?.remove(member)
    }
  }

  #taken(item: Item | undefined): Item {
    assert(item !== undefined, 'a waiting client has an item')
    this.length -= 1
    this.queuedCost = this.length === 0 ? 0 : this.queuedCost - item.cost
    return item
  }

  /** Ranks a member by its next item, or takes it out of `waiting` if it has none. */
  #place(member: ClientFlow<Item>): void {
    const waiting = (this.waiting ??= new Heap<ClientFlow<Item>>(ClientFlow.#isBefore))
    const next = member.nextLeaf()?.items?.at(0)
    if (next === undefined) return waiting.remove(member)
    member.#rank = member.#served + next.cost
    member.#ticket = this.#tickets++
    if (member.heapSlot < 0) waiting.push(member)
    else waiting.moved(member)
  }

  #member(name: string): ClientFlow<Item> {
    const members = (this.members ??= new Map<string, ClientFlow<Item>>())
    const known = members.get(name)
    if (known !== undefined) return known
    if (members.size > 2 * (this.waiting?.size ?? 0) + IDLE_MAX) {
      for (const [other, { length }] of members) if (length === 0) members.delete(other)
    }
    const member = new ClientFlow<Item>()
    members.set(name, member)
    return member
  }

  static #isBefore<Item extends CostedItem>(
    this: void,
    a: ClientFlow<Item>,
    b: ClientFlow<Item>,
  ): boolean {
    return a.#rank === b.#rank ? a.#ticket < b.#ticket : a.#rank < b.#rank
  }
}
