import { existsSync } from 'node:fs'
import { readdir, readFile, stat } from 'node:fs/promises'
import { join } from 'node:path'
import { buffer } from 'node:stream/consumers'
import { Command, InvalidArgumentError, Option } from 'commander'
import { UsageError } from '../../base/index.ts'
import type { PlanReportSection } from '../../kube/insight/plan/index.ts'
import { HAZARDS, refText } from '../../kube/insight/plan/model/index.ts'
import type { ParsedManifest } from '../../kube/client/manifests/parse.ts'
import { connect, withCluster, type ClusterTargetFlags } from '../flags/cluster.ts'
import { write, type OutputFormatFlag, styled } from '../printer.ts'

interface PlanCommandFlags extends ClusterTargetFlags, OutputFormatFlag {
  readonly filename?: readonly string[]
  readonly release?: string
  readonly partial?: boolean
  readonly delete?: readonly string[]
  readonly drain?: readonly string[]
  readonly lose?: readonly string[]
  readonly addNode?: readonly string[]
  readonly failOn?: readonly string[]
  readonly markdown?: boolean
}

const EXIT_HAZARD = 3

/** `keelson plan`: what a change would do. */
export function planCommand(): Command {
  const statuses = '0 success, 1 failure, 2 usage error, 3 --fail-on found a hazard'
  return withCluster(new Command('plan'))
    .description('show what a change would do to any Kubernetes cluster, without making it')
    .option('-f, --filename <file>', 'manifests to apply: a file, a folder, or -; repeatable', add)
    .option('--release <name>', 'the Helm release that the manifests belong to (default: detected)')
    .option(
      '--partial',
      "the manifests are only part of the release, so keep the release's other objects",
    )
    .option('--delete <kind/name>', 'simulate deleting this object; repeatable', add)
    .option('--drain <node>', 'simulate draining this node; repeatable', add)
    .option(
      '--lose <node>',
      'simulate the failure of this node, or of a whole zone with zone=NAME; repeatable',
      add,
    )
    .option('--add-node <like>', 'simulate adding a copy of this node; repeatable', add)
    .option(
      '--fail-on <hazards>',
      `exit with status 3 if the plan has any of these hazards: ${HAZARDS.join(',')}`,
      addHazards,
    )
    .addOption(new Option('--markdown', 'print Markdown, for a pull request'))
    .addHelpText('after', `\nExit status: ${statuses}.`)
    .action((_: object, command: Command) => run(command.optsWithGlobals()))
}

/** A plan's sections as text for a terminal. */
export function sectionsText(sections: readonly PlanReportSection[]): string {
  const styles = { plain: [], warning: ['yellow'], danger: ['red'] } as const
  const parts = sections.map(({ title, tone, lines }) =>
    [styled(['bold', ...styles[tone]], title), ...lines].join('\n  '),
  )
  return `${parts.join('\n')}\n`
}

async function run(flags: PlanCommandFlags): Promise<void> {
  const { filename = [], delete: doomed = [], drain, lose, addNode: addNodes, failOn = [] } = flags
  if (filename.length + doomed.length === 0 && !(drain ?? lose ?? addNodes)) {
    throw new UsageError('name a change: -f, --delete, --drain, --lose or --add-node')
  }
  const { release, partial: isPartial } = flags
  if (release !== undefined && (filename.length === 0 || !/^[a-z0-9][a-z0-9.-]*$/.test(release))) {
    throw new UsageError('--release needs the name of a Helm release, and -f with its manifests')
  }
  if (flags.markdown && flags.output === 'json')
    throw new UsageError('choose --markdown or --output json')
  const apply = (await Promise.all(filename.map(manifestsAt))).flat()
  // Imported late, because every command loads this file.
  const { makePlan, planMarkdown, planSections } = await import('../../kube/insight/plan/index.ts')
  const { resolveTarget } = await import('../../kube/client/target.ts')
  const { transport, client, namespace } = await connect(flags)
  const remove = await Promise.all(doomed.map((text) => resolveTarget(client.api, text, namespace)))
  const onProgress = (stage: string): void => {
    if (process.stderr.isTTY) process.stderr.write(`\r\x1b[K${stage && `${stage} ...`}`)
  }
  const change = { apply, release, isPartial, remove, drain, lose, addNodes, namespace }
  const plan = await makePlan(transport, change, { onProgress }).finally(() => onProgress(''))
  if (flags.output === 'json') await write(`${JSON.stringify(plan)}\n`)
  else await write(flags.markdown ? planMarkdown(plan) : sectionsText(planSections(plan)))
  const failed = plan.hazards.filter((hazard) => failOn.includes(hazard))
  const open = plan.undecided.find(({ hazard }) => failOn.includes(hazard))
  const refused = plan.blocks.filter(({ by }) => by === 'server').map(refText)
  if (refused.length > 0) throw new Error(`the cluster refuses ${refused.join(', ')}`)
  if (failed.length > 0) {
    console.error(`keelson plan: --fail-on found these hazards: ${failed.join(', ')}`)
    process.exitCode = EXIT_HAZARD
  } else if (open !== undefined) {
    throw new Error(
      `${open.hazard} cannot be checked without the right to list ${open.needs.join(', ')}`,
    )
  }
}

/** No objects are an error, lest a failed `helm template` pass as a harmless change. */
async function manifestsAt(path: string): Promise<readonly ParsedManifest[]> {
  const { parseManifestFile } = await import('../../kube/client/manifests/parse.ts')
  const read = async (file: string): Promise<readonly ParsedManifest[]> =>
    file === '-'
      ? parseManifestFile(await buffer(process.stdin), 'stdin')
      : parseManifestFile(await readFile(file), file)
  if (path !== '-' && !existsSync(path)) throw new Error(`${path} does not exist`)
  const isFolder = path !== '-' && (await stat(path)).isDirectory()
  if (isFolder && existsSync(join(path, 'Chart.yaml'))) {
    throw new Error(`${path} is a chart; pipe the output of helm template into keelson plan -f -`)
  }
  const names = isFolder ? (await readdir(path)).filter((name) => /\.(ya?ml|json)$/.test(name)) : []
  const files = isFolder ? names.toSorted().map((name) => join(path, name)) : [path]
  const manifests = (await Promise.all(files.map(read))).flat()
  if (manifests.length === 0) throw new Error(`${path === '-' ? 'stdin' : path} has no objects`)
  return manifests
}

function add(text: string, earlier: readonly string[] = []): readonly string[] {
  return [...earlier, text]
}

function addHazards(text: string, earlier: readonly string[] = []): readonly string[] {
  const given = text.split(',').map((part) => part.trim())
  if (given.every((one) => HAZARDS.some((hazard) => hazard === one))) return [...earlier, ...given]
  throw new InvalidArgumentError(`want some of ${HAZARDS.join(',')}`)
}
