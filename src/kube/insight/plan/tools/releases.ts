// Which objects belong to a Helm release.
import { Secret } from '../../../api/generated/core.ts'
import { partOf, textIn } from '../../../api/json.ts'
import { builtInKinds, groupVersion } from '../../../api/kinds.ts'
import { exactText } from '../../../api/numbers/exact-json.ts'
import { controllerOf } from '../../../api/objects/owners.ts'
import {
  isDeleting,
  keyOf,
  splitKey,
  type KubeObject,
  type ObjectName,
} from '../../../api/objects/resource.ts'
import { inTurns } from '../../../client/in-turns.ts'
import type { KubeClient } from '../../../client/kube-client.ts'
import type { UserNamedObject } from '../../../client/target.ts'
import type { JsonObject } from '../../../../proto/index.ts'
import { listed, objectsIn, secretsIn, type PlanClusterObjectsCopy } from '../copy.ts'
import { refText } from '../model/index.ts'
import { refOf } from '../report/course.ts'
import { about } from '../report/unknowns.ts'
import type { ResolvedManifest } from './script.ts'

const MANAGED = 'app.kubernetes.io/managed-by=Helm'
const INSTANCE = 'app.kubernetes.io/instance'

/** The objects that an upgrade deletes. */
export interface HelmUpgradeDeletions {
  readonly targets: readonly UserNamedObject[]
  /** The release's namespace, if the user may not list its Secrets. */
  readonly unlistedIn: readonly string[]
  readonly unknowns: readonly string[]
}

/** The same for an object in all versions of its kind. */
export function identityOf(
  { apiVersion, kind }: Pick<KubeObject, 'apiVersion' | 'kind'>,
  at: ObjectName,
): string {
  return `${kind}.${groupVersion(apiVersion).group} ${keyOf(at)}`
}

/** As `namespace/name`. */
export function releaseOf({ metadata: { annotations = {} } }: KubeObject): string | undefined {
  const name = annotations['meta.helm.sh/release-name']
  return name && keyOf({ namespace: annotations['meta.helm.sh/release-namespace'], name })
}

/** The name of the release by the labels that most charts set, or else ''. */
export function instanceOf(object: JsonObject): string {
  const labels = partOf(partOf(object, 'metadata'), 'labels')
  return textIn(labels, INSTANCE) || textIn(labels, 'release')
}

/** The releases that have a record or an object. What an uninstall has kept does not count. */
export function installedReleases({ parts }: PlanClusterObjectsCopy): ReadonlySet<string> {
  const recorded = objectsIn(parts, Secret).flatMap(({ metadata }) => {
    const name = /^sh\.helm\.release\.v1\.(.+)\.v\d+$/.exec(metadata.name)?.[1]
    return name === undefined ? [] : keyOf({ ...metadata, name })
  })
  const objects = parts.flatMap((part) => part.objects).filter(isPrunable)
  return new Set([...recorded, ...objects.flatMap((one) => releaseOf(one) ?? [])])
}

/** The objects of a release that the manifests lack. */
export async function droppedFrom(
  real: KubeClient,
  copy: PlanClusterObjectsCopy,
  release: string,
  placed: readonly ResolvedManifest[],
): Promise<HelmUpgradeDeletions> {
  const named = new Set(placed.map(({ manifest, at }) => identityOf(manifest, at)))
  const isLacking = (one: KubeObject): boolean => !named.has(identityOf(one, one.metadata))
  const uncopied = await inTurns(
    copy.skipped.filter(({ kind }) => kind !== 'Event'),
    async (resource) => ({
      resource,
      objects: (await listed(real, resource, { labelSelector: MANAGED })) ?? [],
    }),
  )
  const parts = [...copy.parts, ...uncopied].map(({ resource, objects }) => ({
    resource,
    objects: objects.filter((one) => releaseOf(one) === release && isPrunable(one)),
  }))
  const { own, unclear } = await secretsOf(real, copy, release)
  const secrets = own.filter((one) => isLacking(one) && !mayBeOperated(one, placed))
  const spared = [...own, ...unclear].filter((one) => isLacking(one) && !secrets.includes(one))
  const targets = [...parts, { resource: Secret, objects: secrets }].flatMap(
    ({ resource, objects }) =>
      objects
        .filter(isLacking)
        .map(({ metadata: { namespace, name } }) => ({ resource, namespace, name })),
  )
  const { namespace = '' } = splitKey(release)
  const isListed = copy.parts.some(
    ({ resource, namespaces }) => resource === Secret && namespaces?.includes(namespace),
  )
  const unlistedIn = isListed ? [] : [namespace]
  const unknowns = [
    ...about(
      unlistedIn,
      () => `You may not list Secrets, so those that Helm deletes from ${release} are not shown.`,
    ),
    ...about(
      targets.length > 0 ? [release] : [],
      (name) =>
        `The plan assumes that the manifests are the whole release ${name}, ` +
        'so Helm deletes the objects that they lack. If they are only a part of it, ' +
        'pass --partial.',
    ),
    ...about(
      secrets.map(refOf).map(refText),
      (list) => `A Secret's annotations are not read, so a resource policy may keep ${list}.`,
    ),
    ...about(
      spared.map(refOf).map(refText),
      (list) => `A Secret's annotations are not read, so Helm may also delete ${list}.`,
    ),
  ]
  return { targets, unlistedIn, unknowns }
}

/** Controllers copy Helm's annotations to what they make, as from a Deployment to a ReplicaSet. */
function isPrunable(object: KubeObject): boolean {
  const { annotations = {} } = object.metadata
  const isKept = annotations['helm.sh/resource-policy'] === 'keep' || 'helm.sh/hook' in annotations
  // An operator may adopt a chart's claim, and Helm still deletes it.
  const isHelms =
    controllerOf(object) === undefined ||
    object.metadata.managedFields?.some(({ manager }) => manager === 'helm') === true
  return isHelms && !isKept && !isDeleting(object)
}

/** The Secrets of a namespace that no chart has made, as `namespace/name`. */
export async function secretsOfNoChart(real: KubeClient, namespace: string): Promise<string[]> {
  const secrets = await secretsIn(real, { namespace, labelSelector: MANAGED.replace('=', '!=') })
  return (secrets ?? []).map(({ metadata }) => keyOf(metadata))
}

/** A table has no labels, but can be selected by them. */
async function secretsOf(
  real: KubeClient,
  copy: PlanClusterObjectsCopy,
  release: string,
): Promise<Record<'own' | 'unclear', readonly KubeObject[]>> {
  const { namespace, name } = splitKey(release)
  const having = async (labels: string): Promise<readonly KubeObject[]> =>
    (await secretsIn(real, { namespace, labelSelector: `${MANAGED},${labels}` })) ?? []
  const own = [
    ...(await having(`${INSTANCE}=${name}`)),
    ...(await having(`!${INSTANCE},release=${name}`)),
  ]
  const unclear = await having(`!${INSTANCE},!release`)
  const isAlone = [...installedReleases(copy)].every(
    (one) => one === release || splitKey(one).namespace !== namespace,
  )
  return isAlone ? { own: [...own, ...unclear], unclear: [] } : { own, unclear }
}

/** An operator may give the labels of a custom object to the Secret that the object names. */
function mayBeOperated({ metadata }: KubeObject, placed: readonly ResolvedManifest[]): boolean {
  return placed
    .filter(({ manifest }) => !builtInKinds().some(({ kind }) => kind === manifest.kind))
    .some(({ manifest }) => exactText(manifest.object).includes(`"${metadata.name}"`))
}
