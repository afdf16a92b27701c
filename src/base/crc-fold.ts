// Tables compute CRC-32C at 1 GB/s, and JavaScript cannot reach the processor's instruction for it.
// But x^209 + x^144 + x^54 + x^39 + x^14 + 1 is a multiple of the Castagnoli polynomial, and stays
// one with all exponents times eight. So a byte can be removed from the front of a message, without
// changing the sum, by XORing it into five later bytes. Vector instructions do that for sixteen
// bytes at once, until only about 209 are left for the tables.
//
// Each load then overlaps two recent stores, and has to wait for them. So a long message is first
// folded with all distances times sixteen, which keeps the loads aligned with the stores.

const DEGREE = 209
/** How far behind a removed byte those five lie. */
const DISTANCES = [144, 54, 39, 14, 0].map((exponent) => DEGREE - exponent)
const VECTOR_BYTES = 16

/** The factors of the distances, by the name of the function that folds with them. */
const SCALES = { foldWide: VECTOR_BYTES, fold: 1 } as const
/** For a shorter message, the wide fold would remove too little to pay for itself. */
const WIDE_FROM = 12 * 1024
/** A message lies here, behind enough zeros for the wide fold. */
const START = gapOf(SCALES.foldWide)

/** The most bytes that one fold takes. It must get at least 256. */
export const FOLD_BYTES_MAX = 48 * 1024

/**
 * Returns a short message whose CRC from a zero register equals that of `bytes` from `register`.
 * The result is valid until the next call.
 */
export type CrcFoldFunction = (bytes: Uint8Array, register: number) => Uint8Array

/** The part of WebAssembly that is used here; Node's types lack it. */
interface WebAssemblyApi {
  readonly Module: new (code: Uint8Array) => object
  readonly Instance: new (module: object) => { readonly exports: CrcWasmExports }
}

/** For each `at` from `degree + from` on: `memory[at + shift] ^= memory[at - distance]`. */
type CrcWasmFold = (from: number, to: number, shift: number) => void

interface CrcWasmExports extends Record<keyof typeof SCALES, CrcWasmFold> {
  readonly memory: { readonly buffer: ArrayBuffer }
}

/** Undefined where the engine has no WebAssembly, no vector instructions or no address space. */
export function createFold(): CrcFoldFunction | undefined {
  const kernel = loadKernel()
  if (kernel === undefined) return undefined
  const memory = new Uint8Array(kernel.memory.buffer)
  const view = new DataView(memory.buffer)
  /** Returns where the rest begins. It ends a gap behind `end`. */
  const shorten = (fold: CrcWasmFold, scale: number, start: number, end: number): number => {
    const degree = DEGREE * scale
    const gap = gapOf(scale)
    const rest = end - degree - ((end - degree) % VECTOR_BYTES)
    fold(start - degree, rest - degree, 0)
    // The rest is moved away, so that only removed bytes are XORed into it.
    memory.copyWithin(rest + gap, rest, end).fill(0, rest, rest + gap)
    fold(rest - degree, end - degree, gap)
    return rest + gap
  }
  return (bytes, register) => {
    let start = START
    let end = START + bytes.length
    memory.set(bytes, START)
    view.setInt32(START, view.getInt32(START, true) ^ register, true)
    if (bytes.length >= WIDE_FROM) {
      start = shorten(kernel.foldWide, SCALES.foldWide, start, end)
      end += gapOf(SCALES.foldWide)
    }
    return memory.subarray(shorten(kernel.fold, SCALES.fold, start, end), end + gapOf(SCALES.fold))
  }
}

/** The zeros that a fold needs before a message, and between its removed part and its rest. */
function gapOf(scale: number): number {
  return 256 * scale
}

function loadKernel(): CrcWasmExports | undefined {
  try {
    const { Instance, Module } = (globalThis as unknown as { WebAssembly: WebAssemblyApi })
      .WebAssembly
    return new Instance(new Module(assemble())).exports
  } catch {
    return undefined
  }
}

/** A module with one page of memory and a {@link CrcWasmFold} for each scale. */
function assemble(): Uint8Array {
  const magicAndVersion = [0x00, 0x61, 0x73, 0x6d, 1, 0, 0, 0]
  const takesThreeIntegers = [0x60, 3, 0x7f, 0x7f, 0x7f, 0]
  const noLocals = 0
  const functions = Object.entries(SCALES)
  return Uint8Array.from([
    ...magicAndVersion,
    ...section('type', [takesThreeIntegers]),
    ...section(
      'function',
      functions.map(() => [0]),
    ),
    ...section('memory', [[0, 1]]),
    ...section('export', [
      ...functions.map(([name], at) => exported(name, 0, at)),
      exported('memory', 2, 0),
    ]),
    ...section(
      'code',
      functions.map(([, scale]) => sized([noLocals, ...foldCode(scale)])),
    ),
  ])
}

const SECTIONS = { type: 1, function: 3, memory: 5, export: 7, code: 10 } as const

const OP = {
  get: (parameter: number) => [0x20, parameter],
  tee: (parameter: number) => [0x22, parameter],
  vectorBytes: [0x41, VECTOR_BYTES],
  add: [0x6a],
  isLess: [0x49],
  load: (offset: number) => [0xfd, 0x00, 0, ...unsigned(offset)],
  store: (offset: number) => [0xfd, 0x0b, 0, ...unsigned(offset)],
  xor: [0xfd, 0x51],
  loop: [0x03, 0x40],
  repeatIf: [0x0d, 0],
  end: [0x0b],
}

function foldCode(scale: number): readonly number[] {
  const from = OP.get(0)
  const to = OP.get(1)
  const target = [from, OP.get(2), OP.add].flat()
  const sources = DISTANCES.flatMap((distance) => [
    from,
    OP.load((DEGREE - distance) * scale),
    OP.xor,
  ])
  const step = [target, target, OP.load(DEGREE * scale), ...sources, OP.store(DEGREE * scale)]
  const advance = [from, OP.vectorBytes, OP.add, OP.tee(0), to, OP.isLess, OP.repeatIf]
  return [OP.loop, ...step, ...advance, OP.end, OP.end].flat()
}

function section(name: keyof typeof SECTIONS, items: readonly number[][]): number[] {
  return [SECTIONS[name], ...sized([items.length, ...items.flat()])]
}

function exported(name: string, kind: number, index: number): number[] {
  return [...sized(Array.from(name, (letter) => letter.charCodeAt(0))), kind, index]
}

function sized(bytes: readonly number[]): number[] {
  return [...unsigned(bytes.length), ...bytes]
}

/** LEB128. */
function unsigned(value: number): number[] {
  return value < 0x80 ? [value] : [(value & 0x7f) | 0x80, ...unsigned(value >>> 7)]
}
