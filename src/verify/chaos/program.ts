import { randomInt } from 'node:crypto'
import { existsSync } from 'node:fs'
import { readFile, writeFile } from 'node:fs/promises'
import { join, resolve } from 'node:path'
import { Command, CommanderError, InvalidArgumentError, Option } from 'commander'
import { closestWord, errorText } from '../../base/index.ts'
import type { MemberLaunchOverrides } from '../../store/process/local-cluster/index.ts'
import { CLIENTS_MAX, MACHINES_MAX, MACHINE_MINUTES_MAX } from './limits.ts'
import { machineSummary, type MachineChaosResult } from './machines/result.ts'
import { MACHINE_FAULT_KINDS } from './machines/schedule.ts'
import { memberSummary, sideChecks, undecidedText } from './report/member-summary.ts'
import { labelled, present, summaryLines } from './report/summary.ts'
import { hasDesktop, openFile } from './report/open-file.ts'
import { rejudge } from './rejudge.ts'
import { verdictLines } from './report/verdict.ts'
import { verdictOf, type ChaosResult, type ChaosRunVerdict } from './result.ts'
import { runRounds } from './rounds.ts'
import { FAULT_KINDS, OTHER_FLAGS, PROCESS_FAULTS, type ChaosFaultKind } from './faults/schedule.ts'
import { readEvidence, TIMELINE_FILE } from './report/timeline-evidence.ts'
import { timelinePage } from './report/timeline-page.ts'
import {
  LEAK_EVIDENCE_MIN,
  progressLine,
  runSoak,
  SOAK_FAULTS,
  SOAK_FILE,
  soakPage,
  soakSummary,
  type SoakEvidence,
  type SoakResult,
} from './soak/index.ts'
import { etcdProgram, keelsonBuild, refuseFolder, wholeNumber } from './usage.ts'

const EXIT_STATUSES: Readonly<Record<ChaosRunVerdict, number>> = {
  passed: 0,
  failed: 1,
  inconclusive: 3,
}
const EXIT_USAGE = 2
const PROGRESS_MS = 10_000
const EXIT_INTERRUPTED = 130
const SAME_SIGNAL_MS = 500

/** Without `--other-build`, an upgrade restarts this build with non-default flags. */
const OTHER_RELEASE: MemberLaunchOverrides = { flags: OTHER_FLAGS }

const EXIT_HELP = `
Exit status:
  0  nothing was violated
  1  a check failed; the evidence is kept
  2  invalid arguments
  3  inconclusive: too few operations were answered, no fault was injected,
     the machines could not be set up, or a soak was too short to judge leaks`

interface ChaosCommandFlags {
  readonly seed?: number
  readonly seconds: number
  readonly minutes?: number
  readonly members: number
  readonly clients: number
  readonly soak?: true
  readonly machines?: number
  readonly budgets?: true
  readonly volumes?: true
  readonly health?: true
  readonly faults?: readonly string[]
  readonly report: string
  readonly peerBin?: string
  readonly otherBuild?: string
  readonly auth?: boolean
  readonly keep?: true
  readonly open?: boolean
  readonly output: 'text' | 'json'
}

/** Runs `keelson chaos` and resolves with its exit status. */
export async function runChaosProgram(
  args: readonly string[],
  withHelp = (command: Command): Command => command,
): Promise<number> {
  let status = 0
  const set = (result: number): void => {
    status = result
  }
  try {
    await withHelp(program(set)).parseAsync(args, { from: 'user' })
    return status
  } catch (error) {
    if (!(error instanceof CommanderError)) throw error
    return error.exitCode === 0 ? 0 : EXIT_USAGE
  }
}

