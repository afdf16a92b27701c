import type { Container, Pod } from '../../api/generated/core.ts'
import type { KubeObject, ObjectName, Resource } from '../../api/objects/resource.ts'
import type { FindingCode } from '../../health/codes.ts'
import type { SuggestedShellCommand } from './commands.ts'
import type { WhyFixCommand } from './fixes/kinds.ts'
import type { HealthFinding, HealthFindingSubject } from '../../../base/health/finding.ts'

/** An object whose change may have brought a symptom about. It may not exist any more. */
export interface SuspectObject extends ObjectName {
  readonly resource: Resource
}

/** The way from a symptom to a finding, and what may lead further. */
export interface FindingTrace {
  /** From the symptom on. */
  readonly chain?: readonly string[] | undefined
  /** Removes the cause. */
  readonly fix?: WhyFixCommand | undefined
  /** Set if the objects do not prove the cause, which rests on a log or a name. It gets no fix. */
  readonly isUnproven?: boolean | undefined
  /** Shows more about the cause. */
  readonly look?: SuggestedShellCommand | undefined
  readonly suspects?: readonly SuspectObject[] | undefined
  /** When the symptom began, if an object records that. */
  readonly since?: string | null | undefined
  /** The container whose log and node may tell a deeper cause. */
  readonly lead?: UnexplainedContainerFailure | undefined
  /** The line of that log which the message already has. */
  readonly quote?: string | undefined
  /** The pod that fails. Its workload may tell a deeper cause. */
  readonly pod?: Pod | undefined
}

/** A finding, with the way to it. */
export type TracedFinding = HealthFinding & FindingTrace

/** A container whose failure the objects alone do not explain. */
export interface UnexplainedContainerFailure {
  readonly pod: Pod
  readonly container: Container
  /** The end of the log of the run that has failed. */
  readonly log: readonly string[]
}

/** The code of something that is under way, and may end well by itself. */
export const IN_PROGRESS = 'InProgress'

/** These are under way or intended, so they have the level `ok`. */
const HARMLESS_CODES = [IN_PROGRESS, 'Suspended', 'NodeCordoned', 'NoConsumer', 'RolloutPaused']

/** The checks whose warnings break nothing yet: of references, and of Events and idle settings. */
export const REFERENCES_CHECK = 'references'
export const WARNINGS_CHECK = 'warnings'
/** The check of an object that does not work yet, and whose state could not be read. */
export const UNREAD_CHECK = 'reads'

/** A missing object of a kind that the table of codes lacks has a code such as `RoleMissing`. */
export type ObjectFindingCode = FindingCode | `${string}Missing`

/** A failure, unless its code is harmless. `findingsOf` lowers the level if the object works. */
export function findingOf(
  code: ObjectFindingCode,
  message: string,
  more: FindingTrace & Pick<HealthFinding, 'subject' | 'remedy'> = {},
): TracedFinding {
  const level = HARMLESS_CODES.includes(code) ? 'ok' : 'failure'
  return { check: 'objects', level, code, message, ...more }
}

const LEVELS: readonly HealthFinding['level'][] = ['failure', 'warning', 'ok']

/** Warnings of these checks follow all other warnings, in this order. */
const LATE_CHECKS = [REFERENCES_CHECK, WARNINGS_CHECK, UNREAD_CHECK]

/** Sorts findings by their level, and warnings by their check. A lost quorum explains the rest. */
export function worstFirst(a: HealthFinding, b: HealthFinding): number {
  const byCheck = LATE_CHECKS.indexOf(a.check) - LATE_CHECKS.indexOf(b.check)
  const byQuorum = Number(b.code === 'QuorumLost') - Number(a.code === 'QuorumLost')
  const byLevel = LEVELS.indexOf(a.level) - LEVELS.indexOf(b.level)
  return byQuorum || byLevel || (a.level === 'warning' ? byCheck : 0)
}

/** A finding with an earlier link in its chain. Undefined stays so. */
export function via<Found extends TracedFinding | undefined>(
  link: string,
  finding: Found,
  ...suspects: readonly SuspectObject[]
): Found {
  if (finding === undefined) return finding
  return {
    ...finding,
    chain: [link, ...(finding.chain ?? [])],
    suspects: [...suspects, ...(finding.suspects ?? [])],
  }
}

/** The first real fault that `diagnose` finds among some items, or else what is under way. */
export function worstOf<Item>(
  items: readonly Item[],
  diagnose: (item: Item) => TracedFinding | undefined,
): TracedFinding | undefined {
  let waiting: TracedFinding | undefined
  for (const item of items) {
    const finding = diagnose(item)
    if (finding !== undefined && finding.code !== IN_PROGRESS) return finding
    waiting ??= finding
  }
  return waiting
}

/** A node as the subject of a cause. */
export function ofNode(name = ''): HealthFindingSubject {
  return { kind: 'Node', name }
}

/** An object as a suspect. */
export function suspect(resource: Resource, { namespace, name }: ObjectName): SuspectObject {
  return { resource, namespace: resource.isNamespaced ? namespace : undefined, name }
}

/** `deployment/web`, as kubectl and `keelson why` take it. */
export function nameOf({ kind, metadata }: Pick<KubeObject, 'kind'> & NamedObject): string {
  return `${kind.toLowerCase()}/${metadata.name}`
}

interface NamedObject {
  readonly metadata: ObjectName
}

/** A few of many names: `a, b, c and 4 more`. */
export function someOf(names: readonly string[]): string {
  const more = names.length > 3 ? ` and ${names.length - 3} more` : ''
  return `${names.slice(0, 3).join(', ')}${more}`
}

/** Labels as `app=web,tier=front`. */
export function labelsText(labels: Readonly<Record<string, string>> = {}): string {
  return Object.entries(labels)
    .map(([key, value]) => `${key}=${value}`)
    .join()
}
