// What a takeover changes for the objects of a cluster, and what blocks it. Pure.
import { counted, listText } from '../../../base/index.ts'
import { DaemonSet } from '../../../kube/api/generated/apps.ts'
import { ConfigMap, Node, PersistentVolume, Pod } from '../../../kube/api/generated/core.ts'
import { claimText } from '../../../kube/api/objects/local-volumes.ts'
import { isActive, isReady } from '../../../kube/api/objects/pods.ts'
import { keyOf, type KubeObject } from '../../../kube/api/objects/resource.ts'
import { KUBERNETES_VERSION } from '../../../kube/api/version.ts'
import { verdictsOf } from '../../../kube/health/finding.ts'
import { KUBELET_DIR } from '../../../kube/node/volumes/paths.ts'
import { isWithin } from '../../../os/index.ts'
import { converted, type TakeoverObjectConversion } from './convert.ts'
import { folderVolumesIn, movable, pathOf, uninstallsIn } from './folder-volumes.ts'
import { judgeGuards } from './guards.ts'
import { allOf, oneOf, type TakeoverDistribution } from './origin.ts'
import type { HealthFinding } from '../../../base/health/finding.ts'

/** Older versions store kinds in forms that Keelson does not read. */
const OLDEST_MINOR = 28
const NETWORK_ADDONS = /^(antrea|calico|canal|cilium|kube-multus|kube-ovn|kube-router|weave-net)/
/** The plugins of the two distributions' own Corefiles. Keelson's DNS does what they do. */
const USUAL_PLUGINS = new Set(
  'cache errors health import kubernetes loadbalance log loop prometheus ready reload'.split(' '),
)
const USUAL_LINES = ['forward . /etc/resolv.conf', 'hosts /etc/coredns/NodeHosts', '.:53']
/** The types of PersistentVolume that Keelson's agent mounts. */
const MOUNTED = ['csi', 'hostPath', 'local', 'nfs'] as const

/** The findings that follow from the objects alone. */
export function differencesOf(
  objects: readonly KubeObject[],
  from: TakeoverDistribution,
  conversion: TakeoverObjectConversion,
): readonly HealthFinding[] {
  const after = converted(objects, conversion)
  const nodes = allOf(after, Node)
  return [
    judgeVersions(nodes),
    ...judgeNodes(nodes),
    ...judgeNetwork(after),
    ...judgeGuards(objects, from),
    ...judgeDns(objects),
    describeComponents(conversion),
    ...judgeVolumes(after, conversion),
    ...judgeDeleted(after, from),
    ...judgeShared(allOf(after, Pod).filter(isActive), conversion),
    ...judgePods(allOf(after, Pod).filter(isActive), from),
  ]
}

/** Whether Keelson can go on where these nodes' version of Kubernetes has stopped. */
export function judgeVersions(nodes: readonly Node[]): HealthFinding {
  const { ok, failure } = verdictsOf('version')
  const minorOf = (version: string): number => Number(/^v1\.(\d+)/.exec(version)?.[1])
  const newest = minorOf(KUBERNETES_VERSION)
  const versions = [...new Set(nodes.map(({ status }) => status.nodeInfo?.kubeletVersion ?? ''))]
  const old = versions.find((one) => minorOf(one) < OLDEST_MINOR)
  const young = versions.find((one) => minorOf(one) > newest)
  if (old !== undefined) {
    const message = `The cluster runs Kubernetes ${old}, and a takeover needs 1.${OLDEST_MINOR} or later.`
    return failure('VersionUnsupported', message, 'upgrade the cluster first')
  }
  if (young !== undefined) {
    const message = `The cluster runs Kubernetes ${young}, and Keelson serves the API of 1.${newest}.`
    return failure('VersionUnsupported', message, 'use a newer Keelson')
  }
  return ok(
    `The cluster runs Kubernetes ${versions.join(', ')}. Keelson serves the API of 1.${newest}.`,
  )
}