function program(end: (status: number) => void): Command {
  const chaos = new Command('keelson chaos')
    .description(
      'Runs a cluster under load and seeded faults, checks its history and draws a timeline.',
    )
    .exitOverride()
    .option('--seed <n>', 'seed of the fault schedule (default: random)', wholeNumber)
    .option('--seconds <n>', 'duration of the load in seconds', wholeNumber, 60)
    .addOption(
      new Option('--minutes <n>', 'duration of the load in minutes')
        .argParser(minutes)
        .conflicts('seconds'),
    )
    .option('--members <n>', 'number of members', wholeNumber, 3)
    .option('--clients <n>', 'number of concurrent clients', upTo(CLIENTS_MAX), 6)
    .addOption(
      new Option(
        '--soak',
        'keep one cluster for the whole duration, with backups and floods, and fail if it leaks ' +
          'memory, descriptors or disk space; needs --minutes 30 or more for a verdict',
      ).conflicts(['machines', 'peerBin']),
    )
    .addOption(
      new Option(
        '--machines <n>',
        'test a Kubernetes cluster of this many machines in namespaces instead, with real ' +
          'containers; needs root',
      )
        .argParser(upTo(MACHINES_MAX))
        .conflicts(['members', 'clients', 'peerBin', 'auth']),
    )
    .option(
      '--budgets',
      'with --machines: inject one fault at a time, and fail if requests fail for too long',
    )
    .option('--volumes', 'with --machines: also move volumes, and fail replicated ones over')
    .addOption(
      new Option(
        '--health',
        'with --machines: inject each fault once, ' +
          'and fail unless keelson status reports it within a ' +
          'minute and the other health reports agree',
      ).conflicts(['seconds', 'minutes', 'budgets', 'volumes']),
    )
    .option(
      '--faults <kinds>',
      `comma-separated faults: ${FAULT_KINDS.join(' ')}; with --machines: ` +
        `${MACHINE_FAULT_KINDS.join(' ')}; or none (default: all that apply)`,
      kinds,
    )
    .option(
      '--report <dir>',
      'directory in which to create the report folder: chaos-, soak- or machines-<seed>',
      'artifacts',
    )
    .option(
      '--peer-bin <etcd>',
      'test this etcd binary instead, with process faults only; old releases fail on known ' +
        'bugs, such as watchProgress (etcd #15220)',
      etcdProgram,
    )
    .option(
      '--other-build <dir>',
      'Keelson build for rolling upgrades (default: this build with other flags)',
      keelsonBuild,
    )
    .option(
      '--auth',
      'also test auth and permission changes (default: for even seeds, except on etcd)',
    )
    .option('--no-auth', 'do not test auth')
    .option('--keep', 'keep the history and data even if the run passes')
    .option('--open', 'show the timeline in the browser (default: on a desktop)')
    .option('--no-open', 'do not open the timeline')
    .addOption(
      new Option('--output <format>', 'output format').choices(['text', 'json']).default('text'),
    )
    .addHelpText('after', EXIT_HELP)
    .action(async (flags: ChaosCommandFlags) => end(await run(flags)))
  chaos
    .command('judge')
    .description('check the saved history of a run again')
    .argument('<dir>', "the run's chaos-<seed> folder")
    .action(async (dir: string) => end(await onEvidence(dir, judgeAgain)))
  chaos
    .command('draw')
    .description('redraw the timeline from the saved history of a run')
    .argument('<dir>', "the run's chaos-<seed> or soak-<seed> folder")
    .action(async (dir: string) => end(await onEvidence(dir, drawAgain)))
  return chaos
}

function upTo(most: number): (text: string) => number {
  return (text) => {
    if (wholeNumber(text) <= most) return Number(text)
    throw new InvalidArgumentError(`expected at most ${most}`)
  }
}

function minutes(text: string): number {
  if (/^\d{1,6}(\.\d+)?$/.test(text) && Number(text) > 0) return Number(text)
  throw new InvalidArgumentError('expected a positive number')
}

function kinds(text: string): readonly string[] {
  const names = text === 'none' ? [] : text.split(',')
  const known: readonly string[] = [...FAULT_KINDS, ...MACHINE_FAULT_KINDS]
  const unknown = names.find((name) => !known.includes(name))
  if (unknown === undefined) return names
  const meant = closestWord(unknown, known)
  const advice = meant === undefined ? 'see --help for the faults' : `did you mean ${meant}?`
  throw new InvalidArgumentError(`unknown fault ${unknown}; ${advice}`)
}

