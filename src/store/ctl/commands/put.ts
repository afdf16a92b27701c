import { method, type Init, type PutRequest, type PutResponse } from '../../../proto/index.ts'
import { command } from '../command.ts'
import { badArguments } from '../ctl-error.ts'
import { bool, text, type CtlFlagValues } from '../args/flags.ts'
import { bytesOf } from '../output/go-text.ts'
import { keyValueFields, keyValueLines } from '../output/key-value.ts'
import { readLease } from '../args/lease-id.ts'
import { readStdin } from '../read-stdin.ts'
import { headerFields, wireView, type CtlResponseView } from '../output/view.ts'

const putMethod = method('etcdserverpb.KV', 'Put')

/** The flags of `put`, also used inside `txn`. */
export const PUT_FLAGS = {
  ignoreLease: bool('updates the key using its current lease'),
  ignoreValue: bool('updates the key using its current value'),
  lease: text('lease ID (in hexadecimal) to attach to the key', '0'),
  prevKv: bool('return the previous key-value pair before modification'),
} as const

/** `put`: writes a key. */
export const putCommand = command('put', {
  usage: '[options] <key> <value> (<value> can also be given from stdin)',
  about: 'Puts the given key into the store',
  details: "If the value begins with '-', put '--' before it: put <key> -- <value>",
  argumentsMax: 2,
  ignoredWordsHint: 'Quote a value that has spaces: put KEY "two words"',
  flags: PUT_FLAGS,
  run: async ({ args, flags, ctl }) => {
    const request = await readPut(args, flags, () => readStdin(ctl.io))
    const reply = await ctl.call(putMethod, request)
    await ctl.show(putView(reply, ctl.globals.hex))
  },
})

/** Builds the request from the arguments and flags. Calls `stdin` if the value is missing. */
export async function readPut(
  args: readonly string[],
  flags: CtlFlagValues<typeof PUT_FLAGS>,
  stdin: () => Promise<Uint8Array>,
): Promise<Init<PutRequest>> {
  const [key, given] = args
  const wanted = 'put command needs 1 argument and input from stdin or 2 arguments'
  const { ignoreValue, ignoreLease, prevKv } = flags
  if (key === undefined) throw badArguments(wanted)
  if (ignoreValue && given !== undefined) {
    throw badArguments("put command needs only 1 argument when 'ignore-value' is set")
  }
  const value = given === undefined && !ignoreValue ? await stdin() : bytesOf(given ?? '')
  if (given === undefined && !ignoreValue && value.length === 0) throw badArguments(wanted)
  const lease = readLease(flags.lease, 'bad lease ID')
  return { key: bytesOf(key), value, lease, prevKv, ignoreValue, ignoreLease }
}

/** The view of a put response. */
export function putView(reply: PutResponse, hex: boolean): CtlResponseView {
  const { header, prevKv } = reply
  return {
    ...wireView('etcdserverpb.PutResponse', reply),
    simple: () => ['OK', ...(prevKv === undefined ? [] : keyValueLines(prevKv, hex))],
    fields: () => [
      ...headerFields(header, hex),
      ...(prevKv === undefined ? [] : keyValueFields(prevKv, hex, 'Prev')),
    ],
  }
}
