// The commands that a finding proposes. Nothing here runs them.
import { shellLine } from '../../../base/index.ts'
import { groupVersion } from '../../api/kinds.ts'
import type { KubeObject, ObjectName } from '../../api/objects/resource.ts'

/** The words of each program in a pipeline. They stay words until `commandText` quotes them. */
type ShellPipeline = readonly (readonly string[])[]

export interface SuggestedShellCommand {
  /** Each step runs only if the previous one has succeeded. */
  readonly steps: readonly ShellPipeline[]
  /** What the user must know before running it, such as what it deletes or allows. */
  readonly notes: readonly string[]
  /** Whether the user must replace a word in capitals first. */
  readonly hasBlank?: boolean
}

/** What a command needs of an object. */
export type KubectlObjectRef = Pick<KubeObject, 'apiVersion' | 'kind'> & {
  readonly metadata: ObjectName & Pick<KubeObject['metadata'], 'annotations' | 'ownerReferences'>
}

/** One kubectl in a namespace, or in none. */
export function kubectl(
  namespace: string | undefined,
  ...words: readonly string[]
): SuggestedShellCommand {
  const scope = namespace === undefined ? [] : ['-n', namespace]
  return { steps: [[['kubectl', ...scope, ...words]]], notes: [] }
}

/** One kubectl on an object. `verb` may have several words, such as `rollout resume`. */
export function on(
  object: KubectlObjectRef,
  verb: string,
  ...words: readonly string[]
): SuggestedShellCommand {
  const { group } = groupVersion(object.apiVersion)
  // Another group may have a custom kind of the same name.
  const isBuiltIn = !group.includes('.') || group.endsWith('.k8s.io')
  const kind = object.kind.toLowerCase() + (isBuiltIn ? '' : `.${group}`)
  const { namespace, name } = object.metadata
  const command = kubectl(namespace, ...verb.split(' '), `${kind}/${name}`, ...words)
  const changesSpec = verb === 'patch'
  return changesSpec ? noting(command, ...managerNotes(object)) : command
}

function managerNotes({ kind, metadata }: KubectlObjectRef): readonly string[] {
  const release = metadata.annotations?.['meta.helm.sh/release-name']
  const owner = metadata.ownerReferences?.find(({ controller }) => controller)
  const what = `the ${kind} ${metadata.name}`
  if (release) {
    return [
      `The Helm release ${release} manages ${what}. Change the release's values too, or the next helm upgrade may undo this fix.`,
    ]
  }
  if (owner === undefined || kind === 'Pod') return []
  return [
    `The ${owner.kind} ${owner.name} manages ${what}, and its controller may undo this fix. If it does, change the ${owner.kind} instead.`,
  ]
}

/** A JSON patch for an array of operations, and else a strategic merge patch. */
export function patch(
  object: KubectlObjectRef,
  change: object,
  ...flags: readonly string[]
): SuggestedShellCommand {
  const type = Array.isArray(change) ? ['--type=json'] : []
  return on(object, 'patch', ...type, '-p', JSON.stringify(change), ...flags)
}

/** Deletes an object and creates it again with a change, for fields that are immutable. */
export function recreate(
  object: KubectlObjectRef,
  change: object,
  ...flags: readonly string[]
): SuggestedShellCommand {
  const { namespace, name } = object.metadata
  const replace = kubectl(namespace, 'replace', '--force', ...flags, '-f', '-')
  return noting(
    pipe(patch(object, change, '--dry-run=client', '-o', 'yaml'), replace),
    `This deletes the ${object.kind} ${name} and creates it again, because it cannot be changed in place.`,
  )
}

/** Fails unless a field still has its value. It guards a deletion that is pasted late, or twice. */
export function onlyWhile(
  object: KubectlObjectRef,
  path: string,
  value: string,
): SuggestedShellCommand {
  const test = patch(object, [{ op: 'test', path, value }], '--dry-run=client', '-o', 'name')
  return { ...test, notes: [] }
}

/** Creates an object of a kind that `kubectl create` has no subcommand for. */
export function create(namespace: string | undefined, manifest: object): SuggestedShellCommand {
  const print = { steps: [[['printf', '%s', JSON.stringify(manifest)]]], notes: [] }
  return pipe(print, kubectl(namespace, 'create', '-f', '-'))
}

/** Both commands must have one step. */
function pipe(from: SuggestedShellCommand, to: SuggestedShellCommand): SuggestedShellCommand {
  const both = sequence(from, to)
  return { ...both, steps: [both.steps.flat()] }
}

/** Commands in turn. Undefined if the first is; the others are optional. */
export function sequence<First extends SuggestedShellCommand | undefined>(
  first: First,
  ...rest: readonly (SuggestedShellCommand | undefined)[]
): First {
  if (first === undefined) return first
  const all = [first, ...rest].flatMap((one) => one ?? [])
  return {
    ...first,
    steps: all.flatMap(({ steps }) => steps),
    notes: [...new Set(all.flatMap(({ notes }) => notes))],
    hasBlank: all.some(({ hasBlank }) => hasBlank),
  }
}

/** A command with more notes. Undefined stays so. */
export function noting<Given extends SuggestedShellCommand | undefined>(
  command: Given,
  ...notes: readonly string[]
): Given {
  return command && { ...command, notes: [...notes, ...command.notes] }
}

/** Marks a command as incomplete. `what` is such as `IMAGE with the correct image`. */
export function toFillIn<Given extends SuggestedShellCommand | undefined>(
  command: Given,
  what: string,
): Given {
  return command && { ...noting(command, `Replace ${what}.`), hasBlank: true }
}

/** Whether a command exists, and can be pasted as it is. */
export function isComplete(command: SuggestedShellCommand | undefined): boolean {
  return command !== undefined && command.hasBlank !== true
}

/** A command for a POSIX shell. `flags` choose the cluster. */
export function commandText(
  { steps }: SuggestedShellCommand,
  flags: readonly string[] = [],
): string {
  const textOf = ([program = '', ...words]: readonly string[]): string =>
    shellLine([program, ...(program === 'kubectl' ? flags : []), ...words])
  return steps.map((pipeline) => pipeline.map(textOf).join(' | ')).join(' && ')
}