function summary(result: ChaosResult | SoakResult | MachineChaosResult): string {
  const answers =
    'machines' in result
      ? machineSummary(result)
      : 'soak' in result
        ? soakSummary(result)
        : memberSummary(result)
  return [
    ...summaryLines(answers),
    ...verdictLines(result),
    ...(verdictOf(result) === 'passed' || result.artifacts === undefined
      ? []
      : [`evidence in ${result.artifacts}`]),
    ...labelled('timeline', [resolve(result.timeline)]),
  ].join('\n')
}

async function run(flags: ChaosCommandFlags): Promise<number> {
  const wrong = (await refusalOf(flags))?.join(': ')
  if (wrong !== undefined) {
    console.error(`keelson chaos: ${wrong}`)
    return EXIT_USAGE
  }
  const { machines } = flags
  const result = machines === undefined ? await onMembers(flags) : await onMachines(flags, machines)
  if (result instanceof Error) {
    console.error(`keelson chaos: ${result.message}`)
    return EXIT_STATUSES.inconclusive
  }
  console.log(flags.output === 'json' ? JSON.stringify(result) : summary(result))
  if (flags.open ?? hasDesktop()) await openFile(resolve(result.timeline))
  return EXIT_STATUSES[verdictOf(result)]
}

/** The flag with which a run is impossible, and the cause. */
async function refusalOf(flags: ChaosCommandFlags): Promise<readonly [string, string] | undefined> {
  const [target, possible]: [string, readonly string[]] =
    flags.machines === undefined ? memberFaults(flags) : ['machines', MACHINE_FAULT_KINDS]
  const impossible = (flags.faults ?? []).filter((kind) => !possible.includes(kind)).join()
  if (impossible !== '') {
    const text = `${impossible} cannot be injected into ${target}; supported: ${possible.join()}`
    return ['--faults', text]
  }
  const folder = refuseFolder(flags.report)
  if (folder !== undefined) return ['--report', folder]
  if (flags.budgets && (flags.machines ?? 0) < 3) return ['--budgets', 'needs --machines 3 or more']
  if (flags.volumes && (flags.machines ?? 0) < 3) return ['--volumes', 'needs --machines 3 or more']
  const isCalm = flags.machines === 1 && flags.faults?.length === 0
  if (flags.health && flags.machines !== 3 && !isCalm) {
    return ['--health', 'needs --machines 3, or --machines 1 with --faults none']
  }
  if (flags.machines === undefined) return undefined
  if (secondsOf(flags) > MACHINE_MINUTES_MAX * 60) {
    return ['--machines', `a run takes at most ${MACHINE_MINUTES_MAX} minutes; use more seeds`]
  }
  const { siteObstacle } = await import('./machines/chaos-machine-cluster.ts')
  const obstacle = await siteObstacle(flags.budgets, flags.volumes)
  return obstacle === undefined ? undefined : ['--machines', obstacle]
}

/** What a run on members tests, and the faults that it can inject. */
function memberFaults({ peerBin, soak }: ChaosCommandFlags): [string, readonly ChaosFaultKind[]] {
  if (soak) return ['a soak run', SOAK_FAULTS]
  return peerBin === undefined ? ['members', FAULT_KINDS] : ['etcd', PROCESS_FAULTS]
}

function secondsOf({ minutes: given, seconds }: ChaosCommandFlags): number {
  return given === undefined ? seconds : Math.ceil(given * 60)
}

/** The options of both kinds of run. */
function commonOptions<Kind extends string>(flags: ChaosCommandFlags, possible: readonly Kind[]) {
  return {
    seed: flags.seed ?? randomInt(1, 1_000_000),
    seconds: secondsOf(flags),
    kinds: possible.filter((kind) => flags.faults?.includes(kind) ?? true),
    dir: flags.report,
    keep: flags.keep === true,
    signal: stopOnSignal(),
  }
}

