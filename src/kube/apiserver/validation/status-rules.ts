import { isIP } from 'node:net'
import type { JsonObject } from '../../../proto/index.ts'
import { isSameJson, objectsOf, partOf, textIn } from '../../api/json.ts'
import type { Kind } from '../../api/kinds.ts'
import { addressProblem, familyProblems } from './kinds/addresses.ts'
import { csrStatusProblems } from './kinds/certificates.ts'
import { metadataOf } from '../../api/metadata.ts'
import { labelKeyProblem, subdomainProblem } from './names.ts'
import { forbidden, invalidIf, invalidValue, type Problem } from './problem.ts'
import { nonNegativeQuantity, atLeast, text } from './value-rules.ts'

type StatusRule = (status: JsonObject, before: JsonObject, whole: JsonObject) => readonly Problem[]

/** By `group/Kind`. Enums and required fields are not checked in a status, as in Kubernetes. */
const RULES: Readonly<Record<string, readonly StatusRule[]>> = {
  '/Namespace': [phaseProblems],
  '/Node': [quantities('capacity', 'allocatable')],
  '/PersistentVolumeClaim': [quantities('capacity')],
  '/Pod': [podProblems],
  '/ReplicationController': [counts(), replicaProblems],
  '/ResourceQuota': [quantities('hard', 'used')],
  '/Service': [serviceProblems, balancerProblems],
  'apps/DaemonSet': [counts()],
  'apps/Deployment': [counts(), replicaProblems],
  'apps/ReplicaSet': [counts(), replicaProblems],
  'apps/StatefulSet': [counts(), replicaProblems],
  'autoscaling/HorizontalPodAutoscaler': [counts(/Replicas$/)],
  'batch/Job': [counts()],
  'certificates.k8s.io/CertificateSigningRequest': [csrStatusProblems],
  'networking.k8s.io/Ingress': [balancerProblems],
  'policy/PodDisruptionBudget': [counts(/(Allowed|Healthy|Pods)$/)],
}

/** Validates a status, unless the write leaves it unchanged. */
export function statusProblems(
  { group, kind }: Kind,
  object: JsonObject,
  live: JsonObject = {},
): readonly Problem[] {
  const rules = RULES[`${group}/${kind}`]
  const status = partOf(object, 'status')
  const before = partOf(live, 'status')
  if (rules === undefined || isSameJson(status, before)) return []
  return rules.flatMap((rule) => rule(status, before, object))
}

/** Requires the numeric fields whose names match to be non-negative. */
function counts(names = /./): StatusRule {
  return (status) =>
    Object.entries(status)
      .filter(([name, value]) => typeof value === 'number' && names.test(name))
      .flatMap(([name, value]) => invalidIf(`status.${name}`, value, atLeast(0)(value)))
}

function quantities(...lists: readonly string[]): StatusRule {
  return (status) =>
    lists.flatMap((list) =>
      Object.entries(partOf(status, list)).flatMap(([name, value]) => {
        return invalidIf(`status.${list}[${name}]`, value, nonNegativeQuantity(value))
      }),
    )
}

function replicaProblems(status: JsonObject): readonly Problem[] {
  const atMost = (name: string, whole: string, told: string): readonly Problem[] =>
    Number(status[name]) > Number(status[whole] ?? 0)
      ? [invalidValue(`status.${name}`, status[name], `cannot be greater than ${told}`)]
      : []
  const parts = ['fullyLabeled', 'current', 'updated', 'ready', 'available']
  return [
    ...parts.flatMap((part) => atMost(`${part}Replicas`, 'replicas', 'status.replicas')),
    ...atMost('availableReplicas', 'readyReplicas', 'readyReplicas'),
  ]
}

function phaseProblems(
  { phase }: JsonObject,
  _: JsonObject,
  whole: JsonObject,
): readonly Problem[] {
  const isTerminating = metadataOf(whole)['deletionTimestamp'] !== undefined
  const [due, when] = isTerminating ? ['Terminating', 'not empty'] : ['Active', 'empty']
  const why = `may only be '${due}' if \`deletionTimestamp\` is ${when}`
  return (phase ?? 'Active') === due ? [] : [invalidValue('status.Phase', phase, why)]
}

function podProblems(status: JsonObject): readonly Problem[] {
  const node = textIn(status, 'nominatedNodeName')
  return [
    ...objectsOf(status['conditions']).flatMap((condition, at) => {
      const type = textIn(condition, 'type')
      return invalidIf(`status.conditions[${at}].Type`, type, labelKeyProblem(type))
    }),
    ...invalidIf('status.nominatedNodeName', node, text(subdomainProblem)(node)),
    ...['podIPs', 'hostIPs'].flatMap((list) => {
      const addresses = objectsOf(status[list]).map((one) => textIn(one, 'ip'))
      return familyProblems(addresses, 'IP', `status.${list}`)
    }),
  ]
}

function serviceProblems(status: JsonObject, _: JsonObject, whole: JsonObject): readonly Problem[] {
  if (partOf(whole, 'spec')['type'] === 'LoadBalancer' || ingressOf(status).length === 0) return []
  const why = "may only be used when `spec.type` is 'LoadBalancer'"
  return [forbidden('status.loadBalancer.ingress', why)]
}

function balancerProblems(status: JsonObject): readonly Problem[] {
  const hostProblem = text((name) => {
    return isIP(name) === 0 ? subdomainProblem(name) : 'must be a DNS name, not an IP address'
  })
  return ingressOf(status).flatMap(({ ip = '', hostname = '' }, at) => [
    ...invalidIf(`status.loadBalancer.ingress[${at}].ip`, ip, text(addressProblem)(ip)),
    ...invalidIf(`status.loadBalancer.ingress[${at}].hostname`, hostname, hostProblem(hostname)),
  ])
}

function ingressOf(status: JsonObject): readonly JsonObject[] {
  return objectsOf(partOf(status, 'loadBalancer')['ingress'])
}
