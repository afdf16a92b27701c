import { sleep, type Clock } from '../../../base/index.ts'
import { ClientError, type Client } from '../../../client/index.ts'
import {
  attachLeases,
  compareKeys,
  copyUsers,
  lookAt,
  MigrateError,
  Migration,
} from '../../../client/migrate/index.ts'
import { command } from '../command.ts'
import { openOther, OTHER_FLAGS } from '../other-cluster.ts'
import { badArguments, CtlError, interrupted } from '../ctl-error.ts'
import { bool, text } from '../args/flags.ts'
import { quote } from '../output/go-text.ts'
import { showProgress } from '../output/progress.ts'
import type { Session } from '../session.ts'

/** The interval for checking whether the target has caught up. */
const LOOK_MS = 250
/** The delay before retrying an unavailable cluster. */
const TROUBLE_MS = 1000
/** The interval and timeout for probing the source. */
const SILENCE_MS = 2000
/** The source must receive no write for this long before the cut-over. */
const STILL_MS = 1000

const DETAILS = `
Copies all keys, then follows changes until Ctrl-C. Run the same command again
to resume, even after a restart of either cluster. When the copy has caught up,
stop the writers and add --cut-over: it copies leases, roles and users, compares
both clusters, and releases the target for use. Revisions are not preserved.
`

/** `migrate` (not in etcdctl): moves data from another etcd into this cluster, or the reverse. */
export const migrateCommand = command('migrate', {
  usage: '--from <endpoint> | --to <endpoint>',
  about: 'Moves all keys, leases, roles and users from or to another running etcd',
  details: DETAILS,
  flags: {
    cutOver: bool('finish the migration once the target has caught up and writes have stopped'),
    from: text('an endpoint of the cluster to move from'),
    to: text('an endpoint of the cluster to move to'),
    ...OTHER_FLAGS,
  },
  run: async ({ args, flags, ctl }) => {
    if (args.length > 0 || (flags.from === '') === (flags.to === '')) {
      throw badArguments('migrate takes either --from or --to')
    }
    const own = await ctl.client()
    const other = await openOther(ctl, flags.from || flags.to, flags)
    const [source, target] = flags.from === '' ? [own, other] : [other, own]
    try {
      await migrate(ctl, source, target, flags.cutOver)
    } catch (error) {
      if (flags.cutOver && (await isDone(error, source, target))) {
        return await ctl.say('nothing to do: both clusters hold the same keys')
      }
      // etcdctl's "context deadline exceeded" would not say which cluster is unavailable.
      if (!(error instanceof ClientError) || error.code !== 'unavailable') throw error
      throw new CtlError('failed', error.message, { cause: error })
    } finally {
      other.close()
    }
  },
})

/** Whether the target was refused only because an earlier run completed the cut-over. */
async function isDone(error: unknown, source: Client, target: Client): Promise<boolean> {
  if (!(error instanceof MigrateError) || error.code !== 'notEmpty') return false
  return (await compareKeys(source, target)).differs === undefined
}

async function migrate(
  ctl: Session,
  source: Client,
  target: Client,
  cutOver: boolean,
): Promise<void> {
  const { clock } = ctl.deps
  const interruption = ctl.io.interruption()
  const ending = new AbortController()
  interruption.addEventListener('abort', () => ending.abort())
  const progress = await showProgress(ctl.io, String)
  const warn = (text: string): void => {
    progress.end()
    ctl.io.warn(text)
  }
  const migration = await Migration.open(source, target, {
    onCopied: (keys, all) => progress.set(keys, all),
    onFollow: (revision) => {
      progress.end()
      void ctl.say(`copied all keys up to revision ${revision}; following changes`)
    },
    onTrouble: (error) => warn(`${error.message}; retrying\n`),
  })
  void reportOutages(ctl.deps.clock, source, warn, ending.signal)
  const running = migration.run(ending.signal, () => sleep(clock, TROUBLE_MS))
  try {
    // `running` settles only on failure or interruption.
    await (cutOver ? Promise.race([running, untilCaughtUp(ctl, migration, source)]) : running)
  } finally {
    ending.abort()
    progress.end()
    await running.catch(() => undefined)
  }
  if (interruption.aborted) throw interrupted(interruption)
  await finish(ctl, migration, source)
}

/** Probes the source and reports outages, which a watch cannot distinguish from idleness. */
async function reportOutages(
  clock: Clock,
  source: Client,
  warn: (text: string) => void,
  signal: AbortSignal,
): Promise<void> {
  let isThere = true
  while (!signal.aborted) {
    const seen = lookAt(source, { signal, timeoutMs: SILENCE_MS }).then(() => true)
    const answers = await seen.catch(() => false)
    if (signal.aborted) return
    if (answers !== isThere)
      warn(`the source ${answers ? 'is responding again' : 'is not responding'}\n`)
    isThere = answers
    await sleep(clock, SILENCE_MS, signal).catch(() => undefined)
  }
}

/** Resolves once the source has been idle for a while and the target has caught up. */
async function untilCaughtUp(ctl: Session, migration: Migration, source: Client): Promise<void> {
  const { clock } = ctl.deps
  let last = { revision: 0, since: 0 }
  for (;;) {
    await sleep(clock, LOOK_MS)
    // The copy loop reports an unavailable source.
    const { revision } = await lookAt(source).catch(() => ({ revision: Infinity }))
    if (revision !== last.revision) last = { revision, since: clock.now() }
    else if (migration.reached >= revision && clock.now() - last.since >= STILL_MS) return
  }
}

async function finish(ctl: Session, migration: Migration, source: Client): Promise<void> {
  const { target } = migration
  const leases = await attachLeases(source, target)
  const { roles, users, enabled } = await copyUsers(source, target.client)
  const { alike, differs } = await compareKeys(source, target.client)
  if (differs !== undefined) {
    const where = `${alike} keys match, then ${quote(differs)} differs`
    throw new CtlError('failed', `${where}: was the source written to? Run the same command again`)
  }
  await target.finish()
  await ctl.say(
    `moved ${alike} keys, ${leases} leases, ${roles.length} roles, ${users.length} users`,
  )
  if (users.length > 0)
    await ctl.say(`passwords are not copied; set them with "user passwd": ${users.join(' ')}`)
  if (enabled)
    await ctl.say('the source uses authentication: set a password for root, then run "auth enable"')
}
