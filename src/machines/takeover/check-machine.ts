// The check of this machine before a takeover. It changes nothing.
import { tmpdir } from 'node:os'
import { errorText } from '../../base/index.ts'
import {
  Node,
  PersistentVolume,
  PersistentVolumeClaim,
  Pod,
} from '../../kube/api/generated/core.ts'
import { isReady } from '../../kube/api/objects/pods.ts'
import type { KubeClient } from '../../kube/client/kube-client.ts'
import { verdictsOf } from '../../kube/health/finding.ts'
import { assertRoot } from '../agent/host.ts'
import { isAnswering } from '../containerd/own-containerd.ts'
import { clashesOf, givenRanges, rangesGiven } from '../layout/ranges.ts'
import { k3sRegistries, nodePartOf } from '../like-k3s/k3s-settings.ts'
import { memberGivenOf } from '../process/member-flags.ts'
import { INIT_SETTINGS } from '../settings/machine.ts'
import { readSettings, type GivenSettingTexts } from '../../base/settings/setting.ts'
import { judgeVersions } from './objects/differences.ts'
import type { TakeoverFolderVolume } from './objects/folder-volumes.ts'
import { allOf, rangesIn, type TakeoverDistribution } from './objects/origin.ts'
import { apiNamesOf, judgeAdminCertificate } from './certificates.ts'
import { checkOwnHost, checkRoom, judgeFolders } from './check-host.ts'
import { checkObjects, conversionOf } from './check-objects.ts'
import { judgeUnfinished, readJournal, type TakeoverJournal } from './journal.ts'
import { judgeUnused } from './k3s-machine.ts'
import { apiOwner, nodeAccessOf, withWorkingUrl, type TakeoverNodeAccess } from './node-access.ts'
import type {
  TakeoverSourceMachine,
  TakeoverSourceControlPlane,
  TakeoverServerAddress,
} from './old-machine.ts'
import { CNI_CONF_DIR, networksBeside } from './old-network.ts'
import { memberHostsOf, readOldCluster } from './old-store.ts'
import { signOfUninstall, surveyMachine } from './survey.ts'
import type { HealthFinding } from '../../base/health/finding.ts'

/**
 * `--force` overrides no other failure: a takeover would lose data at once, or could not finish.
 */
const FORCIBLE = new Set([
  'CorefileEdited',
  'FirewallBlocksPods',
  'GuardIgnored',
  'KubeletFolderInUse',
  'PoliciesEnforced',
  'RoomLacking',
  'VolumeAlsoMounted',
  'VolumeInOldFolder',
  'VolumeUnsupported',
  'WorkloadWouldFail',
])

/** What the user asks for. */
export interface TakeoverCheckRequest {
  /** Flags of `keelson init`, which replace the old cluster's settings. */
  readonly given: GivenSettingTexts
  readonly adopted: readonly string[]
}

/** A machine whose takeover can begin, unless a finding blocks it. */
export interface CheckedTakeoverMachine {
  readonly old: TakeoverSourceMachine
  readonly node: TakeoverNodeAccess
  readonly ip: string
  readonly servers: readonly TakeoverServerAddress[]
  /** False on a worker of k3s that has restarted after its server moved, and so runs nothing. */
  readonly hasRuntime: boolean
  /** The flags of `init` or `join`. */
  readonly given: GivenSettingTexts
}

/** The failures that stop a takeover. */
export function blockersIn(
  findings: readonly HealthFinding[],
  isForced: boolean,
): readonly HealthFinding[] {
  return findings.filter(
    ({ level, code }) => level === 'failure' && !(isForced && FORCIBLE.has(code)),
  )
}

