import { claim, release } from '../../../client/index.ts'
import { method } from '../../../proto/index.ts'
import { command } from '../command.ts'
import { badArguments, CtlError } from '../ctl-error.ts'
import { int } from '../args/flags.ts'
import { rangeView } from './get.ts'
import { bytesOf } from '../output/go-text.ts'
import { withLease, type CtlKeptAliveLease } from '../with-lease.ts'
import { runProgram } from '../run-program.ts'
import type { CommandContext } from '../command-context.ts'

const rangeMethod = method('etcdserverpb.KV', 'Range')
/** EX_TEMPFAIL of sysexits.h, which few commands use themselves. */
const LOCK_LOST = 75

/** `lock`: holds a lock while a program runs, or until interrupted. */
export const lockCommand = command('lock', {
  usage: '<lockname> [exec-command arg1 arg2 ...]',
  about: 'Acquires a named lock',
  details:
    'The command runs with ETCD_LOCK_KEY and ETCD_LOCK_REV in its environment.\n' +
    `If the lock is lost, the command is ended, and the exit status is ${LOCK_LOST}.`,
  flags: { ttl: int('TTL in seconds of the lease that holds the lock', 10) },
  run: async ({ args, flags, ctl }) => {
    const [given, ...program] = args
    if (given === undefined) {
      throw badArguments('lock takes a lock name argument and an optional command to execute')
    }
    const name = claimName(given)
    await withLease(ctl, flags.ttl, async (session) => {
      const { client, lease, signal } = session
      const held = await claim(client, name, lease, { signal })
      try {
        if (program.length === 0) await hold(ctl, session, held.key)
        else await runLocked(ctl, session, program, held)
      } finally {
        // A lost lease has taken the key along, and the store may be out of reach.
        if (!session.lost.aborted) await release(client, held)
      }
    })
  },
})

/**
 * Rejects a name that is not UTF-8. Re-encoding it would lock a different key than etcdctl does.
 */
export function claimName(given: string): string {
  if (bytesOf(given).equals(Buffer.from(given))) return given
  throw badArguments('the name of a lock or an election must be UTF-8')
}

/** Runs the program. Unlike etcdctl, it ends the program if the lock is lost. */
async function runLocked(
  ctl: CommandContext,
  { client, lost: leaseLost }: CtlKeptAliveLease,
  program: readonly string[],
  { key, wonAt }: { readonly key: string; readonly wonAt: number },
): Promise<void> {
  const ended = new AbortController()
  const deleted = new AbortController()
  // If the watch fails, the lease still tells of every loss but an operator's delete of the key.
  const watch = client.watch(key, {
    startRevision: wonAt + 1,
    withoutPuts: true,
    signal: ended.signal,
  })
  const guard = async (): Promise<void> => {
    for await (const { type } of watch) if (type === 'events') deleted.abort()
  }
  guard().catch(() => undefined)
  const lost = AbortSignal.any([leaseLost, deleted.signal])
  const variables = { ETCD_LOCK_KEY: key, ETCD_LOCK_REV: String(wonAt) }
  const { exitCode, text } = await runProgram(ctl.io, program, variables, lost)
  ended.abort()
  if (lost.aborted) {
    const message = 'the lock was lost, so the command was ended'
    throw new CtlError('failed', message, { exitCode: LOCK_LOST })
  }
  if (text !== '') throw new CtlError('failed', text, { exitCode })
}

/** Prints the key of the held lock or leadership, then waits until it is released or lost. */
export async function hold(
  ctl: CommandContext,
  session: CtlKeptAliveLease,
  key: string,
): Promise<void> {
  const reply = await ctl.call(rangeMethod, { key: Buffer.from(key) }, { kind: 'read' })
  if (reply.kvs.length === 0) throw new CtlError('failed', 'lock lost on init')
  await ctl.show(rangeView(reply, ctl.globals.hex))
  await session.ended
}
