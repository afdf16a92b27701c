import {
  between,
  ClientError,
  prefix,
  type KeySpan,
  type Watch,
  type WatchOptions,
} from '../../../client/index.ts'
import { EventType, type WatchResponse } from '../../../proto/index.ts'
import { command, commandGroup, type CtlCommand } from '../command.ts'
import { badArguments, CtlError, interrupted } from '../ctl-error.ts'
import { failureText } from '../failure.ts'
import { bool, int, type CtlFlagValues } from '../args/flags.ts'
import { bytesOf, quote } from '../output/go-text.ts'
import { openLines } from '../lines.ts'
import { parse } from '../args/parse.ts'
import { runProgram } from '../run-program.ts'
import type { CommandContext } from '../command-context.ts'
import { enumName } from '../output/view.ts'
import { watchView } from '../output/watch-view.ts'
import { splitWords } from '../args/words.ts'

const WATCH_FLAGS = {
  interactive: bool('Interactive mode', false, { short: 'i' }),
  prefix: bool('Watch on a prefix if prefix is set'),
  prevKv: bool('get the previous key-value pair before the event happens'),
  progressNotify: bool('get periodic watch progress notification from server'),
  rev: int('Revision to start watching'),
} as const

type CtlWatchFlags = CtlFlagValues<typeof WATCH_FLAGS>

/** What is watched, and the program to run for each event. */
interface CtlWatchRequest {
  readonly keys: KeySpan
  readonly options: WatchOptions
  readonly program: readonly string[] | undefined
}

/** `watch`: prints changes until interrupted, reconnecting after faults. */
export const watchCommand: CtlCommand = command('watch', {
  usage: '[options] [key or prefix] [range_end] [--] [exec-command arg1 arg2 ...]',
  about: 'Watches events stream on keys or prefixes',
  details:
    'The command after -- runs for each event, with ETCD_WATCH_REVISION,\n' +
    '_EVENT_TYPE, _KEY and _VALUE in its environment. With -i, watches are read\n' +
    'from stdin: watch [options] key.',
  flags: WATCH_FLAGS,
  run: async ({ args, afterDashes, flags, ctl }) => {
    if (flags.interactive) return watchLines(ctl)
    const watched = readWatch(args, afterDashes, flags, ctl.io.env)
    const signal = ctl.io.interruption()
    const client = await ctl.client()
    await follow(ctl, client.watchResponses(watched.keys, { ...watched.options, signal }), watched)
    if (signal.aborted) throw interrupted(signal)
    throw new CtlError('interrupted', 'watch is canceled by the server')
  },
})

/** Reads `watch ...` and `progress` commands from stdin. The watches run concurrently. */
async function watchLines(ctl: CommandContext): Promise<void> {
  const client = await ctl.client()
  const watches: Watch<WatchResponse>[] = []
  const lines = openLines(ctl.io)
  const group = commandGroup('', '', [watchCommand])
  for (let line = await lines.next(); line !== undefined; line = await lines.next()) {
    const words = splitWords(line)
    if (words[0] === 'progress') {
      for (const watch of watches) watch.requestProgress()
    } else if (words[0] === 'watch') {
      if (words.length === 1 && (ctl.io.env['ETCDCTL_WATCH_KEY'] ?? '') === '') {
        ctl.io.warn(`Invalid command ${line} (command type or key is not provided)\n`)
        continue
      }
      const { args, afterDashes, flags } = parse(group, words)
      const watched = readWatch(args, afterDashes, flags as CtlWatchFlags, ctl.io.env)
      const watch = client.watchResponses(watched.keys, watched.options)
      watches.push(watch)
      follow(ctl, watch, watched).catch(() => watch.close())
    } else ctl.io.warn(`Invalid command ${line} (only support watch)\n`)
  }
  for (const watch of watches) watch.close()
  throw new CtlError('badInput', 'error reading watch request line: EOF')
}

