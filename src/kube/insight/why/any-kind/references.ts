import type { StatefulSet } from '../../../api/generated/apps.ts'
import { ConfigMap } from '../../../api/generated/core.ts'
import { groupVersion } from '../../../api/kinds.ts'
import type { KubeObject, ObjectName, Resource } from '../../../api/objects/resource.ts'
import { referencesOf, type ObjectReferenceField } from '../../../api/references/index.ts'
import { kubectl, on, toFillIn } from '../commands.ts'
import type { DiagnosisClusterView } from '../evidence.ts'
import { findingOf, nameOf, suspect, via, type TracedFinding } from '../finding.ts'
import { keysOf } from '../fields.ts'
import { fixOf } from '../fixes/kinds.ts'
import { creation, withReferenceFix } from '../fixes/references.ts'
import { originOf } from '../objects/origin.ts'
import { isTypo, similarTo } from '../similar.ts'

/** The bindings of Kubernetes and of clouds name the accounts of components that may be absent. */
const PROVIDED = /^(system|keelson|eks|gce|kubeadm):|^kubernetes.io\/bootstrapping|^addonmanager\./
/** These need a Secret of another type than `generic`. */
const TYPED = /imagePullSecrets|tls/

/** The fields that name an object or a key which does not exist. */
export function referenceFindings(
  object: KubeObject,
  evidence: DiagnosisClusterView,
): readonly TracedFinding[] {
  const { name, labels = {} } = object.metadata
  const isProvided = [name, ...Object.keys(labels)].some((one) => PROVIDED.test(one))
  if (isProvided && object.kind.endsWith('RoleBinding')) return []
  return referencesOf(object)
    .filter(({ path }) => !isReplaced(object, path))
    .flatMap((reference) => {
      const found = evidence.ifAllowed(() => follow(object, reference, evidence))
      const finding = found && withReferenceFix(found, originOf(object, evidence), evidence)
      return (
        via(`${nameOf(object)} refers to ${reference.name} in ${reference.path}`, finding) ?? []
      )
    })
}

/** The finding of an object that is known not to exist, with the one that may have been meant. */
export function missing(
  resource: Resource,
  at: ObjectName,
  evidence: DiagnosisClusterView,
): TracedFinding {
  const { kind, plural } = resource
  const wanted = suspect(resource, at)
  const { namespace, name } = wanted
  const all = evidence.ifAllowed(() => evidence.list(resource, namespace)) ?? []
  const near = similarTo(
    name,
    all.map(({ metadata }) => metadata.name),
  )
  // With a similar name, the objects do not tell whether the reference or the object is wrong.
  const fix = near ? undefined : creation(kind, namespace, name)
  const where = namespace === undefined ? '' : ` in the namespace ${namespace}`
  return findingOf(
    `${kind.replace('PersistentVolumeClaim', 'Claim')}Missing`,
    `The ${kind} ${name} does not exist${where}${near ? `, but ${near} does` : ''}.`,
    {
      subject: { kind, name },
      fix,
      look: fix ? undefined : kubectl(namespace, 'get', plural),
      suspects: [wanted],
    },
  )
}

function follow(
  object: KubeObject,
  reference: ObjectReferenceField,
  evidence: DiagnosisClusterView,
): TracedFinding | undefined {
  const { group, kind, namespace, name, keys } = reference
  const resource = evidence.discover().resources.find((one) => {
    return (
      one.kind === kind && (group === undefined || groupVersion(one.apiVersion).group === group)
    )
  })
  if (resource === undefined) return unknownKind(object, reference, evidence)
  if (resource.isNamespaced && namespace === undefined) return undefined
  const found = evidence.get(resource, reference)
  if (found === undefined) {
    const finding = missing(resource, reference, evidence)
    return TYPED.test(reference.path) ? { ...finding, fix: undefined } : finding
  }
  if (keys.length === 0) return undefined
  if (kind !== ConfigMap.kind) return evidence.skip(`the keys of ${kind}s`)
  const key = keys.find((one) => !keysOf(found).includes(one))
  return key === undefined ? undefined : keyMissing(found, kind, name, key)
}

/** A key that a ConfigMap or a Secret in an object's namespace lacks. */
export function keyMissing(
  { metadata }: KubeObject,
  kind: string,
  name: string,
  key: string,
): TracedFinding {
  const at = { namespace: metadata.namespace, name }
  const isConfig = kind === ConfigMap.kind
  const change = JSON.stringify({ [isConfig ? 'data' : 'stringData']: { [key]: 'VALUE' } })
  return findingOf('KeyMissing', `The ${kind} ${name} has no key ${key}.`, {
    subject: { kind, name, part: key },
    fix: fixOf(
      'addKey',
      toFillIn(
        on({ apiVersion: 'v1', kind, metadata: at }, 'patch', '-p', change),
        `VALUE with the value for ${key}`,
      ),
    ),
    suspects: isConfig ? [suspect(ConfigMap, at)] : [],
  })
}

function unknownKind(
  object: KubeObject,
  { group, kind }: ObjectReferenceField,
  evidence: DiagnosisClusterView,
): TracedFinding | undefined {
  const { resources, unavailable } = evidence.discover()
  const near = resources.find((one) => isTypo(one.kind, kind))
  const isDown = unavailable.some((version) => version.startsWith(`${group}/`))
  // Without a group, `kind` may be a word of the operator's own.
  if (isDown || (group === undefined && !near)) return evidence.skip(`references to a ${kind}`)
  const where = group === undefined ? '' : ` in the group "${group}"`
  const hint = near ? `; the server has ${near.kind} in ${near.apiVersion}` : ''
  return findingOf(
    'KindUnknown',
    `The kind ${kind}, which ${nameOf(object)} names, does not exist${where}${hint}.`,
  )
}

/** A StatefulSet's claim template takes the place of the volume of its name. */
function isReplaced(object: KubeObject, path: string): boolean {
  const [, at] = /^spec\.template\.spec\.volumes\[(\d+)/.exec(path) ?? []
  if (at === undefined || object.kind !== 'StatefulSet') return false
  const { template, volumeClaimTemplates = [] } = (object as StatefulSet).spec
  const { name } = template.spec.volumes?.[Number(at)] ?? {}
  return volumeClaimTemplates.some(({ metadata }) => metadata.name === name)
}