function judgeNodes(nodes: readonly Node[]): readonly HealthFinding[] {
  const down = nodes.filter((one) => !isReady(one)).map(({ metadata }) => metadata.name)
  if (down.length === 0) return []
  return [
    verdictsOf('machines').warning(
      'NodeNotReady',
      `These nodes are not ready: ${listText(down)}.`,
      'repair or delete them first, because a machine must run to be taken over',
    ),
  ]
}

function judgeNetwork(objects: readonly KubeObject[]): readonly HealthFinding[] {
  return allOf(objects, DaemonSet)
    .filter(({ metadata }) => NETWORK_ADDONS.test(metadata.name))
    .map(({ metadata }) =>
      verdictsOf('network').failure(
        'ForeignNetwork',
        `The DaemonSet ${keyOf(metadata)} belongs to a network add-on, and a takeover replaces only flannel.`,
        'move the cluster to flannel first',
      ),
    )
}

function judgeDns(objects: readonly KubeObject[]): readonly HealthFinding[] {
  const corefile = oneOf(objects, ConfigMap, 'kube-system/coredns')?.data?.['Corefile'] ?? ''
  const unusual = unusualLines(corefile)
  if (unusual.length === 0) return []
  return [
    verdictsOf('dns').failure(
      'CorefileEdited',
      `Keelson serves DNS itself, and does not read these lines of the Corefile: ${listText(unusual)}.`,
      'copy hosts, forwards and rewrites into the ConfigMap kube-system/coredns-custom, ' +
        'and pass --force',
    ),
  ]
}

