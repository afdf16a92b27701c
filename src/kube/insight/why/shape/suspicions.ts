// Mistakes in objects whose pods are all ready. Each may be intended, so they count only when the
// user asks about that object.
import type { StatefulSet } from '../../../api/generated/apps.ts'
import type { CronJob } from '../../../api/generated/batch.ts'
import { ConfigMap, Pod, Secret, type Service } from '../../../api/generated/core.ts'
import type { Ingress } from '../../../api/generated/networking.ts'
import type { PodDisruptionBudget } from '../../../api/generated/policy.ts'
import type { KubeObject, Resource } from '../../../api/objects/resource.ts'
import type { DiagnosisClusterView } from '../evidence.ts'
import { findingOf, nameOf, worstOf, type TracedFinding } from '../finding.ts'
import { volumeOf } from '../fields.ts'
import { fixOf } from '../fixes/kinds.ts'
import { variablesOf } from '../inside/clue.ts'
import { wordsOf } from '../objects/command-line.ts'
import { isWithin } from '../objects/mounts.ts'
import { allowEviction } from '../objects/node.ts'
import { originOf, type ContainerUnderDiagnosis } from '../objects/origin.ts'
import { scaledToZero } from '../objects/service.ts'
import { ownedBy } from '../objects/workloads.ts'
import { shortImageName } from '../similar.ts'
import { aliasFinding, routingFinding, strayPolicy } from './routing.ts'

/** Where the official images keep their data. */
const DATA_DIRECTORIES = new Map([
  ['postgres', '/var/lib/postgresql/data'],
  ['mysql', '/var/lib/mysql'],
  ['mariadb', '/var/lib/mysql'],
  ['mongo', '/data/db'],
  ['redis', '/data'],
  ['rabbitmq', '/var/lib/rabbitmq'],
  ['grafana', '/var/lib/grafana'],
  ['jenkins', '/var/jenkins_home'],
  ['elasticsearch', '/usr/share/elasticsearch/data'],
])

/** A likely mistake in an object's own spec. */
export function specSuspicion(
  object: KubeObject,
  evidence: DiagnosisClusterView,
): TracedFinding | undefined {
  switch (`${object.apiVersion} ${object.kind}`) {
    case 'apps/v1 Deployment':
      return scaledToZero(object as StatefulSet)
    case 'apps/v1 StatefulSet':
      return scaledToZero(object as StatefulSet) ?? notRolledOut(object as StatefulSet, evidence)
    case 'batch/v1 CronJob':
      return everyMinute(object as CronJob)
    case 'policy/v1 PodDisruptionBudget':
      return tightBudget(object as PodDisruptionBudget)
    case 'networking.k8s.io/v1 Ingress':
      return routingFinding(object as Ingress, evidence)
    case 'v1 Service':
      return aliasFinding(object as Service, evidence) ?? strayPolicy(object as Service, evidence)
    default:
      return undefined
  }
}

/** A likely mistake in how a pod gets its configuration or keeps its data. */
export function podSuspicion(pod: Pod, evidence: DiagnosisClusterView): TracedFinding | undefined {
  const origin = originOf(pod, evidence)
  // A restart, which an outdated setting calls for, would delete misplaced data.
  return (
    unmountedClaim(pod) ??
    worstOf(pod.spec.containers, (container) => {
      const subject = { pod, container, origin }
      return misplacedData(subject, evidence) ?? outdatedConfig(subject, evidence)
    })
  )
}

function unmountedClaim({ spec }: Pod): TracedFinding | undefined {
  const used = [...(spec.initContainers ?? []), ...spec.containers]
    .flatMap(({ volumeMounts = [], volumeDevices = [] }) => [...volumeMounts, ...volumeDevices])
    .map(({ name }) => name)
  const volume = spec.volumes?.find((one) => one.persistentVolumeClaim && !used.includes(one.name))
  return (
    volume &&
    findingOf(
      'DataNotOnVolume',
      `No container mounts the volume ${volume.name} with the claim ${volume.persistentVolumeClaim?.claimName}, so the pod writes nothing to that claim.`,
    )
  )
}

