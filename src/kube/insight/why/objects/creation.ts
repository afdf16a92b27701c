// Why the API server refuses the pods of a workload. Controllers pass its message on.
import { ResourceQuota, ServiceAccount } from '../../../api/generated/core.ts'
import type { KubeObject } from '../../../api/objects/resource.ts'
import { kubectl, noting, on, type SuggestedShellCommand } from '../commands.ts'
import { eventsOf, type DiagnosisClusterView } from '../evidence.ts'
import { findingOf, suspect, via, type TracedFinding } from '../finding.ts'
import { fixOf } from '../fixes/kinds.ts'
import { creation } from '../fixes/references.ts'
import { addResources, withinBounds } from '../fixes/resources.ts'
import { changeContainers, originOf, type PodOwningWorkload } from './origin.ts'

interface WorkloadWithRefusedPods {
  readonly namespace: string
  readonly origin: PodOwningWorkload
}

type PodCreationRefusalRule = readonly [
  RegExp,
  (refused: WorkloadWithRefusedPods, ...groups: string[]) => TracedFinding,
]

const REFUSALS: readonly PodCreationRefusalRule[] = [
  [
    /exceeded quota: (\S+), requested: (.*), used: (.*), limited: (.*)/,
    ({ namespace }, name, requested, used, limited) => {
      return findingOf(
        'QuotaExceeded',
        `The ResourceQuota ${name} is used up: it allows ${limited}.`,
        {
          chain: [`${used} is in use, and a pod needs ${requested}`],
          suspects: [suspect(ResourceQuota, { namespace, name })],
        },
      )
    },
  ],
  [
    /failed quota: (\S+): must specify (.*)/,
    ({ namespace, origin }, name, what) =>
      findingOf(
        'QuotaNeedsResources',
        `The ResourceQuota ${name} admits only pods that specify ${what}.`,
        {
          fix: fixOf(
            'addResourcesForQuota',
            addResources(origin, what.replaceAll(/ for: [^;]*/g, '').split(/[;,] ?/)),
          ),
          look: kubectl(namespace, 'describe', `resourcequota/${name}`),
          suspects: [suspect(ResourceQuota, { namespace, name })],
        },
      ),
  ],
  [
    /serviceaccount "([^"]+)" not found/,
    ({ namespace }, name) =>
      findingOf(
        'ServiceAccountMissing',
        `The ServiceAccount ${name} does not exist in the namespace ${namespace}.`,
        {
          subject: { kind: ServiceAccount.kind, name },
          fix: creation(ServiceAccount.kind, namespace, name),
          suspects: [suspect(ServiceAccount, { namespace, name })],
        },
      ),
  ],
  [
    /violates PodSecurity "([^"]+)": (.*)/,
    ({ namespace, origin }, level, violations) =>
      findingOf(
        'PodSecurity',
        `The pod violates the Pod Security level ${level} of the namespace ${namespace}: ${violations.replaceAll(/ \(.*?\)/g, '')}.`,
        {
          chain: [violations],
          fix: fixOf(
            'meetPodSecurity',
            /\bhost|privileged|volume/.test(violations) ? undefined : restricted(origin),
          ),
        },
      ),
  ],
  [
    /no PriorityClass with name (\S+)/,
    (_, name) =>
      findingOf('PriorityClassMissing', `The PriorityClass ${name} does not exist.`, {
        subject: { kind: 'PriorityClass', name },
      }),
  ],
  [
    /((?:maximum|minimum) \S+ usage per .*)/,
    ({ namespace, origin }, rule) =>
      findingOf('LimitRange', `A LimitRange refuses the pod: ${rule}`, {
        fix: fixOf('fitLimitRange', withinBounds(origin, rule)),
        look: kubectl(namespace, 'describe', 'limitranges'),
      }),
  ],
  [
    /must be less than or equal to (cpu|memory) limit/,
    (_, name) =>
      findingOf(
        'LimitRange',
        `The pod requests more ${name} than the default limit that a LimitRange gives it.`,
      ),
  ],
  [
    /failed calling webhook "([^"]+)": (.*)/,
    (_, name, problem) =>
      findingOf('WebhookDown', `The admission webhook ${name} does not answer.`, {
        chain: [problem],
        look: kubectl(
          undefined,
          'get',
          'validatingwebhookconfigurations,mutatingwebhookconfigurations',
        ),
      }),
  ],
]

/** Reads the API server's refusal of a pod that `owner` has tried to create. */
export function refusalFinding(
  owner: KubeObject,
  message: string,
  evidence: DiagnosisClusterView,
): TracedFinding {
  const refused = { namespace: owner.metadata.namespace ?? '', origin: originOf(owner, evidence) }
  const link = 'the API server refuses to create the pods'
  for (const [pattern, read] of REFUSALS) {
    const match = pattern.exec(message)
    if (match !== null) return via(link, read(refused, ...match.slice(1)))
  }
  const cause = `The API server refuses the pod: ${message.replace(/^.*? is forbidden: /, '')}`
  return findingOf('PodRefused', cause, { look: on(owner, 'describe') })
}

/** The refusal in the Events of a workload that lacks pods, unless a creation has worked since. */
export function creationFinding(
  owner: KubeObject,
  evidence: DiagnosisClusterView,
): TracedFinding | undefined {
  const last = eventsOf(evidence, owner).find(({ reason }) => reason?.endsWith('Create'))
  return last?.reason === 'FailedCreate'
    ? refusalFinding(owner, last.message ?? '', evidence)
    : undefined
}

/** The settings that the Pod Security level `restricted` requires. */
function restricted(origin: PodOwningWorkload): SuggestedShellCommand | undefined {
  const fix = changeContainers(origin, ({ securityContext }) => ({
    securityContext: {
      runAsNonRoot: true,
      runAsUser: securityContext?.runAsUser || origin.spec?.securityContext?.runAsUser || 65_534,
      allowPrivilegeEscalation: false,
      capabilities: { drop: ['ALL'], add: null },
      seccompProfile: { type: 'RuntimeDefault' },
    },
  }))
  return noting(fix, 'The image must be able to run without root and without capabilities.')
}
