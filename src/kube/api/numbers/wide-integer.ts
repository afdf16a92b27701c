// Kubernetes' integers have 64 bits, and JavaScript's numbers 53.

const LIMIT = 2n ** 63n
const EXACT = Symbol('exact')

/** Equal integers are one object, so that `===`, sets and maps treat them as numbers. */
const interned = new Map<bigint, WeakRef<WideInteger>>()
const collected = new FinalizationRegistry<bigint>((exact) => {
  if (interned.get(exact)?.deref() === undefined) interned.delete(exact)
})

let roundings = 0

/**
 * An integer of 64 bits that no `number` holds exactly. In an object it stands where the types say
 * `number`. Arithmetic sees the nearest number, so code that knows nothing of it rounds, where a
 * bigint would make that code throw. Its `typeof` is `object`: use {@link isNumber}.
 */
export class WideInteger extends Number {
  /** Under a symbol, `isDeepStrictEqual` compares it, and no walk over fields meets it. */
  readonly [EXACT]: bigint

  /** Use {@link integerOf}. */
  constructor(exact: bigint) {
    super(exact)
    this[EXACT] = exact
  }

  get exact(): bigint {
    return this[EXACT]
  }

  override toString(radix?: number): string {
    return this[EXACT].toString(radix)
  }

  toJSON(): number {
    roundings++
    return this.valueOf()
  }
}

/** How often `JSON.stringify` has rounded an integer. Unchanged means that a text is exact. */
export function roundingCount(): number {
  return roundings
}

/** An integer as objects hold it. One beyond 64 bits is rounded, as Go reads it as a float. */
export function integerOf(exact: bigint): number {
  const rounded = Number(exact)
  if (Number.isSafeInteger(rounded) || exact < -LIMIT || exact >= LIMIT) return rounded
  let wide = interned.get(exact)?.deref()
  if (wide === undefined) {
    wide = new WideInteger(exact)
    interned.set(exact, new WeakRef(wide))
    collected.register(wide, exact)
  }
  return wide as unknown as number
}

/** A float as it is read back from its JSON, which spells a large one as an integer. */
export function floatOf(float: number): number {
  const size = Math.abs(float)
  return size > Number.MAX_SAFE_INTEGER && size < 2 ** 63 ? integerOf(BigInt(String(float))) : float
}

export function isWide(value: unknown): value is WideInteger {
  return value instanceof WideInteger
}

/** Whether a value is a number, which may be a {@link WideInteger}. */
export function isNumber(value: unknown): value is number {
  return typeof value === 'number' || value instanceof WideInteger
}

/** A bigint for a wide integer, and any other value as it is. */
export function exactOf<Value>(value: Value): Value | bigint {
  return value instanceof WideInteger ? value.exact : value
}
