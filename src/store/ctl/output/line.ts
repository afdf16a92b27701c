import { printable } from '../../../base/index.ts'

/**
 * One output line or table cell. A string is printed with its control characters escaped, because
 * it may come from a user or a server. Bytes are printed unchanged: keys, values and colour codes.
 */
export type CtlOutputLine = string | Uint8Array

/** The bytes to print for a line, without a newline. */
export function lineBytes(line: CtlOutputLine): Buffer {
  return Buffer.from(typeof line === 'string' ? printable(line) : line)
}

/** Joins lines, ending each with a newline. */
export function joinLines(lines: readonly CtlOutputLine[]): Uint8Array {
  return Buffer.concat(lines.flatMap((line) => [lineBytes(line), Buffer.of(0x0a)]))
}

/** Concatenates text and raw bytes into one line. */
export function lineOf(...pieces: readonly CtlOutputLine[]): Uint8Array {
  return Buffer.concat(pieces.map(lineBytes))
}

/** Exempts the program's own text, such as a tab or a colour code, from escaping. */
export function raw(text: string): Uint8Array {
  return Buffer.from(text)
}