/** There is no `fit` if a failure has cut the check short. */
export async function checkMachine(
  request: TakeoverCheckRequest,
): Promise<{ readonly findings: readonly HealthFinding[]; readonly fit?: CheckedTakeoverMachine }> {
  assertRoot()
  const journal = await readJournal()
  if (journal !== undefined)
    return { findings: [judgeUnfinished(journal) ?? (await judgeMoved(journal))] }
  const { old: found, findings: surveyed } = await surveyMachine()
  if (blockersIn(surveyed, true).length > 0) return { findings: surveyed }
  const { ok, failure } = verdictsOf('layout')
  const old = await withWorkingUrl(found)
  const node = await nodeAccessOf(old)
  const object = await node.client.get(Node, { name: node.name }).catch(errorText)
  const ips = typeof object === 'object' ? internalIpsOf(object) : []
  const [ip] = ips
  if (typeof object !== 'object' || ip === undefined) {
    const cause = typeof object === 'string' ? object : 'the API has no such Node with an address'
    const message = `The node ${node.name} cannot be read at ${node.access.url}: ${cause}.`
    const down = failure(
      'OldClusterDown',
      message,
      `start ${old.unit} here and on the server, or wait until the server's takeover has ended`,
    )
    return { findings: [...surveyed, down] }
  }
  const own = {
    'cni-conf-dir': [CNI_CONF_DIR],
    ...old.given,
    name: [node.name],
    'node-ip': [ips.join()],
  }
  const server = old.server && (await checkServer(old, old.server, own, request))
  const given = server?.given ?? { ...nodePartOf(own), ...request.given }
  const stray = Object.keys(request.given).find((name) => !server && !(name in nodePartOf(given)))
  if (stray !== undefined) throw new Error(`--${stray} has an effect only on the server`)
  const flags = readSettings(INIT_SETTINGS, given)
  const volumes =
    server?.volumes.filter((one) => one.node === node.name) ??
    (await volumesInUse(node.client, object, old.distribution))
  const hasRuntime =
    (await isAnswering(old.runtimeSocket)) || (await apiOwner(node.client)) !== 'keelson'
  const servers = server?.servers ?? []
  const several = `one of ${servers.length} servers`
  const role = server ? (servers.length > 0 ? several : 'the server') : 'a worker'
  const untried =
    old.distribution === 'k3s'
      ? ' A takeover was tested only on a likeness of k3s, never on a real one.'
      : ''
  const findings = [
    ok(`The machine ${node.name} is ${role} of ${old.distribution}.${untried}`),
    ...surveyed,
    ...(old.registriesFile ? judgeUnused((await k3sRegistries(old.registriesFile)).unused) : []),
    ...(server?.findings ?? [judgeVersions([object])]),
    ...judgeBinding(old, ip),
    ...judgeFolders(old, flags),
    ...(await checkOwnHost(old, flags)),
    ...(await checkRoom(old, flags, volumes, !hasRuntime)),
  ]
  return { findings, fit: { old, node, ip, servers, hasRuntime, given } }
}

async function judgeMoved({ old }: TakeoverJournal): Promise<HealthFinding> {
  const way =
    (await signOfUninstall(old)) === undefined
      ? 'Run keelson takeover back to return it.'
      : `It cannot return, because ${old.distribution} has been uninstalled.`
  return verdictsOf('layout').ok(
    `This machine has moved from ${old.distribution} to Keelson, and keelson status shows whether it is healthy. ${way}`,
  )
}

function internalIpsOf({ status }: Node): readonly string[] {
  return (status.addresses ?? []).flatMap(({ type, address }) =>
    type === 'InternalIP' ? address : [],
  )
}

/** A worker may read only the volumes of its own pods. */
async function volumesInUse(
  client: KubeClient,
  node: Node,
  from: TakeoverDistribution,
): Promise<readonly TakeoverFolderVolume[]> {
  const { items } = await client.list(Pod, { fieldSelector: `spec.nodeName=${node.metadata.name}` })
  const volumes = new Map<string, PersistentVolume>()
  for (const {
    metadata: { namespace },
    spec,
  } of items) {
    for (const name of (spec.volumes ?? []).flatMap(
      (one) => one.persistentVolumeClaim?.claimName ?? [],
    )) {
      const { volumeName = '' } =
        (await client.get(PersistentVolumeClaim, { namespace, name }))?.spec ?? {}
      const volume = volumeName && (await client.get(PersistentVolume, { name: volumeName }))
      if (volume) volumes.set(volumeName, volume)
    }
  }
  const tied = [...volumes.values()].filter(({ spec }) => spec.nodeAffinity !== undefined)
  return conversionOf([node, ...tied], from, []).volumes
}

