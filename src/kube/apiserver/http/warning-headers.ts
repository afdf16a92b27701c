import { headerText } from './header-text.ts'

/** The limit of all warnings together, because clients limit the size of headers. */
const CHARACTERS_MAX = 4096
/** The limit of each warning once the total is exceeded. */
const SHORT = 256

/**
 * `Warning` headers (RFC 7234) without duplicates. If they are too long, the first are kept,
 * truncated.
 */
export function warningHeaders(warnings: readonly string[]): readonly string[] {
  const texts = [...new Set(warnings)]
  const size = texts.reduce((sum, text) => sum + text.length, 0)
  if (size <= CHARACTERS_MAX) return texts.map(header)
  return texts.slice(0, CHARACTERS_MAX / SHORT).map((text) => header(text.slice(0, SHORT)))
}

function header(text: string): string {
  return `299 - "${headerText(text.replaceAll(/["\\]/g, String.raw`\$&`))}"`
}
