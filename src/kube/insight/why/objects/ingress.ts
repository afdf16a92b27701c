import { DEFAULT_CLASS_MARK } from '../../../addons/ingress/names.ts'
import { Node, Secret } from '../../../api/generated/core.ts'
import { Ingress, IngressClass } from '../../../api/generated/networking.ts'
import { timeOfEvent } from '../../../api/objects/events.ts'
import { defaultClassName } from '../../../api/objects/volumes.ts'
import { missing } from '../any-kind/references.ts'
import { on, patch } from '../commands.ts'
import { eventsOf, isAbsent, type DiagnosisClusterView } from '../evidence.ts'
import {
  findingOf,
  IN_PROGRESS,
  nameOf,
  someOf,
  suspect,
  via,
  worstOf,
  type TracedFinding,
} from '../finding.ts'
import { fixOf } from '../fixes/kinds.ts'
import { withReferenceFix } from '../fixes/references.ts'
import { traefikAdvice } from '../shape/k3s.ts'
import { backendFinding } from './ingress-backend.ts'
import { originOf } from './origin.ts'

/** The warnings of Keelson's controller about rules that it leaves out. */
const REFUSALS = ['HostTaken', 'InvalidHost', 'InvalidPath', 'InvalidAnnotation']

const CLASS_MARK = 'kubernetes.io/ingress.class'
/** GKE's controller has no IngressClass, and reads only the annotation. */
const GKE_CLASSES = ['gce', 'gce-internal']

/** Why an Ingress has no address, or one of its rules leads nowhere. */
export function ingressFinding(
  ingress: Ingress,
  evidence: DiagnosisClusterView,
): TracedFinding | undefined {
  const { defaultBackend, rules = [], tls = [] } = ingress.spec
  const routes = rules.flatMap(({ host = '*', http }) =>
    (http?.paths ?? []).map(({ path = '/', backend }) => ({ what: host + path, backend })),
  )
  if (defaultBackend) routes.push({ what: 'other requests', backend: defaultBackend })
  evidence.skip('whether DNS points to the Ingress, and whether the backends serve its paths')
  const checks = [
    () => classFinding(ingress, evidence),
    () => (routes.length > 0 ? undefined : withoutBackend(ingress)),
    ...routes.map(({ what, backend: { service } }) => () => {
      const link = `${nameOf(ingress)} sends ${what} to service/${service?.name}`
      return via(link, service && backendFinding(ingress, service, evidence))
    }),
    ...tls.map((entry) => () => certificateFinding(ingress, entry.secretName, evidence)),
    () => refusalFinding(ingress, evidence),
  ]
  const finding = worstOf(checks, (check) => evidence.ifReadable(check))
  const suspects = [suspect(Ingress, ingress.metadata), ...(finding?.suspects ?? [])]
  return finding && { ...finding, suspects }
}

/** Annotations may answer by themselves, as with a redirect. */
function withoutBackend(ingress: Ingress): TracedFinding | undefined {
  const { name, annotations = {} } = ingress.metadata
  if (Object.keys(annotations).some((key) => /redirect|snippet|mergeable/.test(key)))
    return undefined
  const message = `The Ingress ${name} names no Service, neither in a rule nor as its defaultBackend.`
  return findingOf('NoBackend', message, { look: on(ingress, 'describe') })
}

/** An address shows that some controller serves the Ingress, with or without a class. */
function classFinding(ingress: Ingress, evidence: DiagnosisClusterView): TracedFinding | undefined {
  const { metadata, spec, status } = ingress
  if (status.loadBalancer.ingress?.length) return undefined
  const classes = evidence.list(IngressClass)
  const names = classes.map((one) => one.metadata.name)
  const usual = defaultClassName(classes, [DEFAULT_CLASS_MARK])
  const name = spec.ingressClassName ?? metadata.annotations?.[CLASS_MARK] ?? usual
  const found = classes.find((one) => one.metadata.name === name)
  const link = `${nameOf(ingress)} has no address`
  const isOfGke = !spec.ingressClassName && GKE_CLASSES.includes(name ?? '') && mayBeGke(evidence)
  if (found !== undefined || isOfGke) {
    const message = `The controller ${found?.spec.controller ?? name} has not given the Ingress an address.`
    return via(link, findingOf(IN_PROGRESS, message, { look: on(ingress, 'describe') }))
  }
  const ingressClassName = usual ?? (names.length === 1 ? names[0] : undefined)
  return via(
    link,
    findingOf(
      'IngressClassMissing',
      name
        ? `The IngressClass ${name} does not exist.`
        : 'The Ingress names no class, and no IngressClass is the default.',
      {
        subject: { kind: 'IngressClass', name: name ?? '' },
        chain: [`the cluster's IngressClasses are: ${someOf(names) || 'none'}`],
        fix: fixOf(
          'setIngressClass',
          ingressClassName
            ? patch(ingress, {
                ...(metadata.annotations?.[CLASS_MARK] && {
                  metadata: { annotations: { [CLASS_MARK]: null } },
                }),
                spec: { ingressClassName },
              })
            : undefined,
        ),
        ...traefikAdvice(name, ingressClassName, evidence),
      },
    ),
  )
}

function mayBeGke(evidence: DiagnosisClusterView): boolean {
  const nodes = evidence.ifAllowed(() => evidence.list(Node)) ?? []
  return nodes.length === 0 || nodes.some(({ spec }) => spec.providerID?.startsWith('gce:'))
}

function certificateFinding(
  ingress: Ingress,
  name: string | undefined,
  evidence: DiagnosisClusterView,
): TracedFinding | undefined {
  const { namespace } = ingress.metadata
  if (name === undefined || !isAbsent(evidence, Secret, { namespace, name })) return undefined
  const finding = {
    ...missing(Secret, { namespace, name }, evidence),
    chain: [`${nameOf(ingress)} takes its certificate from secret/${name}`],
    fix: undefined,
  }
  return withReferenceFix(finding, originOf(ingress, evidence), evidence)
}

/** An Event outlives its cause, so only one that is newer than the spec counts. */
function refusalFinding(
  ingress: Ingress,
  evidence: DiagnosisClusterView,
): TracedFinding | undefined {
  const edits = (ingress.metadata.managedFields ?? []).filter(({ subresource }) => !subresource)
  const editedAt = Math.max(...edits.map(({ time }) => Date.parse(time ?? '') || 0))
  const event = eventsOf(evidence, ingress).find((one) => {
    return REFUSALS.includes(one.reason ?? '') && timeOfEvent(one) >= editedAt
  })
  const message = `The controller refuses a part of the Ingress: ${event?.message}.`
  return event && findingOf('RuleRefused', message, { look: on(ingress, 'describe') })
}
