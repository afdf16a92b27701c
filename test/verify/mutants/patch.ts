/** One change of a file of `src/`: production code has no trace of it. */
export interface Patch {
  /** Under `src/`, without its ending: `store/raft/core/commit`. */
  readonly file: string
  /** What stands there exactly once; any white space stands for any. */
  readonly find: string
  readonly instead: string
}

/** Throws when the text is gone or there twice: a mutant that changes nothing proves nothing. */
export function applyPatch(source: string, { file, find, instead }: Patch): string {
  const words = find.split(/\s+/).map((word) => word.replaceAll(/[$()*+.?[\\\]^{|}]/g, '\\$&'))
  const pattern = new RegExp(words.join('\\s+'), 'g')
  const places = [...source.matchAll(pattern)].length
  if (places !== 1) throw new Error(`${file} has ${places} places that read: ${find}`)
  return source.replace(pattern, () => instead)
}
