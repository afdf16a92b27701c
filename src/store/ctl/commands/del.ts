import { sleep } from '../../../base/index.ts'
import {
  method,
  type DeleteRangeRequest,
  type DeleteRangeResponse,
  type Init,
} from '../../../proto/index.ts'
import { command } from '../command.ts'
import { badArguments } from '../ctl-error.ts'
import { bool, type CtlFlagValues } from '../args/flags.ts'
import { quote } from '../output/go-text.ts'
import { keyValueFields, keyValueLines } from '../output/key-value.ts'
import { readSpan } from '../args/span.ts'
import { headerFields, wireView, type CtlResponseView } from '../output/view.ts'

const deleteMethod = method('etcdserverpb.KV', 'DeleteRange')

/** The delay in which the user can cancel a range delete that lacks `--range`. */
const CANCEL_DELAY_MS = 2000

/** The flags of `del`, also used inside `txn`. */
export const DEL_FLAGS = {
  fromKey: bool('delete keys that are greater than or equal to the given key using byte compare'),
  prefix: bool('delete keys with matching prefix'),
  prevKv: bool('return deleted key-value pairs'),
  range: bool('delete a range of keys without the warning and its 2-second delay'),
} as const

/** `del`: deletes keys. */
export const delCommand = command('del', {
  usage: '[options] <key> [range_end]',
  about: 'Removes the specified key or range of keys [key, range_end)',
  flags: DEL_FLAGS,
  run: async ({ args, flags, ctl }) => {
    const request = readDel(args, flags)
    const [key = '', end] = args
    if (end !== undefined && !flags.range) {
      ctl.io.warn(
        `Warning: Keys between ${quote(key)} and ${quote(end)} will be deleted. ` +
          'Please interrupt the command within next 2 seconds to cancel. ' +
          'You can provide `--range` flag to avoid the delay.\n',
      )
      await sleep(ctl.deps.clock, CANCEL_DELAY_MS)
    }
    await ctl.show(deleteView(await ctl.call(deleteMethod, request), ctl.globals.hex))
  },
})

/** Builds the request from the arguments and flags. */
export function readDel(
  args: readonly string[],
  flags: CtlFlagValues<typeof DEL_FLAGS>,
): Init<DeleteRangeRequest> {
  if (args.length === 0 || args.length > 2) {
    throw badArguments(
      'del command needs one argument as key and an optional argument as range_end',
    )
  }
  return { ...readSpan(args, flags), prevKv: flags.prevKv }
}

/** The view of a delete response. */
export function deleteView(reply: DeleteRangeResponse, hex: boolean): CtlResponseView {
  const { header, deleted, prevKvs } = reply
  return {
    ...wireView('etcdserverpb.DeleteRangeResponse', reply),
    simple: () => [String(deleted), ...prevKvs.flatMap((kv) => keyValueLines(kv, hex))],
    fields: () => [
      ...headerFields(header, hex),
      `"Deleted" : ${deleted}`,
      ...prevKvs.flatMap((kv) => keyValueFields(kv, hex, 'Prev')),
    ],
  }
}
