import { assert, latin1ToBytes } from '../../base/index.ts'
import { Branches, branchPage, type Child } from './branches.ts'
import { writeMeta } from './meta.ts'
import { OpenLeaf } from './open-leaf.ts'
import { BUCKET_BYTES, BUCKET_FLAG, PAGE_BYTES, PageKind, viewOf, writePageHead } from './page.ts'

/** Two pages say what the file is, one that no page is free. */
const FREELIST_ID = 2
const FIRST_ID = 3
/** Of what a bbolt of its own would have written last; the page before is an older copy. */
const TRANSACTION = 2

/** What the first pages say of the rest, and counting finds out. */
export interface BoltPlan {
  /** Of the whole file. */
  readonly pages: number
  /** The page where the bucket of all buckets begins. */
  readonly root: number
}

/** Takes whole pages, in the order of the file; their memory is used again after the call. */
export type PageSink = (pages: Uint8Array) => void

/**
 * Writes a database from front to back: buckets in the order of their names, and in each the items
 * in the order of their keys. The first pages say where the last ones are, so everything is added
 * to a writer that counts before it is added to the one that writes.
 */
export class BoltWriter {
  readonly #plan: BoltPlan | undefined
  readonly #sink: PageSink | undefined
  readonly #leaf: OpenLeaf
  #branches: Branches
  #nextId = FIRST_ID
  #bucket: string | undefined
  readonly #roots: { readonly name: string; readonly id: number }[] = []

  private constructor(plan?: BoltPlan, sink?: PageSink) {
    this.#plan = plan
    this.#sink = sink
    this.#leaf = new OpenLeaf(sink !== undefined)
    this.#branches = this.#newBranches()
    if (plan !== undefined && sink !== undefined) writeFirstPages(plan, sink)
  }

  /** One that writes nothing: what counts is what `finish` answers. */
  static counting(): BoltWriter {
    return new BoltWriter()
  }

  /** One that writes what was counted. */
  static writing(plan: BoltPlan, sink: PageSink): BoltWriter {
    return new BoltWriter(plan, sink)
  }

  /** Begins a bucket, and ends the one before. */
  bucket(name: string): void {
    this.#endBucket()
    const before = this.#roots.at(-1)?.name
    assert(name !== '' && (before === undefined || before < name), 'buckets come in their order')
    this.#bucket = name
  }

  /** Adds an item to the bucket: its value is what lies there in `bytes`. */
  add(key: Uint8Array, bytes: Uint8Array, start = 0, end: number = bytes.length): void {
    assert(this.#bucket !== undefined, 'an item is in a bucket')
    this.#add(0, key, bytes, start, end)
  }

  /** Ends the file. */
  finish(): BoltPlan {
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

  #endLeaf(): Child {
    const leaf = this.#leaf
    const child = { key: leaf.firstKey, id: this.#take(leaf.pages) }
    this.#sink?.(leaf.write(child.id))
    leaf.clear()
    return child
  }

  #newBranches(): Branches {
    return new Branches((children, bytes) => {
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

function writeFirstPages({ pages, root }: BoltPlan, sink: PageSink): void {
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
