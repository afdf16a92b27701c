import { claim, observe, release } from '../../../client/index.ts'
import { command } from '../command.ts'
import { badArguments } from '../ctl-error.ts'
import { bool } from '../args/flags.ts'
import { rangeView } from './get.ts'
import { claimName, hold } from './lock.ts'
import type { CommandContext } from '../command-context.ts'
import { withLease } from '../with-lease.ts'

/** The TTL of a candidate's lease, as in etcd's Go client. */
const SESSION_SECONDS = 60

/** `elect`: campaigns in an election, or observes it. */
export const electCommand = command('elect', {
  usage: '<election-name> [proposal]',
  about: 'Observes and participates in leader election',
  flags: {
    listen: bool('print each new leader, and do not take part in the election', false, {
      short: 'l',
    }),
  },
  run: async ({ args, flags, ctl }) => {
    const [given, proposal] = args
    if (given === undefined || args.length > 2) {
      throw badArguments('elect takes one election name argument and an optional proposal argument')
    }
    const name = claimName(given)
    if (proposal === undefined) {
      if (!flags.listen) throw badArguments('no proposal argument but -l not set')
      return listen(ctl, name)
    }
    if (flags.listen) throw badArguments('proposal given but -l is set')
    await withLease(ctl, SESSION_SECONDS, async (session) => {
      const { client, lease, signal } = session
      const won = await claim(client, name, lease, { value: proposal, signal })
      try {
        await hold(ctl, session, won.key)
      } finally {
        await release(client, won)
      }
    })
  },
})

/** Prints the current leader and each new one, until interrupted. */
async function listen(ctl: CommandContext, name: string): Promise<void> {
  const client = await ctl.client()
  for await (const kv of observe(client, name, ctl.io.interruption())) {
    const reply = { header: undefined, kvs: [kv], more: false, count: 0 }
    await ctl.show(rangeView(reply, ctl.globals.hex))
  }
}
