import { sourceError } from '../errors.ts'
import { tokenize, type CelToken } from './tokens.ts'

/** A cursor over the tokens of one expression. */
export class CelTokenReader {
  readonly #source: string
  readonly #tokens: readonly CelToken[]
  #index = 0

  constructor(source: string) {
    this.#source = source
    this.#tokens = tokenize(source)
  }

  /** The next token, or the one `ahead` places after it. */
  peek(ahead = 0): CelToken {
    return this.#tokens[Math.min(this.#index + ahead, this.#tokens.length - 1)] as CelToken
  }

  take(): CelToken {
    const token = this.peek()
    this.#index += 1
    return token
  }

  /** Takes the next token if it is `text`. */
  accept(text: string): boolean {
    const isThere = this.peek().text === text
    if (isThere) this.#index += 1
    return isThere
  }

  expect(text: string): void {
    if (!this.accept(text)) this.mismatch(this.peek(), text === '<EOF>' ? text : `'${text}'`)
  }

  mismatch({ at, text }: CelToken, expected: string): never {
    this.fail(at, `Syntax error: mismatched input '${text}' expecting ${expected}`)
  }

  fail(at: number, message: string): never {
    throw sourceError(this.#source, [{ at, message }])
  }

  /** Reads items with commas between them, up to and including `close`. */
  separated<T>(close: string, read: () => T): readonly T[] {
    const items: T[] = []
    if (this.accept(close)) return items
    // Literals may end with a comma; argument lists may not.
    const hasMore = (): boolean => this.accept(',') && (close === ')' || this.peek().text !== close)
    do items.push(read())
    while (hasMore())
    this.expect(close)
    return items
  }
}