function onMembers(flags: ChaosCommandFlags): Promise<ChaosResult> {
  const [, possible] = memberFaults(flags)
  const options = {
    ...commonOptions(flags, possible),
    members: flags.members,
    clients: flags.clients,
    program: flags.peerBin,
    other: flags.otherBuild === undefined ? OTHER_RELEASE : { program: flags.otherBuild },
    auth: flags.auth,
  }
  if (flags.soak) {
    console.error(
      `Starting a cluster for ${options.seconds} s of faults. One more round and a restore follow.`,
    )
    if (options.seconds * 1000 < LEAK_EVIDENCE_MIN.ms) {
      console.error(`A verdict on leaks needs --minutes ${LEAK_EVIDENCE_MIN.ms / 60_000} or more.`)
    }
    return runSoak({ ...options, onRound: (...round) => console.error(progressLine(...round)) })
  }
  const progress = process.stderr.isTTY ? showProgress(options.seconds) : undefined
  return runRounds(options, (round) => {
    if (flags.output === 'text') console.log(`${summary(round)}\n`)
  }).finally(() => clearInterval(progress))
}

function showProgress(seconds: number): NodeJS.Timeout {
  console.error(`Starting a cluster for ${seconds} s of load, followed by a check of its history.`)
  const begin = performance.now()
  return setInterval(() => {
    console.error(`Still running after ${Math.round((performance.now() - begin) / 1000)} s.`)
  }, PROGRESS_MS)
}

async function onMachines(
  flags: ChaosCommandFlags,
  machines: number,
): Promise<MachineChaosResult | Error> {
  const { runMachineChaos } = await import('./machines/run.ts')
  const options = commonOptions(flags, MACHINE_FAULT_KINDS)
  const tell = (progress: string): void => console.error(`seed ${options.seed}: ${progress}`)
  const { otherBuild, budgets: hasBudgets, volumes: hasVolumes, health: hasHealth } = flags
  return runMachineChaos({
    ...options,
    machines,
    otherBuild,
    hasBudgets,
    hasVolumes,
    hasHealth,
    preloads: [],
    tell,
  }).catch((cause: unknown) => new Error(errorText(cause), { cause }))
}

/**
 * The first signal ends the run early and has it judged. A second one exits at once. npm forwards a
 * Ctrl-C that the process has already received, so signals close together count as one.
 */
function stopOnSignal(): AbortSignal {
  const stop = new AbortController()
  let first = Infinity
  for (const signal of ['SIGINT', 'SIGTERM'] as const) {
    process.on(signal, () => {
      if (performance.now() - first > SAME_SIGNAL_MS) process.exit(EXIT_INTERRUPTED)
      if (!stop.signal.aborted) {
        console.error('Ending the load and checking the history. Interrupt again to exit at once.')
      }
      first = Math.min(first, performance.now())
      stop.abort()
    })
  }
  return stop.signal
}

/** Runs `act` on a run's directory, and reports one whose evidence cannot be read. */
async function onEvidence(dir: string, act: (dir: string) => Promise<number>): Promise<number> {
  try {
    return await act(dir)
  } catch (error) {
    console.error(`keelson chaos: cannot read the evidence in ${dir}: ${errorText(error)}`)
    console.error('a run that passes keeps its evidence only with --keep')
    return EXIT_USAGE
  }
}

async function judgeAgain(dir: string): Promise<number> {
  if (existsSync(join(dir, SOAK_FILE))) {
    console.error(`keelson chaos: ${dir} is a soak run; name the folder of one of its rounds`)
    console.error('a round that passes keeps its history only with --keep')
    return EXIT_USAGE
  }
  const { inconclusive, judged, keysUndecided, violations } = await rejudge(dir)
  const checks = ['linearizability, and the watches', undecidedText(keysUndecided)]
  const checked = labelled('checked', present([...checks, ...sideChecks(judged)]))
  const findings = { inconclusive, problems: violations }
  console.log([...checked, ...verdictLines(findings)].join('\n'))
  return EXIT_STATUSES[verdictOf(findings)]
}

async function drawAgain(dir: string): Promise<number> {
  const file = join(resolve(dir), TIMELINE_FILE)
  const soak = join(dir, SOAK_FILE)
  const page = existsSync(soak)
    ? soakPage(JSON.parse(await readFile(soak, 'utf8')) as SoakEvidence)
    : timelinePage(await readEvidence(dir))
  await writeFile(file, page)
  console.log(file)
  return 0
}
