import { assert, latin1ToBytes } from '../../../base/index.ts'
import { BranchWriter, branchPage, type BoltChildPage } from './branch-writer.ts'
import { writeMeta } from './meta.ts'
import { OpenLeaf } from './open-leaf.ts'
import { BUCKET_BYTES, BUCKET_FLAG, PAGE_BYTES, PageKind, viewOf, writePageHead } from './page.ts'

/** The empty freelist follows the two meta pages. */
const FREELIST_ID = 2
const FIRST_ID = 3
/** The transaction id of the newer meta page. */
const TRANSACTION = 2

/** The result of the counting pass, which the meta pages need. */
export interface BoltFileLayout {
  /** The number of pages in the file. */
  readonly pages: number
  /** The root page of the top-level bucket. */
  readonly root: number
}

/** Receives whole pages in file order. The buffer is reused after the call. */
export type BoltPageSink = (pages: Uint8Array) => void

/**
 * Writes a database sequentially: buckets in name order, and their items in key order. The first
 * pages refer to the last ones, so everything is added to a counting writer first.
 */
export class BoltWriter {
  readonly #plan: BoltFileLayout | undefined
  readonly #sink: BoltPageSink | undefined
  readonly #leaf: OpenLeaf
  #branches: BranchWriter
  #nextId = FIRST_ID
  #bucket: string | undefined
  readonly #roots: { readonly name: string; readonly id: number }[] = []

  private constructor(plan?: BoltFileLayout, sink?: BoltPageSink) {
    this.#plan = plan
    this.#sink = sink
    this.#leaf = new OpenLeaf(sink !== undefined)
    this.#branches = this.#newBranches()
    if (plan !== undefined && sink !== undefined) writeFirstPages(plan, sink)
  }

  /** A writer that only counts; `finish` returns the plan. */
  static counting(): BoltWriter {
    return new BoltWriter()
  }

  /** A writer that writes what was counted. */
  static writing(plan: BoltFileLayout, sink: BoltPageSink): BoltWriter {
    return new BoltWriter(plan, sink)
  }

  /** Begins a bucket, and ends the one before. */
  bucket(name: string): void {
    this.#endBucket()
    const before = this.#roots.at(-1)?.name
    assert(name !== '' && (before === undefined || before < name), 'buckets come in their order')
    this.#bucket = name
  }

  /** Adds an item to the bucket; its value is `bytes` from `start` to `end`. */
  add(key: Uint8Array, bytes: Uint8Array, start = 0, end: number = bytes.length): void {
    assert(this.#bucket !== undefined, 'an item is in a bucket')
    this.#add(0, key, bytes, start, end)
  }

  /** Ends the file. */
  finish(): BoltFileLayout {
    this.#endBucket()
    const header = new Uint8Array(BUCKET_BYTES)
    for (const { name, id } of this.#roots) {
      viewOf(header).setBigUint64(0, BigInt(id), true)
      this.#add(BUCKET_FLAG, latin1ToBytes(name), header, 0, BUCKET_BYTES)
    }
    const plan = { root: this.#endTree(), pages: this.#nextId }
    const counted = this.#plan ?? plan
    assert(plan.pages === counted.pages, 'as many pages are written as were counted')
    assert(plan.root === counted.root, 'the root is where it was counted to be')
    return plan
  }

  #add(flags: number, key: Uint8Array, bytes: Uint8Array, start: number, end: number): void {
    if (!this.#leaf.takes(key.length + end - start)) this.#branches.add(this.#endLeaf())
    this.#leaf.add(flags, key, bytes, start, end)
  }

  #endBucket(): void {
    if (this.#bucket === undefined) return
    this.#roots.push({ name: this.#bucket, id: this.#endTree() })
    this.#bucket = undefined
  }

  /** The root is the last page of its tree. */
  #endTree(): number {
    const root = this.#branches.finish(this.#endLeaf())
    this.#branches = this.#newBranches()
    return root
  }

  #endLeaf(): BoltChildPage {
    const leaf = this.#leaf
    const child = { key: leaf.firstKey, id: this.#take(leaf.pages) }
    this.#sink?.(leaf.write(child.id))
    leaf.clear()
    return child
  }

  #newBranches(): BranchWriter {
    return new BranchWriter((children, bytes) => {
      const pages = Math.ceil(bytes / PAGE_BYTES)
      const id = this.#take(pages)
      this.#sink?.(branchPage(id, children, pages))
      return id
    })
  }

  #take(pages: number): number {
    const id = this.#nextId
    this.#nextId += pages
    return id
  }
}

function writeFirstPages({ pages, root }: BoltFileLayout, sink: BoltPageSink): void {
  for (const id of [0, 1]) {
    const page = new Uint8Array(PAGE_BYTES)
    writePageHead(viewOf(page), { id, kind: PageKind.meta, count: 0, overflow: 0 })
    const transaction = TRANSACTION - id
    const rest = { pageBytes: PAGE_BYTES, freelist: FREELIST_ID, transaction }
    writeMeta(viewOf(page), { ...rest, root, pages })
    sink(page)
  }
  const freelist = new Uint8Array(PAGE_BYTES)
  const head = { id: FREELIST_ID, kind: PageKind.freelist, count: 0, overflow: 0 }
  writePageHead(viewOf(freelist), head)
  sink(freelist)
}
