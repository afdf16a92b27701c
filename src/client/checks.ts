// Callers in plain JavaScript have no compiler, and the encoder takes most wrong types for an empty
// field. A put would then store nothing, or lose its lease, and report success.

/** The error for an argument of a wrong type. It never shows the value, which may be a secret. */
export function wrongType(name: string, wanted: string, given: unknown): TypeError {
  const type = given === null ? 'null' : Array.isArray(given) ? 'array' : typeof given
  return new TypeError(`${name} must be ${wanted}, but its type is ${type}`)
}

/** Returns the id, or throws TypeError. A number cannot hold all 64 bits of one. */
export function checkedId(id: bigint, owner: 'lease' | 'member'): bigint {
  if (typeof id !== 'bigint') throw wrongType(`the id of a ${owner}`, 'a bigint', id)
  return id
}
