import {
  method,
  type Init,
  type RequestOp,
  type ResponseOp,
  type TxnResponse,
} from '../../../proto/index.ts'
import { command } from '../command.ts'
import { CtlError } from '../ctl-error.ts'
import type { CtlOutputLine } from '../output/line.ts'
import { deleteView } from './del.ts'
import { bool } from '../args/flags.ts'
import { rangeView } from './get.ts'
import { openLines, type StdinLineReader } from '../lines.ts'
import { putView } from './put.ts'
import { readCompare, readRequest } from '../args/txn-script.ts'
import { headerFields, wireView, type CtlResponseView } from '../output/view.ts'

const txnMethod = method('etcdserverpb.KV', 'Txn')

const DETAILS = `
Reads three sections from stdin, each ended by an empty line: the comparisons,
the requests to run if all hold, and the requests to run otherwise. For example:

  mod("key1") > "0"

  put key1 "overwrote-key1"

  put key1 "created-key1"
  put key2 "some extra key"
`

interface TxnSection {
  readonly prompt: string
  /** What an input lacks that ends in this section. */
  readonly lacking: string
}

const COMPARES: TxnSection = { prompt: 'compares:', lacking: 'three empty lines' }
const SUCCESS: TxnSection = {
  prompt: 'success requests (get, put, del):',
  lacking: 'two empty lines',
}
const FAILURE: TxnSection = {
  prompt: 'failure requests (get, put, del):',
  lacking: 'one empty line',
}

/** `txn`: reads a transaction from stdin and commits it. */
export const txnCommand = command('txn', {
  usage: '[options]',
  about: 'Txn processes all the requests in one transaction',
  details: DETAILS,
  flags: { interactive: bool('Input transaction in interactive mode', false, { short: 'i' }) },
  run: async ({ args, flags, ctl }) => {
    if (args.length > 0) throw new CtlError('badArguments', 'txn command does not accept argument')
    // Report invalid flags before the user types the transaction.
    await ctl.connection()
    const lines = openLines(ctl.io)
    const part = async <T>(
      section: TxnSection,
      read: (line: string) => T | Promise<T>,
    ): Promise<T[]> => {
      if (flags.interactive) await ctl.say(section.prompt)
      return readPart(lines, section, read)
    }
    const request = (line: string): Promise<Init<RequestOp>> => {
      return readRequest(line, (text) => ctl.io.warn(text))
    }
    try {
      const compare = await part(COMPARES, readCompare)
      const success = await part(SUCCESS, request)
      const failure = await part(FAILURE, request)
      const reads = [...success, ...failure].every(({ requestRange }) => requestRange !== undefined)
      const ways = { kind: reads ? 'read' : 'write' } as const
      const reply = await ctl.call(txnMethod, { compare, success, failure }, ways)
      await ctl.show(txnView(reply, ctl.globals.hex))
    } finally {
      lines.close()
    }
  },
})

/** Parses lines with `read` up to the next empty line. */
async function readPart<T>(
  lines: StdinLineReader,
  { lacking }: TxnSection,
  read: (line: string) => T | Promise<T>,
): Promise<T[]> {
  const found: T[] = []
  for (;;) {
    const line = (await lines.next())?.trim()
    if (line === undefined) {
      const hint =
        `The input ended early, and nothing was changed. Add ${lacking} at its end: an empty ` +
        'line ends each of the comparisons, the success requests and the failure requests.'
      throw new CtlError('badInput', 'EOF', { hint })
    }
    if (line === '') return found
    found.push(await read(line))
  }
}

/** The view of a transaction response. */
export function txnView(reply: TxnResponse, hex: boolean): CtlResponseView {
  const { header, succeeded, responses } = reply
  const views = responses.map((response) => responseView(response, hex))
  return {
    ...wireView('etcdserverpb.TxnResponse', reply),
    simple: () => [
      succeeded ? 'SUCCESS' : 'FAILURE',
      ...views.flatMap((view): readonly CtlOutputLine[] => ['', ...view.simple()]),
    ],
    fields: () => [
      ...headerFields(header, hex),
      `"Succeeded" : ${succeeded}`,
      ...views.flatMap((view) => view.fields?.() ?? []),
    ],
  }
}

function responseView(response: ResponseOp, hex: boolean): CtlResponseView {
  const { responseRange, responsePut, responseDeleteRange, responseTxn } = response
  if (responseRange !== undefined) return rangeView(responseRange, hex)
  if (responsePut !== undefined) return putView(responsePut, hex)
  if (responseDeleteRange !== undefined) return deleteView(responseDeleteRange, hex)
  if (responseTxn !== undefined) return txnView(responseTxn, hex)
  return { simple: () => [] }
}
