import { DaemonSet, Deployment, ReplicaSet, StatefulSet } from '../../../api/generated/apps.ts'
import { CronJob, Job } from '../../../api/generated/batch.ts'
import {
  Node,
  PersistentVolumeClaim,
  Pod,
  ReplicationController,
  Service,
} from '../../../api/generated/core.ts'
import { Ingress } from '../../../api/generated/networking.ts'
import { isActive } from '../../../api/objects/pods.ts'
import type { KubeObject, Resource } from '../../../api/objects/resource.ts'
import { claimNamesOf } from '../../../api/objects/volumes.ts'
import { referencesOf } from '../../../api/references/index.ts'
import type { DiagnosisClusterView } from '../evidence.ts'
import { findingOf, nameOf, via, worstOf, type TracedFinding } from '../finding.ts'
import { claimFinding } from './claim.ts'
import { ingressFinding } from './ingress.ts'
import { cronJobFinding, jobFinding } from './jobs.ts'
import { nodeFinding } from './node.ts'
import { podFinding } from './pod.ts'
import { selectedBy, serviceFinding } from './service.ts'
import {
  daemonSetFinding,
  deploymentFinding,
  ownedBy,
  replicasFinding,
  statefulSetFinding,
} from './workloads.ts'

/** The checks that one kind has beyond those of any kind. */
export interface KindDiagnosisChecks<Type = KubeObject> {
  /** What they cover, for the report. */
  readonly cover: string
  readonly diagnose: (object: Type, evidence: DiagnosisClusterView) => TracedFinding | undefined
  /** The pods that do its work. */
  readonly podsOf: (object: Type, evidence: DiagnosisClusterView) => readonly Pod[]
}

const ROLLOUT = 'its rollout and pods'
const ownPods: KindDiagnosisChecks['podsOf'] = (owner, seen) => ownedBy(owner, Pod, seen)
const podsThrough =
  (middle: Resource): KindDiagnosisChecks['podsOf'] =>
  (owner, seen) =>
    ownedBy(owner, middle, seen).flatMap((one) => ownPods(one, seen))

const KINDS = new Map([
  kind(Pod, 'its node and containers', podFinding, (pod) => [pod]),
  kind(Deployment, ROLLOUT, deploymentFinding, podsThrough(ReplicaSet)),
  kind(ReplicaSet, 'its pods', replicasFinding, ownPods),
  kind(ReplicationController, 'its pods', replicasFinding, ownPods),
  kind(StatefulSet, ROLLOUT, statefulSetFinding, ownPods),
  kind(DaemonSet, ROLLOUT, daemonSetFinding, ownPods),
  kind(Job, 'its pods', jobFinding, ownPods),
  kind(CronJob, 'its last run', cronJobFinding, podsThrough(Job)),
  kind(
    PersistentVolumeClaim,
    'its volume',
    (one, seen) => claimFinding(one, seen) ?? consumer(one, seen),
  ),
  kind(Service, 'its endpoints and ports', serviceFinding, selectedBy),
  kind(Ingress, 'its class and backends', ingressFinding, backendPods),
  kind(Node, 'whether it accepts pods', nodeFinding),
])

/** Undefined for a kind that has none. */
export function ownChecksOf(
  object: Pick<KubeObject, 'apiVersion' | 'kind'>,
): KindDiagnosisChecks | undefined {
  return KINDS.get(`${object.apiVersion} ${object.kind}`)
}

function kind<Type extends KubeObject>(
  resource: Resource<Type>,
  cover: string,
  diagnose: KindDiagnosisChecks<NoInfer<Type>>['diagnose'],
  podsOf: KindDiagnosisChecks<NoInfer<Type>>['podsOf'] = () => [],
): readonly [string, KindDiagnosisChecks] {
  return [
    `${resource.apiVersion} ${resource.kind}`,
    { cover, diagnose, podsOf } as KindDiagnosisChecks,
  ]
}

function backendPods(ingress: Ingress, evidence: DiagnosisClusterView): readonly Pod[] {
  return referencesOf(ingress)
    .flatMap((one) => (one.kind === Service.kind && evidence.get(Service, one)) || [])
    .flatMap((service) => selectedBy(service, evidence))
}

/** A claim of a class that waits for the first consumer gets its volume when a pod gets a node. */
function consumer(
  claim: PersistentVolumeClaim,
  evidence: DiagnosisClusterView,
): TracedFinding | undefined {
  if (claim.status.phase === 'Bound') return undefined
  const { namespace, name } = claim.metadata
  const users = evidence
    .list(Pod, namespace)
    .filter((pod) => isActive(pod) && claimNamesOf(pod).includes(name))
  return via(
    `${nameOf(claim)} gets a volume when a pod that uses it has a node`,
    worstOf(users, (pod) => podFinding(pod, evidence)) ??
      findingOf(
        'NoConsumer',
        `No pod uses the claim ${name} yet, and its StorageClass binds a volume only when a pod does.`,
      ),
  )
}
