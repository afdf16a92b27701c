import type { LeaseKeepAliveResponse } from '../../../proto/index.ts'
import { command } from '../command.ts'
import { CtlError, interrupted, onlyArgument } from '../ctl-error.ts'
import { failureText } from '../failure.ts'
import { bool } from '../args/flags.ts'
import { readLease } from '../args/lease-id.ts'
import { leaseView } from '../output/lease-view.ts'
import type { CommandContext } from '../command-context.ts'
import { leaseText } from '../output/view.ts'

/** `lease keep-alive`: renews a lease until it expires or is revoked. */
export const keepAliveCommand = command('keep-alive', {
  usage: '[options] <leaseID>',
  about: 'Keeps leases alive (renew)',
  flags: { once: bool('Resets the keep-alive time to its original value and exits immediately') },
  run: async ({ args, flags, ctl }) => {
    const given = onlyArgument(args, 'lease keep-alive command needs lease ID as argument')
    const id = readLease(given, 'bad lease ID arg')
    const { lease } = await ctl.client()
    if (flags.once) {
      const answer = await lease.renewal(id).catch((error: unknown) => {
        throw new CtlError('badConnection', failureText(error), { cause: error })
      })
      if (answer.TTL > 0) return show(ctl, answer)
      throw new CtlError('badConnection', 'etcdserver: requested lease not found')
    }
    const signal = ctl.io.interruption()
    let unshown: unknown
    const onRenewed = (_: number, answer: LeaseKeepAliveResponse): void => {
      show(ctl, answer).catch((error: unknown) => {
        unshown = error
        keeper.stop()
      })
    }
    const keeper = lease.keepAlive(id, { onRenewed, signal })
    const { type, error } = await keeper.ended
    if (unshown !== undefined) throw unshown as Error
    if (type === 'stopped') throw interrupted(signal)
    if (error !== undefined) {
      // etcdctl reports the lease as expired, and exits with 0, even if it has reached no member.
      ctl.io.warn(`Warning: the lease is no longer renewed: ${failureText(error)}\n`)
      await ctl.explain(error)
    }
    if (ctl.globals.writeOut !== 'simple') return
    await ctl.say(`lease ${leaseText(id)} expired or revoked.`)
  },
})

function show(ctl: CommandContext, answer: LeaseKeepAliveResponse): Promise<void> {
  const line = `lease ${leaseText(answer.ID)} keepalived with TTL(${answer.TTL})`
  return ctl.show(leaseView(answer, line, ctl.globals.hex))
}
