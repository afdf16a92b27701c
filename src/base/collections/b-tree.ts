import { assert } from '../assert.ts'
import { lowerBound, upperBound } from './bounds.ts'
import { KeyRun } from './key-run.ts'
import { PackedKeys } from './packed-keys.ts'
import type { Arena } from './arena.ts'

/** The most entries or children in a node. This was the fastest value at 10k and at 300k keys. */
const NODE_MAX = 64
/** A smaller node is merged or rebalanced with a neighbour. */
const NODE_MIN = NODE_MAX / 4
/** Bulk insertion fills nodes to this size, which leaves space for later inserts. */
const NODE_FULL = NODE_MAX - NODE_MAX / 8

interface BTreeLeaf<V> {
  readonly type: 'leaf'
  keys: PackedKeys
  values: V[]
}

/** `keys[i]` is above all of `children[i]` and not above any of `children[i + 1]`. */
interface BTreeInnerNode<V> {
  readonly type: 'inner'
  keys: string[]
  children: BTreeNode<V>[]
  /** The sum of weights beneath each child. */
  weights: number[]
}

type BTreeNode<V> = BTreeLeaf<V> | BTreeInnerNode<V>

/** Visits an entry, whose key is `keys.at(place)`. Returns whether to continue. */
export type BTreeVisitor<V> = (value: V, keys: PackedKeys, place: number) => boolean

/** Entries to insert, sorted by key. */
export interface BTreeInsertBatch<V> {
  readonly keys: PackedKeys
  readonly values: readonly V[]
  /** Merges the values of a key that already exists. */
  readonly join: (key: string, there: V, added: V) => V
}

/**
 * An ordered map on strings of one byte a character (`bytesToLatin1`): a B+tree whose inner nodes
 * know the weight beneath each child, so that the weight of any range is summed in O(log n).
 * A value whose weight changes while it is in the tree is reported by `reweigh`. Nothing may be
 * inserted or deleted during a visit.
 */
export class BTree<V> {
  readonly #weigh: (value: V) => number
  #root: BTreeNode<V>
  #weight = 0

  /** A large tree stores its keys in `arena` (see `createKeyArena`), which it then owns. */
  constructor(weigh: (value: V) => number, arena?: Arena) {
    this.#weigh = weigh
    this.#root = { type: 'leaf', keys: new PackedKeys(arena), values: [] }
  }

  get(key: string): V | undefined {
    let node = this.#root
    while (node.type === 'inner') node = childAt(node, upperBound(node.keys, key))
    const at = node.keys.find(key)
    return at < 0 ? undefined : node.values[at]
  }

