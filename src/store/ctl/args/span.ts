import { between, fromKey, prefix, type KeySpan } from '../../../client/index.ts'
import { badArguments } from '../ctl-error.ts'
import { bytesOf } from '../output/go-text.ts'

/** The key range that `get` or `del` selects. Throws CtlError for conflicting flags. */
export function readSpan(
  [key = '', end]: readonly string[],
  flags: { readonly prefix: boolean; readonly fromKey: boolean },
): KeySpan {
  if (flags.prefix && flags.fromKey) {
    throw badArguments('`--prefix` and `--from-key` cannot be set at the same time, choose one')
  }
  if (end !== undefined && (flags.prefix || flags.fromKey)) {
    throw badArguments(
      'too many arguments, only accept one argument when `--prefix` or `--from-key` is set',
    )
  }
  if (flags.prefix) return prefix(bytesOf(key))
  if (flags.fromKey) return fromKey(bytesOf(key))
  return between(bytesOf(key), bytesOf(end ?? ''))
}