function outdatedConfig(
  { pod, container }: ContainerUnderDiagnosis,
  evidence: DiagnosisClusterView,
): TracedFinding | undefined {
  const { env = [], envFrom = [], volumeMounts = [] } = container
  const status = pod.status.containerStatuses?.find(({ name }) => name === container.name)
  const startedAt = Date.parse(status?.state.running?.startedAt ?? '')
  const volumes = volumeMounts
    .filter(({ subPath }) => subPath)
    .map(({ name }) => volumeOf(pod, name))
  const sources = [
    ...env.map(({ valueFrom }) => [
      valueFrom?.configMapKeyRef?.name,
      valueFrom?.secretKeyRef?.name,
    ]),
    ...envFrom.map((one) => [one.configMapRef?.name, one.secretRef?.name]),
    ...volumes.map((one) => [one?.configMap?.name, one?.secret?.secretName]),
  ]
  return worstOf(sources, ([map, secret]) => {
    const resource: Resource = map ? ConfigMap : Secret
    const at = { namespace: pod.metadata.namespace, name: map ?? secret ?? '' }
    const writes = evidence.ifAllowed(() => evidence.get(resource, at))?.metadata.managedFields
    if (
      !writes?.some(
        ({ time, fieldsV1 }) =>
          Date.parse(time ?? '') > startedAt && /"f:(stringD|d)ata"/.test(JSON.stringify(fieldsV1)),
      )
    )
      return undefined
    return findingOf(
      'ConfigOutdated',
      `The ${resource.kind} ${at.name} changed after the container ${container.name} started. Variables and subPath mounts keep their old values until the container restarts.`,
    )
  })
}

export function usualDataDirectory(image: string): string | undefined {
  return DATA_DIRECTORIES.get(shortImageName(image))
}

function misplacedData(
  subject: ContainerUnderDiagnosis,
  evidence: DiagnosisClusterView,
): TracedFinding | undefined {
  const { pod, container } = subject
  const { image = '', volumeMounts = [] } = container
  const usual = usualDataDirectory(image)
  const [mount, other] = volumeMounts.filter(
    ({ name }) => volumeOf(pod, name)?.persistentVolumeClaim,
  )
  const hasConfigFile = volumeMounts.some(({ name }) => volumeOf(pod, name)?.configMap)
  if (!usual || !mount || other || hasConfigFile || /bitnami/.test(image + mount.mountPath))
    return undefined
  const variables = variablesOf({ ...subject, evidence })
  const mountPath = variables.get('PGDATA') ?? usual
  const isConfigured = [...variables.values(), ...wordsOf(container)].some((text) =>
    text?.includes(mount.mountPath),
  )
  if (isConfigured || isWithin(mountPath, mount.mountPath) || isWithin(mount.mountPath, mountPath))
    return undefined
  return findingOf(
    'DataNotOnVolume',
    `The image ${image} normally keeps its data in ${mountPath}, but the claim is mounted at ${mount.mountPath}. The data is then lost when the container restarts.`,
  )
}

function notRolledOut(set: StatefulSet, evidence: DiagnosisClusterView): TracedFinding | undefined {
  const { type, rollingUpdate } = set.spec.updateStrategy
  const isHeld = type === 'OnDelete' || rollingUpdate?.partition
  const old = ownedBy(set, Pod, evidence).find(
    ({ metadata }) => metadata.labels?.['controller-revision-hash'] !== set.status.updateRevision,
  )
  if (!isHeld || old === undefined) return undefined
  return findingOf(
    'RolloutPaused',
    `The pod ${old.metadata.name} keeps an older template, because the update strategy of ${nameOf(set)} ${type === 'OnDelete' ? 'is OnDelete' : 'has a partition'}.`,
  )
}

function everyMinute(cronJob: CronJob): TracedFinding | undefined {
  const { schedule } = cronJob.spec
  if (!/^\* (\*\/)?\d+ /.test(schedule)) return undefined
  return findingOf(
    'ScheduleWrong',
    `The schedule "${schedule}" starts a Job in every minute of the hours that it selects, because its first field is the minute.`,
  )
}

function tightBudget(budget: PodDisruptionBudget): TracedFinding | undefined {
  const { expectedPods, desiredHealthy } = budget.status
  if (!expectedPods || desiredHealthy < expectedPods) return undefined
  const message = `The PodDisruptionBudget ${budget.metadata.name} requires ${desiredHealthy} of ${expectedPods} pods to stay available, so it blocks every eviction and drain.`
  return findingOf('DrainBlocked', message, { fix: fixOf('allowEviction', allowEviction(budget)) })
}

/** Facts about a working object that often explain why it does not do what its user expects. */
export function expectationsOf(object: KubeObject): string | undefined {
  if (object.apiVersion === 'batch/v1' && object.kind === 'CronJob') {
    const { spec, status } = object as CronJob
    const last = status.lastScheduleTime
      ? `last started a Job at ${status.lastScheduleTime}`
      : 'has not started a Job yet'
    return `The CronJob ${last}. Its schedule "${spec.schedule}" (minute, hour, day, month, weekday) uses ${spec.timeZone ?? "the controller's time zone, because spec.timeZone is not set"}.`
  }
  if (object.apiVersion !== 'v1' || object.kind !== 'Service') return undefined
  const { type, ports: [port] = [] } = (object as Service).spec
  if (type === 'NodePort')
    return `From outside the cluster, connect to a node's address on port ${port?.nodePort}. Port ${port?.port} works only inside the cluster.`
  if (type !== 'ClusterIP') return undefined
  return `A ClusterIP Service is reachable only inside the cluster. For outside clients, use an Ingress, or the type NodePort or LoadBalancer.`
}
