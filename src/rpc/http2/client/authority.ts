import { writeSync } from 'node:fs'
import { FieldKind, type Field } from '../hpack/field.ts'

const STDERR = 2
/** An etcd's peers speak HTTP/1, of which it writes nothing. */
const OF_PEERS = '/keelson.peer.'
const asked = /(^|,)http2debug=2(,|$)/.test(process.env['GODEBUG'] ?? '')

/**
 * Writes down whom a request is for, as Go's HTTP/2 does with `GODEBUG=http2debug=2`: tests of
 * etcd's clients look for that line. Undefined where nobody has asked.
 */
export const sayAuthority: ((fields: readonly Field[]) => void) | undefined = asked
  ? say
  : undefined

function say(fields: readonly Field[]): void {
  const valueOf = (wanted: number): string =>
    fields.find(({ kind }) => kind === wanted)?.value ?? ''
  if (valueOf(FieldKind.path).startsWith(OF_PEERS)) return
  const now = new Date().toISOString().slice(0, 19).replaceAll('-', '/').replace('T', ' ')
  const authority = JSON.stringify(valueOf(FieldKind.authority))
  const text = `http2: decoded hpack field header field ":authority" = ${authority}`
  writeSync(STDERR, `${now} ${text}\n`)
}
