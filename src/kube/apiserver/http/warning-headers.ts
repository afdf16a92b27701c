import { headerText } from './header-text.ts'

/** Together; clients take only so much before a body. */
const CHARACTERS_MAX = 4096
/** Of each, where all would be too much. */
const SHORT = 256

/** Warnings as RFC 7234 has them, each once; where there are very many, the first ones, cut. */
export function warningHeaders(warnings: readonly string[]): readonly string[] {
  const texts = [...new Set(warnings)]
  const size = texts.reduce((sum, text) => sum + text.length, 0)
  if (size <= CHARACTERS_MAX) return texts.map(header)
  return texts.slice(0, CHARACTERS_MAX / SHORT).map((text) => header(text.slice(0, SHORT)))
}

function header(text: string): string {
  return `299 - "${headerText(text.replaceAll(/["\\]/g, String.raw`\$&`))}"`
}