function judgeBinding({ server }: TakeoverSourceMachine, ip: string): readonly HealthFinding[] {
  if ((server?.bindAddress ?? ip) === ip) return []
  const message = `The API listens only on ${server?.bindAddress}, and Keelson's would listen on ${ip}.`
  const advice = 'pass --force if that address is safe, and then update your kubeconfigs'
  return [verdictsOf('access').failure('GuardIgnored', message, advice)]
}

async function checkServer(
  { distribution }: TakeoverSourceMachine,
  server: TakeoverSourceControlPlane,
  own: GivenSettingTexts,
  { given: typed, adopted }: TakeoverCheckRequest,
): Promise<
  Pick<CheckedTakeoverMachine, 'given' | 'servers'> & {
    findings: readonly HealthFinding[]
    volumes: readonly TakeoverFolderVolume[]
  }
> {
  const cluster = await readOldCluster(server, 'running', tmpdir())
  const { servers, findings } = serversAt(await memberHostsOf(server), allOf(cluster.objects, Node))
  const certified = await apiNamesOf(server, cluster.objects)
  const names = [...certified, ...servers.map(({ name }) => name), ...(own['tls-san'] ?? [])]
  const { pods, services } = { ...rangesIn(cluster.objects, distribution), ...givenRanges(own) }
  const ranges = pods === undefined || services === undefined ? undefined : { pods, services }
  const given = {
    ...own,
    ...(ranges && rangesGiven(ranges)),
    ...typed,
    'tls-san': [[...new Set([...names, ...(typed['tls-san'] ?? [])])].join()],
  }
  const flags = readSettings(INIT_SETTINGS, given)
  await memberGivenOf(flags)
  return {
    servers,
    findings: [
      ...findings,
      ...(await checkObjects(cluster, distribution, adopted)),
      ...(await checkRanges(given)),
      ...judgeAdminCertificate(server, flags.dataDir),
    ],
    given,
    volumes: conversionOf(cluster.objects, distribution, adopted).volumes,
  }
}

/**
 * Each member of etcd must stop, or the old cluster would go on without the machines that moved.
 */
function serversAt(
  hosts: readonly string[],
  nodes: readonly Node[],
): {
  readonly servers: readonly TakeoverServerAddress[]
  readonly findings: readonly HealthFinding[]
} {
  const servers: TakeoverServerAddress[] = []
  const findings: HealthFinding[] = []
  for (const ip of hosts.length > 1 ? hosts : []) {
    const node = nodes.find((one) => internalIpsOf(one).includes(ip))
    if (node !== undefined && isReady(node)) servers.push({ name: node.metadata.name, ip })
    else {
      const message = `The member of etcd at ${ip} is not on a node that is ready.`
      const advice = 'repair that server, or remove it from the cluster and from etcd'
      findings.push(verdictsOf('machines').failure('ServerNotReady', message, advice))
    }
  }
  return { servers: servers.toSorted((a, b) => (a.name < b.name ? -1 : 1)), findings }
}

async function checkRanges(given: GivenSettingTexts): Promise<readonly HealthFinding[]> {
  const { failure } = verdictsOf('network')
  const { pods, services } = givenRanges(given)
  if (pods === undefined || services === undefined) {
    const message = 'The cluster does not say which ranges its pods and Services have.'
    return [failure('RangeUnusable', message, 'pass --cluster-cidr and --service-cluster-ip-range')]
  }
  return clashesOf({ pods, services }, await networksBeside(pods)).map((clash) =>
    failure('RangeUnusable', `The cluster's ${clash}.`, 'remove that route first'),
  )
}
