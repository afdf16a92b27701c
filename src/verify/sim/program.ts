import { randomInt } from 'node:crypto'
import { availableParallelism } from 'node:os'
import { Command, CommanderError, InvalidArgumentError, Option } from 'commander'
import { avoidFastApiCalls } from '../../os/supervisor/tune-engine.ts'
import { replayMembers, runMembers } from './members/command.ts'
import { runModelSeeds, type ProtocolSimulation } from './model-command.ts'
import { replayCores, runCores } from './raft/command.ts'
import { print } from './show-run.ts'

/** The random generator takes 32-bit seeds. */
const SEEDS = 2 ** 32

/** Status 1 is reserved for a failed seed. */
const EXIT_USAGE = 2

interface SimCommandFlags {
  readonly seed?: number
  readonly seeds: number
  readonly from?: number
  readonly threads: number
  readonly cores?: true
  readonly cluster?: true
  readonly failover?: true
  readonly volumes?: true
  readonly unattended?: true
  readonly trace?: true
  readonly output: 'text' | 'json'
}

/**
 * Runs `keelson sim`. Resolves with the exit status: 0 passed, 1 failed, 2 invalid arguments,
 * 3 inconclusive.
 */
export async function runSim(
  args: readonly string[],
  withHelp = (command: Command): Command => command,
): Promise<number> {
  avoidFastApiCalls()
  try {
    const command = withHelp(program()).parse(args, { from: 'user' })
    const flags: SimCommandFlags = command.opts()
    if (flags.trace === true && flags.seed === undefined) command.error('--trace needs --seed')
    if (flags.cluster === true) return await runCluster(flags)
    const isModel = flags.failover || flags.volumes || flags.unattended
    return (await (isModel ? runModel : run)(flags)) ? 0 : 1
  } catch (error) {
    if (!(error instanceof CommanderError)) throw error
    return error.exitCode === 0 ? 0 : EXIT_USAGE
  }
}

function program(): Command {
  return new Command('keelson sim')
    .description('Runs whole clusters on virtual time under seeded faults, and checks the results.')
    .exitOverride()
    .addOption(
      new Option('--seed <n>', 'replay one seed exactly')
        .argParser(parseSeed)
        .conflicts(['seeds', 'from']),
    )
    .addOption(
      new Option('--seeds <n>', 'number of seeds to run').argParser(parseCount).default(100),
    )
    .addOption(new Option('--from <n>', 'first seed (default: random)').argParser(parseSeed))
    .addOption(
      new Option('--threads <n>', 'number of worker threads')
        .argParser(parseCount)
        .default(availableParallelism(), 'one per CPU'),
    )
    .option('--cores', 'simulate only the Raft cores, without clients: about 1000 times faster')
    .addOption(
      new Option(
        '--cluster',
        'also simulate API servers, controllers, schedulers, node agents and their users',
      ).conflicts('cores'),
    )
    .addOption(
      new Option(
        '--failover',
        'simulate only how traffic and addresses leave a silent node',
      ).conflicts(['cores', 'cluster']),
    )
    .addOption(
      new Option(
        '--volumes',
        'simulate only how local volumes move, fail over, and are saved and restored',
      ).conflicts(['cores', 'cluster', 'failover']),
    )
    .addOption(
      new Option(
        '--unattended',
        'simulate stores whose members restart on lost or older disks, in any number',
      ).conflicts(['cores', 'cluster', 'failover', 'volumes']),
    )
    .option('--trace', 'with --seed: print the full trace')
    .addOption(
      new Option('--output <format>', 'output format').choices(['text', 'json']).default('text'),
    )
    .addHelpText(
      'after',
      '\nExits with 1 when a seed fails, and prints how to replay it.' +
        '\nWith --cluster, exits with 3 when a seed checked too little to pass.',
    )
}

async function run({ cores, seed, output, seeds, threads, trace, ...flags }: SimCommandFlags) {
  const json = output === 'json'
  if (seed !== undefined) {
    const replay = cores === true ? replayCores : replayMembers
    return replay(seed, trace === true, json)
  }
  const from = flags.from ?? randomInt(SEEDS)
  if (!json) print(`${seeds} seeds from ${from}`)
  return cores === true ? runCores(from, seeds, json) : runMembers(from, seeds, threads, json)
}

async function modelOf({ unattended, volumes }: SimCommandFlags): Promise<ProtocolSimulation> {
  if (unattended) {
    return {
      flag: '--unattended',
      runSeed: (await import('./unattended/run.ts')).runUnattendedSeed,
    }
  }
  return volumes
    ? { flag: '--volumes', runSeed: (await import('./volumes/run.ts')).runVolumeSeed }
    : { flag: '--failover', runSeed: (await import('./failover/run.ts')).runFailoverSeed }
}

async function runModel(flags: SimCommandFlags): Promise<boolean> {
  const { seed, from, seeds, trace, output } = flags
  const model = await modelOf(flags)
  const shown = { isTraced: trace === true, isJson: output === 'json' }
  return runModelSeeds(
    model,
    seed ?? from ?? randomInt(SEEDS),
    seed === undefined ? seeds : 1,
    shown,
  )
}

async function runCluster({
  seed,
  output,
  seeds,
  threads,
  trace,
  ...flags
}: SimCommandFlags): Promise<number> {
  const { replayCluster, runClusters } = await import('./cluster/index.ts')
  const json = output === 'json'
  if (seed !== undefined) return replayCluster(seed, trace === true, json)
  const from = flags.from ?? randomInt(SEEDS)
  if (!json) print(`${seeds} seeds from ${from}`)
  return runClusters({ from, count: seeds, threads }, json)
}

function parseSeed(text: string): number {
  const seed = Number(text)
  if (/^\d+$/.test(text) && seed < SEEDS) return seed
  throw new InvalidArgumentError('expected an integer from 0 to 2^32 - 1')
}

function parseCount(text: string): number {
  const count = Number(text)
  if (/^\d+$/.test(text) && count > 0 && Number.isSafeInteger(count)) return count
  throw new InvalidArgumentError('expected a positive integer')
}
