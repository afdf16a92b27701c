import { sleep } from '../../../base/index.ts'
import { op, pages, prefix, type Client, type KeyValue } from '../../../client/index.ts'
import {
  batchesOf,
  oversizedPut,
  putAlone,
  type MigrationKeyChange,
} from '../../move/key-copy/index.ts'
import { command } from '../command.ts'
import { badArguments, CtlError, onlyArgument } from '../ctl-error.ts'
import { bool, int, text, uint, type CtlFlagValues } from '../args/flags.ts'
import { openOther, OTHER_FLAGS } from '../other-cluster.ts'
import { withoutDeadline } from '../first-call.ts'
import type { CommandContext } from '../command-context.ts'

/** The interval at which the number of written keys is printed. */
const REPORT_MS = 30_000

const MIRROR_FLAGS = {
  ...OTHER_FLAGS,
  destPrefix: text('destination prefix to mirror a prefix to a different prefix'),
  maxTxnOps: uint('Maximum number of operations permitted in a transaction', 128),
  noDestPrefix: bool('mirror key-values to the root of the destination cluster'),
  prefix: text('Key-value prefix to mirror'),
  rev: int('Specify the kv revision to start to mirror'),
} as const

type MakeMirrorFlags = CtlFlagValues<typeof MIRROR_FLAGS>

/** `make-mirror`: copies keys to another cluster, and then each change, until it is interrupted. */
export const makeMirrorCommand = command('make-mirror', {
  usage: '[options] <destination>',
  about: 'Makes a mirror at the destination etcd cluster',
  flags: MIRROR_FLAGS,
  run: async ({ args, flags, ctl }) => {
    const destination = onlyArgument(args, 'make-mirror takes one destination argument')
    if (flags.noDestPrefix && flags.destPrefix !== '') {
      throw badArguments(
        '`--dest-prefix` and `--no-dest-prefix` cannot be set at the same time, choose one',
      )
    }
    const target = await openOther(ctl, destination, flags)
    try {
      await mirror(ctl, await ctl.client(), target, flags)
    } finally {
      target.close()
    }
  },
})

async function mirror(
  ctl: CommandContext,
  source: Client,
  target: Client,
  flags: MakeMirrorFlags,
): Promise<void> {
  let written = 0
  const reporting = new AbortController()
  void report(ctl, () => written, reporting.signal)
  const moved = mover(flags)
  const put = ({ key, value }: Pick<KeyValue, 'key' | 'value'>): MigrationKeyChange => {
    return { op: op.put(moved(key), value), bytes: key.length + value.length }
  }
  const write = async (changes: readonly MigrationKeyChange[]): Promise<void> => {
    for (const ops of batchesOf(changes, flags.maxTxnOps)) {
      await target
        .txn()
        .then(...ops)
        .commit()
        .catch((error: unknown) => {
          const alone = oversizedPut(ops, error)
          if (alone === undefined) throw error
          return putAlone(target, alone)
        })
      written += ops.length
    }
  }
  try {
    let revision = flags.rev - 1
    if (revision <= 0) {
      const key = flags.prefix === '' ? 'foo' : flags.prefix
      revision = (await withoutDeadline(ctl, (wait) => source.range(key, wait))).revision
      for await (const kvs of pages(source, prefix(flags.prefix), revision)) {
        await write(kvs.map(put))
      }
    }
    const watch = source.watch(prefix(flags.prefix), { startRevision: revision + 1 })
    for await (const message of watch) {
      if (message.type === 'progress') continue
      const changes = message.events.map(({ type, kv }) => {
        return type === 'put' ? put(kv) : { op: op.delete(moved(kv.key)), bytes: kv.key.length }
      })
      await write(changes)
    }
  } finally {
    reporting.abort()
  }
  throw new CtlError('failed', 'the watch on the source cluster ended')
}

/** Returns the mapping from source keys to destination keys. */
function mover({
  prefix: from,
  destPrefix,
  noDestPrefix,
}: MakeMirrorFlags): (key: Uint8Array) => Uint8Array {
  const start = Buffer.from(noDestPrefix ? '' : destPrefix || from)
  const cut = Buffer.byteLength(from)
  return (key) => Buffer.concat([start, key.subarray(cut)])
}

async function report(
  ctl: CommandContext,
  written: () => number,
  signal: AbortSignal,
): Promise<void> {
  const { clock } = ctl.deps
  while (
    await sleep(clock, REPORT_MS, signal).then(
      () => true,
      () => false,
    )
  ) {
    await ctl.say(String(written()))
  }
}