/** The server blocks, plugins and host entries that a user has added. */
function unusualLines(corefile: string): readonly string[] {
  const unusual: string[] = []
  const open: string[] = []
  for (const text of corefile.split('\n')) {
    const line = text.replace(/#.*/, '').trim().replaceAll(/\s+/g, ' ')
    const head = line.replace(/ ?\{$/, '')
    const [word = ''] = head.split(' ')
    if (line === '}') open.pop()
    if (line === '' || line === '}') continue
    const isEntry = open.at(-1) === 'hosts' && /^[\d.]+$|:/.test(word)
    const isUsual = USUAL_PLUGINS.has(word) || USUAL_LINES.includes(head)
    if (isEntry || (open.length < 2 && !isUsual)) unusual.push(JSON.stringify(head))
    if (head !== line) open.push(word)
  }
  return unusual
}

function describeComponents({ removed }: TakeoverObjectConversion): HealthFinding {
  const names = [...removed]
    .filter(({ kind }) => kind === 'Deployment' || kind === 'DaemonSet')
    .map(({ metadata }) => metadata.name)
  const all = ['the control plane', ...names.toSorted()].join(', ')
  return verdictsOf('components').ok(`Keelson replaces these with parts of its own: ${all}.`)
}

/** `objects` are the converted ones, so their folder volumes are those that stay in place. */
function judgeVolumes(
  objects: readonly KubeObject[],
  { volumes }: TakeoverObjectConversion,
): readonly HealthFinding[] {
  const { ok, warning, failure } = verdictsOf('volumes')
  const inPlace = folderVolumesIn(objects).map((volume) => {
    const obstacle = movable(volume, objects)
    const message = `The volume of ${claimText(volume)} stays in ${pathOf(volume)}, where Keelson cannot back it up.`
    const remedy =
      typeof obstacle === 'string'
        ? `back it up yourself; Keelson cannot adopt it, because ${obstacle}`
        : `pass --adopt-volume ${volume.metadata.name} to move its files to Keelson's volumes; no program finds them at that path then, and the PersistentVolume must leave your manifests`
    return warning('VolumeStaysInPlace', message, remedy)
  })
  const unfit = allOf(objects, PersistentVolume).flatMap((volume) => {
    const problem = mountProblemOf(volume)
    if (problem === undefined) return []
    const message = `Keelson cannot mount the volume of ${claimText(volume)}: ${problem}.`
    return failure('VolumeUnsupported', message, 'move its data to a volume of a CSI driver')
  })
  const moved = `Keelson adopts ${counted(volumes.length, 'volume')}, and moves the files to its own folder.`
  return [...(volumes.length > 0 ? [ok(moved)] : []), ...inPlace, ...unfit]
}

/** Pods also mount the distribution's sockets and settings, which are nobody's data. */
function judgeDeleted(
  objects: readonly KubeObject[],
  from: TakeoverDistribution,
): readonly HealthFinding[] {
  const inline = allOf(objects, Pod)
    .flatMap(({ spec }) => spec.volumes ?? [])
    .flatMap(({ hostPath }) =>
      hostPath && /\/storage(\/|$)/.test(hostPath.path) ? hostPath.path : [],
    )
  const paths = [...folderVolumesIn(objects).flatMap((one) => pathOf(one) ?? []), ...inline]
  const deleted = [...new Set(paths.filter(uninstallsIn(objects, from)))]
  if (deleted.length === 0) return []
  return [
    verdictsOf('volumes').failure(
      'VolumeInOldFolder',
      `Keelson cannot adopt these folders, and uninstalling ${from} would delete them: ${listText(deleted)}.`,
      'move them elsewhere first, or pass --force and never uninstall it',
    ),
  ]
}

/** A pod that mounts all of the host or of /var/lib is a monitor, and still finds the files. */
function judgeShared(
  pods: readonly Pod[],
  { volumes }: TakeoverObjectConversion,
): readonly HealthFinding[] {
  return volumes.flatMap(({ name, node, path }) => {
    const overlaps = (other: string): boolean =>
      !isWithin('/var/lib', other) && (isWithin(path, other) || isWithin(other, path))
    const users = pods
      .filter(({ spec }) => spec.nodeName === node)
      .filter(({ spec }) =>
        spec.volumes?.some(({ hostPath }) => hostPath && overlaps(hostPath.path)),
      )
    if (users.length === 0) return []
    return verdictsOf('volumes').failure(
      'VolumeAlsoMounted',
      `The files of the volume ${name} move, so these pods would no longer find them in ${path}: ${listText(users.map(({ metadata }) => keyOf(metadata)))}.`,
      'let them mount the claim, or pass --force if they do not need the files',
    )
  })
}

function mountProblemOf(volume: PersistentVolume): string | undefined {
  const { spec } = volume
  if (MOUNTED.every((type) => spec[type] === undefined)) {
    return `its type is none of ${MOUNTED.join(', ')}`
  }
  if (pathOf(volume) === undefined) return undefined
  if (spec.volumeMode === 'Block') return 'it is a local block device'
  return spec.mountOptions?.length ? 'it is a folder with mountOptions' : undefined
}

function judgePods(pods: readonly Pod[], from: TakeoverDistribution): readonly HealthFinding[] {
  const { warning, failure } = verdictsOf('pods')
  const names = (isMeant: (pod: Pod) => boolean | undefined): string =>
    listText(pods.filter(isMeant).map(({ metadata }) => keyOf(metadata)))
  const scratch = names(({ spec }) => spec.volumes?.some(({ emptyDir }) => emptyDir))
  const once = names(({ spec }) => spec.restartPolicy === 'Never' && spec.nodeName !== undefined)
  const drivers = names(({ spec }) => {
    return spec.volumes?.some(({ hostPath }) => hostPath && isWithin(hostPath.path, KUBELET_DIR))
  })
  return [
    scratch &&
      warning(
        'EmptyDirEmptied',
        `All pods restart, and these get a new, empty emptyDir: ${scratch}.`,
        'copy what you need from those volumes first',
      ),
    once &&
      warning(
        'PodWillFail',
        `These pods have the restart policy Never, so they fail when they are stopped: ${once}.`,
        'wait until they have finished',
      ),
    // `kubeadm reset` follows a link at that path, and would delete Keelson's volumes.
    from === 'kubeadm' &&
      drivers &&
      failure(
        'KubeletFolderInUse',
        `These pods mount ${KUBELET_DIR}, which stays the stopped kubelet's folder: ${drivers}.`,
        "pass --force, and then set the kubelet's folder in their manifests to /var/lib/keelson",
      ),
  ].flatMap((finding) => finding || [])
}
