import { isSecret } from '../../../api/history/hide-values.ts'
import { entryOf, partOf, textIn } from '../../../api/json.ts'
import { asJson, keyOf, splitKey, type KubeObject } from '../../../api/objects/resource.ts'
import { inTurns } from '../../../client/in-turns.ts'
import type { KubeClient } from '../../../client/kube-client.ts'
import type { JsonObject } from '../../../../proto/index.ts'
import type { PlanClusterObjectsCopy } from '../copy.ts'
import { refText, type PlanProposedChange } from '../model/index.ts'
import { about } from '../report/unknowns.ts'
import { droppedFrom, identityOf, installedReleases, instanceOf, releaseOf } from './releases.ts'
import { secretsOfNoChart } from './releases.ts'
import {
  isOfCrdsFolder,
  placedRef,
  toolBlock,
  type ResolvedManifest,
  type PlannedHelmOrKubectlWrites,
} from './script.ts'

/** A manifest, and the object that it would change. */
interface ManifestWithLiveObject {
  readonly placed: ResolvedManifest
  readonly live: KubeObject | undefined
}

/** What `helm upgrade --install` writes. Manifests that are from no chart stay as they are. */
export async function chartScript(
  real: KubeClient,
  copy: PlanClusterObjectsCopy,
  all: readonly ResolvedManifest[],
  change: PlanProposedChange,
): Promise<PlannedHelmOrKubectlWrites> {
  const { release, namespace = 'default', isPartial = false } = change
  const isOfChart = ({ manifest }: ResolvedManifest): boolean =>
    (release ?? manifest.source) !== undefined
  if (!all.some(isOfChart)) {
    const unknowns = about(
      matchesOf(all, copy).flatMap(({ live }) => (live && releaseOf(live)) ?? []),
      (list) => `If this upgrades the Helm release ${list}, pass --release to see what it deletes.`,
    )
    return { placed: all, blocks: [], unknowns }
  }
  const matches = matchesOf(
    all.filter((one) => isOfChart(one) && !isHook(one) && !isOfCrdsFolder(one)),
    copy,
  )
  const installed = installedReleases(copy)
  const releases =
    release === undefined
      ? releasesOf(matches, namespace).filter((one) => installed.has(one))
      : [keyOf({ namespace, name: release })]
  const upgraded = releases.filter((one) => installed.has(one))
  const isUpgrade = upgraded.length > 0
  const [owner] = isUpgrade || release === undefined ? [] : releasesOf(matches, namespace)
  if (owner !== undefined && installed.has(owner)) {
    throw new Error(`there is no release ${releases.join()}, and these objects belong to ${owner}`)
  }
  // An object that becomes a hook leaves the release. Nothing tells whether a Secret was one.
  const staying = all.filter((one) => !isHook(one) || isSecret(one.manifest))
  const drops = await inTurns(isPartial ? [] : upgraded, (one) =>
    droppedFrom(real, copy, one, staying),
  )
  const others = isUpgrade
    ? []
    : [...installed].filter((one) => splitKey(one).namespace === namespace)
  // Argo CD and `helm template | kubectl apply` leave none of Helm's marks.
  const isRendered = releases.length === 0 && matches.some(isFromRendering)
  const owners = releases.length > 0 ? releases : releasesOf(matches, namespace)
  const foreign = [
    ...matches.filter((one) => isForeign(one, owners)),
    ...(isUpgrade ? [] : await foreignSecrets(real, matches)),
  ]
  return {
    isChart: true,
    placed: all
      .filter((one) => !isUpgrade || !isOfCrdsFolder(one))
      .flatMap((one) =>
        isOfChart(one) && isHook(one) ? runsOf(one, isUpgrade ? 'upgrade' : 'install') : one,
      ),
    dropped: isPartial ? undefined : drops.flatMap(({ targets }) => targets),
    unlistedIn: drops.flatMap(({ unlistedIn }) => unlistedIn),
    blocks: (isRendered ? [] : foreign).map(({ placed }) =>
      toolBlock(placed, 'Helm refuses it, because it exists and does not belong to this release'),
    ),
    unknowns: [
      ...drops.flatMap(({ unknowns }) => unknowns),
      ...about(
        (isRendered ? foreign : []).map(({ placed }) => refText(placedRef(placed))),
        (list) =>
          'The plan assumes that another tool applies this chart. ' +
          `Helm itself would refuse ${list}.`,
      ),
      ...about(
        others,
        (list) =>
          `The plan assumes that this is a new release. If it upgrades ${list}, pass --release.`,
      ),
    ],
  }
}

