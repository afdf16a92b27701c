import { Composer, Parser, type CST, type ParsedNode } from 'yaml'
import { lex } from './lexer.ts'
import { errorAt, NESTING_MAX, YamlError } from './types.ts'

/** Every scalar stays a string here; scalar.ts gives it Go's meaning. */
const OPTIONS = { schema: 'failsafe', resolveKnownTags: false, merge: false, uniqueKeys: false }

/** Go takes a comment directly after a quote or a bracket. */
const ACCEPTED_BY_GO = /^Comments must be separated/

/** Decodes UTF-8, or UTF-16 with a byte order mark. Drops the mark and turns line ends into LF. */
export function sourceText(input: string | Uint8Array): string {
  const text = typeof input === 'string' ? input.replace(/^\uFEFF/, '') : decode(input)
  return text.replace(/\r\n?/g, '\n')
}

function decode(bytes: Uint8Array): string {
  const [first, second] = bytes
  let encoding = 'utf-8'
  if (first === 0xff && second === 0xfe) encoding = 'utf-16le'
  if (first === 0xfe && second === 0xff) encoding = 'utf-16be'
  try {
    return new TextDecoder(encoding, { fatal: true }).decode(bytes)
  } catch {
    throw new YamlError(`yaml: the text is not valid ${encoding.toUpperCase()}`)
  }
}

/** Parses the first document and, like Go, ignores the rest. Throws `YamlError`. */
export function parseFirstDocument(text: string): ParsedNode | null {
  const [document] = new Composer(OPTIONS).compose(firstDocumentTokens(text), true, text.length)
  const error = document?.errors.find(({ message }) => !ACCEPTED_BY_GO.test(message))
  if (error === undefined) return document?.contents ?? null
  // Text copied from a web page often has these, and an editor shows them as spaces.
  const hint = text.slice(...error.pos).includes('\u00A0') ? '; replace the no-break space' : ''
  throw errorAt(text, error.pos[0], withoutInput(error.message) + hint)
}

function* firstDocumentTokens(text: string): Generator<CST.Token> {
  const parser = new Parser()
  for (const lexeme of lex(text)) {
    for (const token of parser.next(lexeme)) {
      yield token
      if (token.type === 'document' || token.type === 'error') return
    }
    // The composer recurses, so the depth is checked before it runs.
    if (parser.stack.length > NESTING_MAX) {
      throw errorAt(text, parser.offset, 'the document is nested too deeply')
    }
  }
  yield* parser.end()
}

/** Some of the library's messages end with a piece of the input, after a colon or a backslash. */
function withoutInput(message: string): string {
  return message.replace(/(?<=\w)(: | \\).*/s, '')
}
