import { assert } from '../../../base/index.ts'
import {
  ITEM_HEAD_BYTES,
  PAGE_BYTES,
  PAGE_HEAD_BYTES,
  PageKind,
  viewOf,
  writePageHead,
} from './page.ts'

/** A child page, with its first key. */
export interface BoltChildPage {
  readonly key: Uint8Array
  readonly id: number
}

/** The fewest children that a branch has when it is full; one of them moves to the next branch. */
const CHILDREN_MIN = 3

interface OpenBoltBranch {
  readonly children: BoltChildPage[]
  bytes: number
}

/**
 * The branch pages of one tree, lowest level first. Each is written as soon as it is full, so only
 * one per level is in memory.
 */
export class BranchWriter {
  readonly #levels: OpenBoltBranch[] = []
  /** Writes a full page and returns its id. */
  readonly #end: (children: readonly BoltChildPage[], bytes: number) => number

  constructor(end: (children: readonly BoltChildPage[], bytes: number) => number) {
    this.#end = end
  }

  /** Adds a written page as the last of its level. */
  add(child: BoltChildPage, level = 0): void {
    const branch = (this.#levels[level] ??= emptyBranch())
    const full = branch.bytes + bytesOf(child) > PAGE_BYTES
    if (full && branch.children.length >= CHILDREN_MIN) {
      // Carry one child over, because bbolt cannot delete below a branch with a single child.
      const last = branch.children.pop()
      assert(last !== undefined, 'a full branch has children')
      branch.bytes -= bytesOf(last)
      this.#levels[level] = emptyBranch()
      this.#close(branch, level)
      this.add(last, level)
      return this.add(child, level)
    }
    branch.children.push(child)
    branch.bytes += bytesOf(child)
  }

  /** Ends the tree with its last leaf, and returns the id of its root. */
  finish(leaf: BoltChildPage): number {
    if (this.#levels.length === 0) return leaf.id
    this.add(leaf)
    for (let level = 0; ; level++) {
      const branch = this.#levels[level]
      assert(branch !== undefined, 'a tree ends at its root')
      if (level === this.#levels.length - 1) return this.#end(branch.children, branch.bytes)
      this.#close(branch, level)
    }
  }

  #close({ children, bytes }: OpenBoltBranch, level: number): void {
    const [first] = children
    assert(first !== undefined, 'a branch has children')
    this.add({ key: first.key, id: this.#end(children, bytes) }, level + 1)
  }
}

/** Encodes a branch page. */
export function branchPage(
  id: number,
  children: readonly BoltChildPage[],
  pages: number,
): Uint8Array {
  const page = new Uint8Array(pages * PAGE_BYTES)
  const view = viewOf(page)
  const count = children.length
  writePageHead(view, { id, kind: PageKind.branch, count, overflow: pages - 1 })
  let at = PAGE_HEAD_BYTES
  let keyAt = at + count * ITEM_HEAD_BYTES
  for (const child of children) {
    view.setUint32(at, keyAt - at, true)
    view.setUint32(at + 4, child.key.length, true)
    view.setBigUint64(at + 8, BigInt(child.id), true)
    page.set(child.key, keyAt)
    at += ITEM_HEAD_BYTES
    keyAt += child.key.length
  }
  return page
}

function emptyBranch(): OpenBoltBranch {
  return { children: [], bytes: PAGE_HEAD_BYTES }
}

function bytesOf(child: BoltChildPage): number {
  return ITEM_HEAD_BYTES + child.key.length
}