  /** Adds a key that is not there yet. */
  insert(key: string, value: V): void {
    const root = this.#root
    const right = this.#insert(root, key, value)
    if (right !== undefined) {
      const weights = [weightOf(root, this.#weigh), weightOf(right, this.#weigh)]
      const children = [root, right]
      this.#root = { type: 'inner', keys: [smallest(right)], children, weights }
    }
    this.#weight += this.#weigh(value)
  }

  /** Inserts many entries. Adjacent keys cost a fraction of separate inserts. */
  insertAll(added: BTreeInsertBatch<V>): void {
    if (added.keys.length === 0) return
    let more = addAll(this.#root, added, 0, added.keys.length, this.#weigh)
    while (more.length > 0) {
      const children = [this.#root, ...more]
      const weights = children.map((child) => weightOf(child, this.#weigh))
      const root: BTreeInnerNode<V> = { type: 'inner', keys: more.map(smallest), children, weights }
      this.#root = root
      more = spreadInner(root)
    }
    this.#weight = weightOf(this.#root, this.#weigh)
  }

  /** Gives a key that is there another value of the same weight. */
  replace(key: string, value: V): void {
    let node = this.#root
    while (node.type === 'inner') node = childAt(node, upperBound(node.keys, key))
    const at = node.keys.find(key)
    assert(at >= 0, 'only a key in the tree is replaced')
    node.values[at] = value
  }

  /** Returns the deleted value, or undefined if the key is absent. */
  delete(key: string): V | undefined {
    const value = this.get(key)
    if (value === undefined) return undefined
    this.#delete(this.#root, key, this.#weigh(value))
    const root = this.#root
    if (root.type === 'inner' && root.children.length === 1) this.#root = childAt(root, 0)
    this.#weight -= this.#weigh(value)
    return value
  }

  /** The value of `key` weighs `delta` more than when it was inserted or last reweighed. */
  reweigh(key: string, delta: number): void {
    let node = this.#root
    while (node.type === 'inner') {
      const at = upperBound(node.keys, key)
      node.weights[at] = weightAt(node, at) + delta
      node = childAt(node, at)
    }
    assert(node.keys.find(key) >= 0, 'only a key in the tree is reweighed')
    this.#weight += delta
  }

  /** The weight of all keys in `[from, to)`; without `to`, of all from `from` on. */
  weight(from: string, to: string | undefined): number {
    if (to !== undefined && to <= from) return 0
    const upTo = to === undefined ? this.#weight : this.#weightBelow(to)
    return from === '' ? upTo : upTo - this.#weightBelow(from)
  }

  /** Visits the entries of `[from, to)`; without `to`, all from `from` on. */
  ascend(from: string, to: string | undefined, visit: BTreeVisitor<V>): void {
    ascend(this.#root, from, to, visit, false)
  }

  /** A view of all keys, valid until the tree changes. */
  allKeys(): KeyRun {
    const leaves: PackedKeys[] = []
    const gather = (node: BTreeNode<V>): void => {
      if (node.type === 'leaf') leaves.push(node.keys)
      else node.children.forEach(gather)
    }
    gather(this.#root)
    return new KeyRun(leaves)
  }

  /** Like `ascend`, but skips entries of weight 0. Takes O(log n) plus the entries visited. */
  ascendWeighted(from: string, to: string | undefined, visit: BTreeVisitor<V>): void {
    const weigh = this.#weigh
    const visitWeighted: BTreeVisitor<V> = (value, keys, place) =>
      weigh(value) === 0 || visit(value, keys, place)
    ascend(this.#root, from, to, visitWeighted, true)
  }

  #insert(node: BTreeNode<V>, key: string, value: V): BTreeNode<V> | undefined {
    if (node.type === 'leaf') {
      const at = ~node.keys.find(key)
      assert(at >= 0, 'only an absent key is inserted')
      node.keys.insert(at, key)
      node.values.splice(at, 0, value)
      return node.keys.length > NODE_MAX ? splitLeaf(node, at) : undefined
    }
    const at = upperBound(node.keys, key)
    const child = childAt(node, at)
    const right = this.#insert(child, key, value)
    const weight = weightAt(node, at) + this.#weigh(value)
    node.weights[at] = weight
    if (right === undefined) return undefined
    const moved = weightOf(right, this.#weigh)
    node.weights[at] = weight - moved
    node.keys.splice(at, 0, smallest(right))
    node.children.splice(at + 1, 0, right)
    node.weights.splice(at + 1, 0, moved)
    return node.children.length > NODE_MAX ? splitInner(node, at + 1) : undefined
  }

  #delete(node: BTreeNode<V>, key: string, weight: number): void {
    if (node.type === 'leaf') {
      const at = node.keys.find(key)
      node.keys.remove(at)
      node.values.splice(at, 1)
      return
    }
    const at = upperBound(node.keys, key)
    const child = childAt(node, at)
    this.#delete(child, key, weight)
    node.weights[at] = weightAt(node, at) - weight
    if (sizeOf(child) < NODE_MIN) level(node, at === 0 ? 0 : at - 1, this.#weigh)
  }

  #weightBelow(key: string): number {
    let node = this.#root
    let sum = 0
    while (node.type === 'inner') {
      const at = upperBound(node.keys, key)
      for (let before = 0; before < at; before++) sum += weightAt(node, before)
      node = childAt(node, at)
    }
    const end = node.keys.countBelow(key)
    for (let at = 0; at < end; at++) sum += this.#weigh(node.values[at] as V)
    return sum
  }
}

function childAt<V>(node: BTreeInnerNode<V>, at: number): BTreeNode<V> {
  const child = node.children[at]
  assert(child !== undefined, 'an inner node has a child on each side of a key')
  return child
}

function weightAt<V>(node: BTreeInnerNode<V>, at: number): number {
  const weight = node.weights[at]
  assert(weight !== undefined, 'an inner node knows the weight of each child')
  return weight
}

function weightOf<V>(node: BTreeNode<V>, weigh: (value: V) => number): number {
  let sum = 0
  if (node.type === 'inner') for (const weight of node.weights) sum += weight
  else for (const value of node.values) sum += weigh(value)
  return sum
}

function sizeOf<V>(node: BTreeNode<V>): number {
  return node.type === 'leaf' ? node.keys.length : node.children.length
}

function smallest<V>(start: BTreeNode<V>): string {
  let node = start
  while (node.type === 'inner') node = childAt(node, 0)
  assert(node.keys.length > 0, 'only the root may be an empty leaf')
  return node.keys.at(0)
}

/**
 * The split point of a node that grew at `at`. A node that grew at its end is left nearly full,
 * because ascending keys are common.
 */
function cutOf(size: number, at: number): number {
  return at === size - 1 ? size - (NODE_MAX >> 3) : size >> 1
}

/** Splits a leaf and returns the right part. */
function splitLeaf<V>(leaf: BTreeLeaf<V>, at: number): BTreeLeaf<V> {
  const cut = cutOf(leaf.keys.length, at)
  return { type: 'leaf', keys: leaf.keys.split(cut), values: leaf.values.splice(cut) }
}

function splitInner<V>(node: BTreeInnerNode<V>, at: number): BTreeInnerNode<V> {
  const cut = cutOf(node.children.length, at)
  const children = node.children.splice(cut)
  const weights = node.weights.splice(cut)
  const keys = node.keys.splice(cut)
  // The key between the halves separates them one level up.
  node.keys.pop()
  return { type: 'inner', keys, children, weights }
}

/** Merges the children `at` and `at + 1` if they fit in one node, else rebalances them. */
function level<V>(parent: BTreeInnerNode<V>, at: number, weigh: (value: V) => number): void {
  const left = childAt(parent, at)
  const right = childAt(parent, at + 1)
  const between = parent.keys[at]
  assert(between !== undefined, 'a key separates neighbours')
  const weight = weightAt(parent, at) + weightAt(parent, at + 1)
  absorb(left, right, between)
  if (sizeOf(left) <= NODE_MAX) {
    parent.keys.splice(at, 1)
    parent.children.splice(at + 1, 1)
    parent.weights.splice(at, 2, weight)
    return
  }
  const half = left.type === 'leaf' ? splitLeaf(left, 0) : splitInner(left, 0)
  const moved = weightOf(half, weigh)
  parent.keys[at] = smallest(half)
  parent.children[at + 1] = half
  parent.weights[at] = weight - moved
  parent.weights[at + 1] = moved
}

/** Appends all of `right` to `left`, its neighbour on the same level. */
function absorb<V>(left: BTreeNode<V>, right: BTreeNode<V>, between: string): void {
  if (left.type === 'leaf') {
    assert(right.type === 'leaf', 'all leaves are on one level')
    left.keys.append(right.keys)
    right.keys.release()
    left.values = left.values.concat(right.values)
    return
  }
  assert(right.type === 'inner', 'all leaves are on one level')
  left.keys = left.keys.concat(between, right.keys)
  left.children = left.children.concat(right.children)
  left.weights = left.weights.concat(right.weights)
}

/** Inserts the entries `[from, to)` and returns the node's new right siblings. */
function addAll<V>(
  node: BTreeNode<V>,
  added: BTreeInsertBatch<V>,
  from: number,
  to: number,
  weigh: (value: V) => number,
): readonly BTreeNode<V>[] {
  if (node.type === 'leaf') {
    addToLeaf(node, added, from, to)
    return spreadLeaf(node)
  }
  let end = to
  // Go backwards, so that splicing does not shift the children still to be visited.
  for (let side = upperBound(node.keys, added.keys.at(to - 1)); end > from; side--) {
    const start = side === 0 ? from : added.keys.countBelow(node.keys[side - 1] as string)
    if (start < end) {
      const child = childAt(node, side)
      const more = addAll(child, added, Math.max(start, from), end, weigh)
      const weights = [child, ...more].map((each) => weightOf(each, weigh))
      node.keys.splice(side, 0, ...more.map(smallest))
      node.children.splice(side + 1, 0, ...more)
      node.weights.splice(side, 1, ...weights)
    }
    end = start
  }
  return spreadInner(node)
}

function addToLeaf<V>(
  leaf: BTreeLeaf<V>,
  added: BTreeInsertBatch<V>,
  from: number,
  to: number,
): void {
  const { keys, values } = leaf
  for (let at = from; at < to; at++) {
    const key = added.keys.at(at)
    const place = keys.find(key)
    if (place === ~keys.length) {
      keys.append(added.keys, at, to)
      leaf.values = values.concat(added.values.slice(at, to))
      return
    }
    const value = added.values[at] as V
    if (place >= 0) {
      values[place] = added.join(key, values[place] as V, value)
    } else {
      keys.insert(~place, key)
      values.splice(~place, 0, value)
    }
  }
}

/** Splits an oversized leaf and returns all parts but the first. */
function spreadLeaf<V>(leaf: BTreeLeaf<V>): readonly BTreeLeaf<V>[] {
  const { keys, values } = leaf
  if (keys.length <= NODE_MAX) return []
  const leaves = partsOf(keys.length).map(([from, to]): BTreeLeaf<V> => {
    return { type: 'leaf', keys: keys.part(from, to), values: values.slice(from, to) }
  })
  keys.release()
  const [first, ...more] = leaves as [BTreeLeaf<V>, ...BTreeLeaf<V>[]]
  leaf.keys = first.keys
  leaf.values = first.values
  return more
}

function spreadInner<V>(node: BTreeInnerNode<V>): readonly BTreeInnerNode<V>[] {
  const { children, keys, weights } = node
  if (children.length <= NODE_MAX) return []
  const nodes = partsOf(children.length).map(([from, to]): BTreeInnerNode<V> => {
    const within = { keys: keys.slice(from, to - 1), children: children.slice(from, to) }
    return { type: 'inner', ...within, weights: weights.slice(from, to) }
  })
  const [first, ...more] = nodes as [BTreeInnerNode<V>, ...BTreeInnerNode<V>[]]
  Object.assign(node, first)
  return more
}

/** Divides `entries` into ranges of about equal size. */
function partsOf(entries: number): readonly (readonly [from: number, to: number])[] {
  const parts = Math.ceil(entries / NODE_FULL)
  const placeOf = (part: number): number => Math.floor((part * entries) / parts)
  return Array.from({ length: parts }, (_, part) => [placeOf(part), placeOf(part + 1)])
}

/** Returns whether the visit ran to its end. `weighted` skips subtrees of weight 0. */
function ascend<V>(
  node: BTreeNode<V>,
  from: string,
  to: string | undefined,
  visit: BTreeVisitor<V>,
  weighted: boolean,
): boolean {
  if (node.type === 'leaf') return ascendLeaf(node, from, to, visit)
  // The child after the last separator below `to` may also hold keys in the range.
  const last = to === undefined ? node.keys.length : lowerBound(node.keys, to)
  for (let at = upperBound(node.keys, from); at <= last; at++) {
    if (weighted && weightAt(node, at) === 0) continue
    if (!ascend(childAt(node, at), from, to, visit, weighted)) return false
  }
  return true
}

function ascendLeaf<V>(
  { keys, values }: BTreeLeaf<V>,
  from: string,
  to: string | undefined,
  visit: BTreeVisitor<V>,
): boolean {
  const end = to === undefined ? keys.length : keys.countBelow(to)
  for (let at = keys.countBelow(from); at < end; at++) {
    if (!visit(values[at] as V, keys, at)) return false
  }
  return true
}
