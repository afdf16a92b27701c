import { CtlError } from '../ctl-error.ts'
import { textOf, unquote } from '../output/go-text.ts'

/** Splits a line into words as etcdctl does. Double quotes allow Go's escapes, single do not. */
export function splitWords(line: string): string[] {
  const words = line.match(/"(?:[^"\\]|\\.)*"|'[^']*'|[^'"\s]\S*[^'"\s]?/g) ?? []
  return words.map((word) => {
    if (word.startsWith("'")) return word.slice(1, -1)
    if (!word.startsWith('"')) return word
    const bytes = unquote(word)
    if (bytes === undefined) throw new CtlError('badInput', 'invalid syntax')
    return textOf(bytes)
  })
}
