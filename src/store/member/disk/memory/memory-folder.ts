import { assert, concatBytes, EMPTY_BYTES, type Random } from '../../../../base/index.ts'
import type { ValueExtent, ValueFolder } from '../values/value-folder.ts'
import type { SimulatedDiskBehavior } from './memory-device.ts'
import { DiskQueue } from './disk-queue.ts'

const SECTOR_BYTES = 512

/** The value files of one store, which outlive its handles and survive crashes. */
export class MemoryFolder {
  /** The appends of each file. Their bytes are never changed, because reads share them. */
  readonly files = new Map<number, Uint8Array[]>()
  /** How many appends came after the last batch of the key-value store. */
  lateAppends = 0
  /** The appends that a fault has overwritten with zeros, wholly or in part. */
  readonly zeroed = new WeakSet<Uint8Array>()
  readonly #device: SimulatedDiskBehavior
  readonly #queue: DiskQueue
  #tail: Uint8Array[] = []
  #inFlight: Uint8Array | undefined
  #life = 0

  constructor(device: SimulatedDiskBehavior) {
    this.#device = device
    this.#queue = new DiskQueue(device.clock, () => device.heldUntil())
  }

  get bytes(): number {
    return [...this.files.values()].reduce((sum, appends) => sum + sizeOf(appends), 0)
  }

  /** Whether zeros have replaced an append that no batch has followed. */
  get hasZeroedEnd(): boolean {
    const late = this.#tail.slice(Math.max(this.#tail.length - this.lateAppends, 0))
    return late.some((bytes) => this.zeroed.has(bytes))
  }

  /** One process's handle. After a crash its calls never settle. */
  open(name: string): ValueFolder {
    const life = this.#life
    const ask = <Answer>(act: () => Promise<Answer>): Promise<Answer> =>
      life === this.#life ? act() : new Promise(() => {})
    const later = (): Promise<void> =>
      new Promise((resolve) => this.#device.clock.defer(() => resolve(ask(async () => {}))))
    return {
      list: async () => new Map([...this.files].map(([file, appends]) => [file, sizeOf(appends)])),
      create: (file) => ask(() => this.#write(() => this.#create(file))),
      append: (parts) => ask(() => this.#append(concatBytes(parts))),
      sync: async () => {},
      read: (extent) => later().then(() => this.#read(extent)),
      readNow: (extent, scratch) => {
        const bytes = this.#read(extent)
        if (scratch === undefined || extent.length > scratch.length) return bytes
        scratch.set(bytes)
        return scratch.subarray(0, bytes.length)
      },
      prefetch: async () => {},
      remove: (file) =>
        ask(() => this.#queue.push(this.#device.writeMs(false), () => this.files.delete(file))),
      nameOf: (file) => `${name}/${file}.val`,
      close: async () => {},
    }
  }

  /** Leaves nothing, a part or all of the append in flight, and perhaps zeros after it. */
  crash(random: Random): void {
    this.#life += 1
    this.#queue.crash(0)
    const bytes = this.#inFlight
    this.#inFlight = undefined
    if (bytes === undefined) return
    const kept = [0, random.below(bytes.length), bytes.length][random.below(3)] ?? 0
    if (random.below(2) === 0) return this.#add(bytes.subarray(0, kept))
    // A file that was filled ahead is overwritten in whole sectors.
    const start = sizeOf(this.#tail)
    const end = Math.ceil((start + kept) / SECTOR_BYTES) * SECTOR_BYTES - start
    this.#add(concatBytes([bytes, new Uint8Array(SECTOR_BYTES)]).fill(0, kept === 0 ? 0 : end))
  }

  /** Drops up to `count` appends that no batch has followed. Returns how many. */
  tear(count: number): number {
    const torn = Math.min(count, this.lateAppends, this.#tail.length)
    this.#tail.length -= torn
    this.lateAppends -= torn
    return torn
  }

  #create(file: number): void {
    assert(!this.files.has(file), 'a file is created once')
    this.files.set(file, (this.#tail = []))
  }

  #append(bytes: Uint8Array): Promise<void> {
    this.#inFlight = bytes
    return this.#queue.push(this.#device.writeMs(true), () => {
      this.#inFlight = undefined
      const fault = this.#device.fault(true)
      // A disk that fills up takes a part. After a failed sync the bytes may be there.
      this.#add(fault?.code === 'noSpace' ? bytes.subarray(0, bytes.length >> 1) : bytes)
      if (fault !== undefined) throw fault
    })
  }

  #add(bytes: Uint8Array): void {
    if (bytes.length === 0) return
    this.#tail.push(bytes)
    this.lateAppends += 1
  }

  #write(act: () => void): Promise<void> {
    return this.#queue.push(this.#device.writeMs(true), () => {
      const fault = this.#device.fault(true)
      if (fault !== undefined) throw fault
      act()
    })
  }

  #read({ file, length, offset }: ValueExtent): Uint8Array {
    const fault = this.#device.readFault()
    if (fault !== undefined) throw fault
    const parts: Uint8Array[] = []
    let from = offset
    for (const bytes of this.files.get(file) ?? []) {
      if (from + length <= 0) break
      if (from < bytes.length) parts.push(bytes.subarray(Math.max(from, 0), from + length))
      from -= bytes.length
    }
    return parts.length > 1 ? concatBytes(parts) : (parts[0] ?? EMPTY_BYTES)
  }
}

function sizeOf(appends: readonly Uint8Array[]): number {
  return appends.reduce((sum, { length }) => sum + length, 0)
}
