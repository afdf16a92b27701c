// From a container's log, and from what its node has seen, back to the objects.
import type { Pod } from '../../../api/generated/core.ts'
import { isReady } from '../../../api/objects/pods.ts'
import { on } from '../commands.ts'
import { resolveHost } from '../connection/hosts.ts'
import type { DiagnosisClusterView } from '../evidence.ts'
import {
  findingOf,
  IN_PROGRESS,
  nameOf,
  via,
  worstOf,
  type TracedFinding,
  type UnexplainedContainerFailure,
} from '../finding.ts'
import { errorLines, excerpt, keyLine, statementsOf } from '../key-line.ts'
import { outOfMemory } from '../objects/container.ts'
import { originOf } from '../objects/origin.ts'
import { selectedBy } from '../objects/service.ts'
import { callFinding } from './calls.ts'
import type { ContainerFailureEvidence } from './clue.ts'
import { showsSymptom, type LogSymptom } from './log-rules.ts'
import { rightsFinding } from './rights.ts'
import { settingFinding } from './settings.ts'

/** These causes say so little that any last line helps. */
const WORDLESS = [IN_PROGRESS, 'NotListening']
/** Failures of the program or of what it depends on, which a bad request does not cause. */
const OUTAGES: readonly LogSymptom[] = [
  'connectFailed',
  'databaseMissing',
  'tableMissing',
  'readOnly',
  'exhausted',
]

const PHRASE_WORDS = 4
const CONTAINERS_MAX = 6
const LINES_MAX = 4
/** A frontend fails for its backend, and that for its database. */
const DEPTH_MAX = 4

/** The cause behind a finding, if its lead tells one. `passed` are the workloads on the way. */
export function deepened(
  finding: TracedFinding,
  evidence: DiagnosisClusterView,
  passed: readonly string[] = [],
): TracedFinding {
  const { lead, message, chain = [], suspects = [] } = finding
  if (lead === undefined || passed.length >= DEPTH_MAX) return finding
  const way = [...passed, nameOf(originOf(lead.pod, evidence))]
  const next = causeOf(clueOf(lead, evidence), [
    settingFinding,
    rightsFinding,
    callFinding,
    killFinding,
  ])
  const isCircle = next?.lead && way.includes(nameOf(originOf(next.lead.pod, evidence)))
  if (next === undefined || isCircle)
    return withServerLog(withLog(finding, lead), clueOf(lead, evidence))
  const deep = deepened(next, evidence, way)
  return {
    ...finding,
    ...deep,

    // The symptom's own fix, and its doubt, do not hold for a deeper cause.
    fix: deep.fix,
    isUnproven: deep.isUnproven,
    chain: [...chain, message, ...(deep.chain ?? [])],
    suspects: [...suspects, ...(deep.suspects ?? [])],
  }
}

/** What goes wrong in a pod that is ready, as far as the objects confirm it. */
export function runningFinding(
  pod: Pod,
  evidence: DiagnosisClusterView,
): TracedFinding | undefined {
  return worstOf(leadsOf(pod, evidence), (lead) => {
    const finding = causeOf(clueOf(lead, evidence), [rightsFinding, callFinding])
    return via(`${nameOf(pod)} is ready`, finding && deepened(finding, evidence))
  })
}

/** Healthy programs log errors too. Only an outage or the effect of a setting counts. */
export function loggedFinding(pod: Pod, evidence: DiagnosisClusterView): TracedFinding | undefined {
  return worstOf(leadsOf(pod, evidence), (lead) => {
    const { name } = lead.container
    const log = lead.log.filter((line) => !showsSymptom(line, 'badRequest'))
    const clue = clueOf({ ...lead, log }, evidence)
    const errors = lastErrors(log)
    const killed = killFinding(clue)
    if (killed !== undefined || errors.length === 0) return killed
    const line = errors.find((one) => showsSymptom(one, ...OUTAGES))
    const outage: TracedFinding | undefined = line
      ? findingOf('LogsErrors', `The container ${name} runs, but logs: ${excerpt(line)}`)
      : undefined
    const finding = causeOf(clue, [settingFinding]) ?? outage
    const look = finding?.look ?? on(pod, 'logs', '-c', name)
    return via(`${nameOf(pod)} is ready`, finding && { ...finding, look })
  })
}

/** The errors among the last lines of a log. */
export function lastErrors(log: readonly string[]): readonly string[] {
  return errorLines(statementsOf(log).slice(-LINES_MAX))
}

function leadsOf(pod: Pod, evidence: DiagnosisClusterView): readonly UnexplainedContainerFailure[] {
  return pod.spec.containers.slice(0, CONTAINERS_MAX).map((container) => {
    return { pod, container, log: evidence.logOf(pod, container.name, false) }
  })
}

function clueOf(
  { pod, container, log }: UnexplainedContainerFailure,
  evidence: DiagnosisClusterView,
): ContainerFailureEvidence {
  const errors = errorLines(log).slice(0, LINES_MAX)
  // A program that waits for a server often says so without the word "error".
  const lines =
    errors.length > 0 || isReady(pod) ? errors : statementsOf(log).slice(-LINES_MAX).toReversed()
  const origin = originOf(pod, evidence)
  return { pod, container, origin, log, lines, seen: evidence.observe(pod), evidence }
}

function causeOf(
  clue: ContainerFailureEvidence,
  checks: readonly ((clue: ContainerFailureEvidence) => TracedFinding | undefined)[],
): TracedFinding | undefined {
  return worstOf(checks, (check) => clue.evidence.ifAllowed(() => check(clue)))
}

/** On cgroup v1 the kernel kills one process, and the container may run on without it. */
function killFinding(clue: ContainerFailureEvidence): TracedFinding | undefined {
  const { oomKills } = clue.seen?.containers.find(({ name }) => name === clue.container.name) ?? {}
  return oomKills
    ? via(`the kernel has killed ${oomKills} of its processes`, outOfMemory(clue))
    : undefined
}

function withLog(finding: TracedFinding, { log }: UnexplainedContainerFailure): TracedFinding {
  const said = excerpt(keyLine(log) ?? '')
  if (said === '' || said === finding.quote) return finding
  if (errorLines(log).length === 0 && !WORDLESS.includes(finding.code)) {
    return { ...finding, chain: [...(finding.chain ?? []), `its log ends with: ${said}`] }
  }
  return { ...finding, message: `${finding.message.replace(/\.$/, '')}; its log says: ${said}` }
}

/** A server tells its client less about a refusal than it logs. */
function withServerLog(
  finding: TracedFinding,
  { pod, lines: [line = ''], seen, evidence }: ContainerFailureEvidence,
): TracedFinding {
  const words = line.split(' ')
  const phrases = words
    .slice(PHRASE_WORDS - 1)
    .map((_, at) => words.slice(at, at + PHRASE_WORDS).join(' '))
  const echo = (name: string): TracedFinding | undefined => {
    const { service } = resolveHost(name, pod.metadata.namespace, evidence)
    const server = service && selectedBy(service, evidence).find(isReady)
    const errors = server ? leadsOf(server, evidence).flatMap(({ log }) => errorLines(log)) : []
    const said = errors.find((one) => phrases.some((phrase) => one.includes(phrase)))
    return said
      ? { ...finding, message: `${finding.message}; its server ${name} logs: ${excerpt(said)}` }
      : undefined
  }
  const names = (seen?.lookups ?? []).slice(0, LINES_MAX).map(({ name }) => name)
  return evidence.ifAllowed(() => worstOf(names, echo)) ?? finding
}