function matchesOf(
  all: readonly ResolvedManifest[],
  { parts }: PlanClusterObjectsCopy,
): readonly ManifestWithLiveObject[] {
  const objects = parts.flatMap((part) => part.objects)
  const known = new Map(objects.map((one) => [identityOf(one, one.metadata), one]))
  return all.map((placed) => ({ placed, live: known.get(identityOf(placed.manifest, placed.at)) }))
}

/** `helm template` does not print the release. If all objects get new names, only labels tell. */
function releasesOf(
  matches: readonly ManifestWithLiveObject[],
  namespace: string,
): readonly string[] {
  const owners = matches.flatMap(({ placed, live }) => {
    if (live === undefined) return []
    const was = instanceOf(asJson(live))
    const is = instanceOf(placed.manifest.object)
    return was && is && was !== is ? [] : (releaseOf(live) ?? [])
  })
  // A release elsewhere may own a ClusterRole of the same name.
  const places = new Set([namespace, ...matches.flatMap(({ placed }) => placed.at.namespace ?? [])])
  const near = owners.filter((one) => places.has(splitKey(one).namespace ?? ''))
  if (near.length > 0) return [...new Set(near)]
  // A ServiceMonitor has the label of the release that is to read it.
  const names = matches
    .filter(({ placed }) => !placed.manifest.apiVersion.includes('.'))
    .flatMap(({ placed }) => instanceOf(placed.manifest.object) || [])
  return [...new Set(names)].map((name) => keyOf({ namespace, name }))
}

/** Whether an object has the labels of a chart or the marks of Argo CD, and no release. */
function isFromRendering({ live }: ManifestWithLiveObject): boolean {
  if (live === undefined || releaseOf(live) !== undefined) return false
  const { labels = {}, annotations = {}, managedFields = [] } = live.metadata
  return (
    'helm.sh/chart' in labels ||
    [labels['app.kubernetes.io/managed-by'], labels['heritage']].includes('Helm') ||
    'argocd.argoproj.io/tracking-id' in annotations ||
    managedFields.some(({ manager }) => manager?.startsWith('argocd'))
  )
}

/** The Secrets that an install would find in its way. */
async function foreignSecrets(
  real: KubeClient,
  matches: readonly ManifestWithLiveObject[],
): Promise<ManifestWithLiveObject[]> {
  const existing = matches.filter(({ placed, live }) => live && isSecret(placed.manifest))
  const namespaces = [...new Set(existing.flatMap(({ placed }) => placed.at.namespace ?? []))]
  const keys = (await inTurns(namespaces, (one) => secretsOfNoChart(real, one))).flat()
  return existing.filter(({ placed }) => keys.includes(keyOf(placed.at)))
}

function isForeign({ live }: ManifestWithLiveObject, releases: readonly string[]): boolean {
  // The copy has only the names of Secrets, and of namespaces that the user may not read.
  if (live === undefined || live.metadata.resourceVersion === '') return false
  return !releases.includes(releaseOf(live) ?? '')
}

function annotationsOf({ manifest }: ResolvedManifest): JsonObject {
  return partOf(partOf(manifest.object, 'metadata'), 'annotations')
}

function isHook(placed: ResolvedManifest): boolean {
  return 'helm.sh/hook' in annotationsOf(placed)
}

/** A hook once for each phase in which it runs. A test runs in none. */
function runsOf(
  placed: ResolvedManifest,
  verb: 'install' | 'upgrade',
): readonly ResolvedManifest[] {
  const annotations = annotationsOf(placed)
  const wordsIn = (name: string): readonly string[] | null =>
    textIn(annotations, name)
      .toLowerCase()
      .match(/[\w-]+/g)
  const weight = Number(entryOf(annotations, 'helm.sh/hook-weight')) || 0
  const deletePolicies = wordsIn('helm.sh/hook-delete-policy') ?? ['before-hook-creation']
  return (['pre', 'post'] as const)
    .filter((phase) => wordsIn('helm.sh/hook')?.includes(`${phase}-${verb}`))
    .map((phase) => ({ ...placed, hook: { phase, weight, deletePolicies } }))
}
