// Callers in plain JavaScript have no compiler, and the encoder takes most wrong types for an empty
// field. A put would then store nothing, or lose its lease, and report success.

/** The error for an argument of a wrong type. It never shows the value, which may be a secret. */
export function wrongType(name: string, wanted: string, given: unknown): TypeError {
  const type = given === null ? 'null' : Array.isArray(given) ? 'array' : typeof given
  return new TypeError(`${name} must be ${wanted}, but its type is ${type}`)
}

/**
 * Returns the id, or throws TypeError. Callers in JavaScript also give it as a string of digits, or
 * as a number. One beyond 2^53 may have been rounded, and so is refused.
 */
export function checkedId(id: bigint, owner: 'lease' | 'member'): bigint {
  const given: unknown = id
  const isDigits = typeof given === 'string' && /^(-?\d+|0x[\da-f]+)$/i.test(given)
  if (typeof given === 'bigint') return given
  if (isDigits || Number.isSafeInteger(given)) return BigInt(given as string | number)
  throw wrongType(`the id of a ${owner}`, 'a bigint', id)
}

/** Returns the string, or throws TypeError. */
export function checkedText(given: string, name: string): string {
  if (typeof given !== 'string') throw wrongType(name, 'a string', given)
  return given
}

/** Throws TypeError. */
export function checkFunction(given: unknown, name: string): void {
  if (typeof given !== 'function') throw wrongType(name, 'a function', given)
}

/** Returns the TTL of a lease, or throws RangeError. */
export function checkedTtl(ttl: number): number {
  if (Number.isSafeInteger(ttl) && ttl >= 1) return ttl
  throw new RangeError('ttl must be a whole number of seconds, and at least 1')
}

/** Returns the milliseconds, which may be Infinity, or throws RangeError. */
export function checkedDuration(milliseconds: number, name: string, least = 0): number {
  if (typeof milliseconds === 'number' && milliseconds >= least) return milliseconds
  throw new RangeError(`${name} must be a number of milliseconds, and at least ${least}`)
}