/** Builds the watch from the arguments or the `ETCDCTL_WATCH_*` variables. */
function readWatch(
  given: readonly string[],
  program: readonly string[] | undefined,
  flags: CtlWatchFlags,
  env: NodeJS.ProcessEnv,
): CtlWatchRequest {
  const { ETCDCTL_WATCH_KEY: envKey = '', ETCDCTL_WATCH_RANGE_END: envEnd = '' } = env
  if (envKey === '' && envEnd !== '') {
    const text = `ETCDCTL_WATCH_KEY is empty but got ETCDCTL_WATCH_RANGE_END=${quote(envEnd)}`
    throw badArguments(text)
  }
  const badNumber = 'bad number of arguments'
  if (program?.length === 0) {
    throw badArguments(`${badNumber} (found separator --, but no commands)`)
  }
  const args = given.slice(0, given.length - (program?.length ?? 0))
  if (envKey !== '' && args.length > 0) {
    throw badArguments(`${badNumber} (found conflicting environment key)`)
  }
  const [key, end = ''] = envKey === '' ? args : [envKey, envEnd]
  if (key === undefined) throw badArguments(badNumber)
  if (flags.prefix && end !== '') {
    throw badArguments('`range_end` and `--prefix` are mutually exclusive')
  }
  const { rev: startRevision, prevKv: previous, progressNotify: progress } = flags
  return {
    keys: flags.prefix ? prefix(bytesOf(key)) : between(bytesOf(key), bytesOf(end)),
    options: { startRevision, previous, progress },
    program,
  }
}

/** Prints a watch's responses until it ends. The reason for a cancellation goes to stderr. */
async function follow(
  ctl: CommandContext,
  watch: Watch<WatchResponse>,
  { program }: CtlWatchRequest,
): Promise<void> {
  const { hex, writeOut } = ctl.globals
  const colors = ctl.io.colors && writeOut === 'simple'
  const tellEnd = (why: string): void => ctl.io.warn(`watch was canceled (${why})\n`)
  let canceled = false
  warnIfNotStarted(ctl, watch)
  try {
    for await (const response of watch) {
      canceled = response.canceled
      if (canceled) tellEnd(cancelText(response))
      else if (response.events.length === 0) {
        await ctl.say(`progress notify: ${response.header?.revision ?? 0}`)
      }
      await ctl.show(watchView(response, hex, colors))
      if (program !== undefined) await runForEach(ctl, response, program)
    }
  } catch (error) {
    if (!(error instanceof ClientError)) throw error
    if (!canceled) tellEnd(failureText(error))
    await ctl.explain(error)
  }
}

/** Warns if the watch has not started in time, because it otherwise retries silently forever. */
function warnIfNotStarted(ctl: CommandContext, watch: Watch<WatchResponse>): void {
  const timer = ctl.deps.clock.after(ctl.globals.commandTimeout, () => {
    ctl.io.warn('no endpoint has responded yet; still waiting\n')
    void ctl.explainSilence()
  })
  const known = (): void => timer.cancel()
  watch.started.then(known, known)
}

function cancelText({ compactRevision, cancelReason }: WatchResponse): string {
  if (compactRevision > 0) return 'etcdserver: mvcc: required revision has been compacted'
  return cancelReason === ''
    ? 'etcdserver: mvcc: required revision is a future revision'
    : cancelReason
}

async function runForEach(
  ctl: CommandContext,
  { header, events }: WatchResponse,
  program: readonly string[],
): Promise<void> {
  for (const { type, kv } of events) {
    const { text } = await runProgram(ctl.io, program, {
      ETCD_WATCH_REVISION: String(header?.revision ?? 0),
      ETCD_WATCH_EVENT_TYPE: quote(enumName(EventType, type)),
      ETCD_WATCH_KEY: quote(kv?.key ?? ''),
      ETCD_WATCH_VALUE: quote(kv?.value ?? ''),
    })
    if (text === '') continue
    ctl.io.warn(`command [${program.map(quote).join(' ')}] error (${text})\n`)
    throw new CtlError('failed', '')
  }
}
