/** The names of `count` nodes, numbered from 1. */
export function nodeNames(prefix: string, count: number): readonly string[] {
  return Array.from({ length: count }, (_, at) => `${prefix}${at + 1}`)
}
