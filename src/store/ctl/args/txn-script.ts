import {
  CompareResult,
  CompareTarget,
  type Compare,
  type Init,
  type RequestOp,
} from '../../../proto/index.ts'
import { commandGroup } from '../command.ts'
import { CtlError } from '../ctl-error.ts'
import { delCommand, readDel, type DEL_FLAGS } from '../commands/del.ts'
import type { CtlFlagValues } from './flags.ts'
import { getCommand, readGet, GET_FLAGS } from '../commands/get.ts'
import { parseCount } from './go-number.ts'
import { bytesOf, quote, textOf, unquote } from '../output/go-text.ts'
import { parse } from './parse.ts'
import { putCommand, readPut, type PUT_FLAGS } from '../commands/put.ts'
import { ignoredWordsWarning } from './ignored-words.ts'
import { splitWords } from './words.ts'

type TxnCompareValueParser = (text: string) => Partial<Init<Compare>> | undefined

/** A parser for a comparison with the numeric field of that name. */
function count(field: 'version' | 'createRevision' | 'modRevision'): TxnCompareValueParser {
  return (text) => {
    const number = parseCount(text, 10)
    return typeof number === 'string' ? undefined : { [field]: number }
  }
}

/** etcdctl crashes on any lease comparison. Here the ID is hexadecimal, as in other commands. */
const leaseId: TxnCompareValueParser = (text) =>
  /^[\da-f]{1,16}$/i.test(text) ? { lease: BigInt.asIntN(64, BigInt(`0x${text}`)) } : undefined

const TARGETS: readonly (readonly [string, string, number, TxnCompareValueParser])[] = [
  ['ver', 'version', CompareTarget.VERSION, count('version')],
  ['c', 'create', CompareTarget.CREATE, count('createRevision')],
  ['m', 'mod', CompareTarget.MOD, count('modRevision')],
  ['val', 'value', CompareTarget.VALUE, (text) => ({ value: bytesOf(text) })],
  ['lease', 'lease', CompareTarget.LEASE, leaseId],
]

const RESULTS: Readonly<Record<string, number>> = {
  '=': CompareResult.EQUAL,
  '!=': CompareResult.NOT_EQUAL,
  '>': CompareResult.GREATER,
  '<': CompareResult.LESS,
}

/** Matches the longest valid prefix of the text after the first parenthesis. */
const COMPARISON = /^("(?:[^"\\]|\\.)*")?(?:\)\s*(\S+)(?:\s+("(?:[^"\\]|\\.)*"))?)?/

const COMPARISON_HINT =
  'The first section holds comparisons, such as mod("key") > "0", with quotes on both sides. ' +
  'A transaction without any begins with an empty line.'
const REQUEST_HINT =
  'The second and third sections hold requests: put KEY VALUE, get KEY or del KEY.'

/** A condition such as `mod("key") > "0"`. Throws CtlError with etcdctl's texts. */
export function readCompare(line: string): Init<Compare> {
  const malformed = (why: string): CtlError => {
    return new CtlError('badInput', `malformed comparison: ${line}${why}`, {
      hint: COMPARISON_HINT,
    })
  }
  const [, name, rest] = /^([^(]*)\((.*)$/s.exec(line) ?? []
  if (name === undefined || rest === undefined) throw malformed('')
  const [, quotedKey = '""', relation = '', quotedValue] = COMPARISON.exec(rest) ?? []
  const key = unquote(quotedKey)
  const value = unquote(quotedValue ?? '')
  if (key === undefined || value === undefined) {
    throw malformed(`; got ${name}(${quote(key ?? '')}) ${relation} ${quote(value ?? '')}`)
  }
  const known = TARGETS.find(([short, long]) => name === short || name === long)
  if (known === undefined) throw malformed(` (unknown target ${name})`)
  const result = RESULTS[relation]
  if (result === undefined) throw malformed(` (unknown result ${relation})`)
  const [, , target, read] = known
  const wanted = read(textOf(value))
  if (wanted === undefined) throw new CtlError('badInput', `invalid txn compare request: ${line}`)
  return { key, target, result, ...wanted }
}

/** A transaction cannot read with `--at`. */
const GET = { ...getCommand, flags: GET_FLAGS }
const REQUESTS = commandGroup('txn', '', [putCommand, GET, delCommand])

/** A request such as `put key "value"`, with the flags that the command has. Throws CtlError. */
export async function readRequest(
  line: string,
  warn: (text: string) => void,
): Promise<Init<RequestOp>> {
  const words = splitWords(line)
  if (words.length < 2) {
    throw new CtlError('badInput', `invalid txn compare request: ${line}`, { hint: REQUEST_HINT })
  }
  const { path, args, flags } = parseRequest(line, words)
  const request = path.at(-1) ?? REQUESTS
  const warning = ignoredWordsWarning(request, args)
  if (warning !== undefined) warn(warning)
  // `flags` belongs to the matched command, which makes the casts safe.
  switch (request) {
    case putCommand: {
      const read = flags as CtlFlagValues<typeof PUT_FLAGS>
      return { requestPut: await readPut(args, read, () => Promise.resolve(Buffer.of())) }
    }
    case GET:
      return { requestRange: readGet(args, flags as CtlFlagValues<typeof GET_FLAGS>) }
    case delCommand:
      return { requestDeleteRange: readDel(args, flags as CtlFlagValues<typeof DEL_FLAGS>) }
    default:
      throw new CtlError('badInput', `invalid txn request: ${line}`, { hint: REQUEST_HINT })
  }
}

function parseRequest(line: string, words: readonly string[]): ReturnType<typeof parse> {
  try {
    return parse(REQUESTS, words)
  } catch (error) {
    throw new CtlError('badInput', `invalid txn request: ${line}`, { cause: error })
  }
}
