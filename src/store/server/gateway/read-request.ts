import { isUtf8 } from 'node:buffer'
import { fromJson, JsonError, parseJson, placeInJson, type Codec } from '../../../proto/index.ts'
import { requestPartsMax, RpcError } from '../../../rpc/index.ts'
import { syntaxError } from './syntax-error.ts'

/** The longest part of an invalid value that an error quotes. */
const QUOTED_MAX = 256

/**
 * Locating an error scans the text once per path element. Beyond this many characters in total the
 * error has no position, so that a bad request cannot stall other clients.
 */
const SEARCHED_MAX = 200_000

/**
 * The prefix of JSON errors. Go's builds vary between a no-break and a plain space here, to keep
 * clients from comparing the texts.
 */
const PREFIX = 'proto:\u00a0'

/**
 * Parses a request from JSON. Throws RpcError: `InvalidArgument` with the text of etcd's gateway,
 * or `ResourceExhausted` if the message exceeds the gRPC limit.
 */
export function readRequest<Req>(codec: Codec<Req>, bytes: Buffer, bytesMax: number): Req {
  if (!isUtf8(bytes)) throw new RpcError('InvalidArgument', `${PREFIX}invalid UTF-8`)
  const text = bytes.toString().trim()
  if (text.split('{', requestPartsMax + 2).length > requestPartsMax + 1) {
    throw new RpcError('InvalidArgument', `${PREFIX}too many nested messages`)
  }
  const request = parse(codec, text)
  const size = codec.size(request as object)
  if (size <= bytesMax) return request
  throw new RpcError(
    'ResourceExhausted',
    `grpc: received message larger than max (${size} vs. ${bytesMax})`,
  )
}

function parse<Req>(codec: Codec<Req>, text: string): Req {
  try {
    return fromJson(codec.name, parseJson(text)) as Req
  } catch (error) {
    if (!(error instanceof JsonError)) throw error
    throw new RpcError('InvalidArgument', explain(codec.name, text, error), { cause: error })
  }
}

function explain(message: string, text: string, error: JsonError): string {
  if (error.code === 'depth') return `${PREFIX}exceeded max recursion depth`
  const steps = error.path.split(/[.[]/).length
  if (text.length * steps > SEARCHED_MAX) return `${PREFIX}${error.message}`
  if (error.code === 'syntax') return syntaxError(text)
  const { parent, field, name, value } = placeInJson(text, message, error.path)
  const repeated = text.slice(value.start, Math.min(value.end, value.start + QUOTED_MAX))
  if (error.code === 'duplicate') {
    const spelled = text.slice(name.start, name.end)
    const twice =
      field?.oneof === undefined
        ? `duplicate field ${spelled}`
        : `error parsing ${spelled}, oneof ${parent}.${field.oneof} is already set`
    return `${PREFIX}(${position(text, name.start)}): ${twice}`
  }
  const token = /^[[{]/.exec(repeated)?.[0] ?? repeated
  const place = position(text, value.start)
  const isList = field?.shape === 'repeated' && !error.path.endsWith(']')
  if (field === undefined || field.type === 'message' || isList) {
    return `${PREFIX}syntax error (${place}): unexpected token ${token}`
  }
  return `${PREFIX}(${place}): invalid value for ${field.type} field ${field.name}: ${token}`
}

/** The 1-based line and column of an offset. */
function position(text: string, at: number): string {
  const lines = text.slice(0, at).split('\n')
  return `line ${lines.length}:${Array.from(lines.at(-1) ?? '').length + 1}`
}
