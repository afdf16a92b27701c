import { sleep, type Clock } from '../../../base/index.ts'
import { ClientError, type Client } from '../../../client/index.ts'
import {
  compareKeys,
  cutOver,
  lookAt,
  MigrateError,
  KeyMigration,
  openSource,
  verifyCount,
  type MigrationSource,
} from '../../move/key-copy/index.ts'
import { command } from '../command.ts'
import { openOther, OTHER_FLAGS } from '../other-cluster.ts'
import { badArguments, CtlError, interrupted } from '../ctl-error.ts'
import { bool, text } from '../args/flags.ts'
import { quote } from '../output/go-text.ts'
import { showProgress } from '../output/progress.ts'
import type { CommandContext } from '../command-context.ts'

/** The interval for checking whether the target has caught up. */
const LOOK_MS = 250
/** The delay before retrying an unavailable cluster. */
const TROUBLE_MS = 1000
/** The interval and timeout for probing the source. */
const SILENCE_MS = 2000
/** The source must receive no write for this long before the cut-over. */
const STILL_MS = 1000
/** The same for a prefix, where only the watch shows writes. kine's can lag by a second. */
const PREFIX_STILL_MS = 2500

const NEW_REVISIONS = `Revisions are not preserved, so restart every client at the switch:
- A watch that resumes at a revision of the source fails, or
  silently misses events.
- Locks and elections keep their holders and their order. But a client that
  still compares revisions of the source may wait forever, or take a lock that
  is held.`
const USE_MOVE = 'From etcd to an empty Keelson cluster, "keelson move" keeps the revisions.'
const OF_KINE =
  'the source is kine: copying the keys under "/", where Kubernetes and k3s keep theirs'

const DETAILS = `
Copies all keys, then follows changes until Ctrl-C. Run the same command again
to resume, even after a restart of either cluster. When the copy has caught up,
stop the writers and add --cut-over: it copies leases, roles and users, compares
and counts the keys of both clusters, compacts the target, and marks the
migration as finished.

The target must hold no keys, or none under --prefix. The source may be kine.

${NEW_REVISIONS}

${USE_MOVE}
`

/** `migrate` (not in etcdctl): moves data from another etcd into this cluster, or the reverse. */
export const migrateCommand = command('migrate', {
  usage: '--from <endpoint> | --to <endpoint>',
  about: 'Moves all keys, leases, roles and users from or to another running etcd',
  details: DETAILS,
  flags: {
    cutOver: bool('finish the migration once the target has caught up and writes have stopped'),
    from: text('an endpoint of the cluster to move from'),
    prefix: text('copy only the keys with this prefix and their leases, and no roles or users'),
    to: text('an endpoint of the cluster to move to'),
    ...OTHER_FLAGS,
  },
  run: async ({ args, flags, ctl }) => {
    if (args.length > 0 || (flags.from === '') === (flags.to === '')) {
      throw badArguments('migrate takes either --from or --to')
    }
    const own = await ctl.client()
    const other = await openOther(ctl, flags.from || flags.to, flags)
    const [from, target] = flags.from === '' ? [own, other] : [other, own]
    try {
      const source = await openSource(from, flags.prefix)
      ctl.io.warn(`${NEW_REVISIONS}\n`)
      if (source.prefix === '' && flags.from !== '') ctl.io.warn(`${USE_MOVE}\n`)
      if (source.isKine && flags.prefix === '') ctl.io.warn(`${OF_KINE}\n`)
      await migrate(ctl, source, target, flags.cutOver).catch(async (error: unknown) => {
        if (!flags.cutOver || !(await isDone(error, source, target))) throw error
        await verifyCount(source, target)
        await ctl.say('nothing to do: both clusters hold the same keys')
      })
    } catch (error) {
      // etcdctl's "context deadline exceeded" would not say which cluster is unavailable.
      if (!(error instanceof ClientError) || error.code !== 'unavailable') throw error
      throw new CtlError('failed', error.message, { cause: error })
    } finally {
      other.close()
    }
  },
})

/** Whether the target was refused only because an earlier run completed the cut-over. */
async function isDone(error: unknown, source: MigrationSource, target: Client): Promise<boolean> {
  if (!(error instanceof MigrateError) || error.code !== 'notEmpty') return false
  return (await compareKeys(source, target)).differs === undefined
}

async function migrate(
  ctl: CommandContext,
  source: MigrationSource,
  target: Client,
  isCutOver: boolean,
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
  const migration = await KeyMigration.open(source, target, {
    onCopied: (keys, all) => progress.set(keys, all),
    onFollow: (revision) => {
      progress.end()
      void ctl.say(`copied all keys up to revision ${revision}; following changes`)
    },
    onTrouble: (error) => warn(`${error.message}; retrying\n`),
  })
  void reportOutages(ctl.deps.clock, source.client, warn, ending.signal)
  const running = migration.run(ending.signal, () => sleep(clock, TROUBLE_MS))
  try {
    // `running` settles only on failure or interruption.
    await (isCutOver
      ? Promise.race([running, untilCaughtUp(clock, migration, source, ending.signal)])
      : running)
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
async function untilCaughtUp(
  clock: Clock,
  migration: KeyMigration,
  source: MigrationSource,
  signal: AbortSignal,
): Promise<void> {
  const stillMs = source.prefix === '' ? STILL_MS : PREFIX_STILL_MS
  let last = { revision: 0, since: 0 }
  while (!signal.aborted) {
    await sleep(clock, LOOK_MS)
    // The copy loop reports an unavailable source.
    const revision = await lastWrite(migration, source).catch(() => Infinity)
    if (revision !== last.revision) last = { revision, since: clock.now() }
    else if (migration.reached >= revision && clock.now() - last.since >= stillMs) return
  }
}

/** The revision that the target must reach. Writes outside the prefix do not count. */
async function lastWrite({ reached }: KeyMigration, source: MigrationSource): Promise<number> {
  const { revision } = await lookAt(source.client)
  return source.prefix === '' || reached === 0 ? revision : reached
}

async function finish(
  ctl: CommandContext,
  { target }: KeyMigration,
  source: MigrationSource,
): Promise<void> {
  const report = await cutOver(source, target, ctl.deps.clock)
  const { alike, differs, leases, roles, users, enabled } = report
  if (differs !== undefined) {
    const where = `${alike} keys match, then ${quote(differs)} differs`
    throw new CtlError('failed', `${where}: was the source written to? Run the same command again`)
  }
  await ctl.say(
    `moved ${alike} keys, ${leases} leases, ${roles.length} roles, ${users.length} users`,
  )
  if (alike === 0 && source.prefix !== '') ctl.io.warn('the source has no key with this prefix\n')
  if (source.prefix !== '' && !source.isKine) await ctl.say('--prefix leaves out roles and users')
  if (users.length > 0)
    await ctl.say(`passwords are not copied; set them with "user passwd": ${users.join(' ')}`)
  if (enabled)
    await ctl.say('the source uses authentication: set a password for root, then run "auth enable"')
}
