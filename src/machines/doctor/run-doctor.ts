import { existsSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { errorText, unlessThrown, UsageError } from '../../base/index.ts'
import { textOrEmpty } from '../../os/index.ts'
import { defaultAddress } from '../agent/host.ts'
import {
  FILES,
  readMemberRecord,
  readNodeRecord,
  type MachineNodeRecord,
} from '../layout/machine-dir.ts'
import { rangesOf } from '../process/member-flags.ts'
import { hostNetworks } from '../layout/ranges.ts'
import { inForce, NO_SETTINGS, overruled } from '../settings/cluster-values.ts'
import { DOCTOR_SETTINGS, type DoctorSettings } from '../settings/doctor.ts'
import { readMachineConfig } from '../settings/machine-config.ts'
import { refuseVoteOnly, urlOf, type MachineMemberRecord } from '../layout/machine.ts'
import { CONFIG_FILE } from '../settings/machine-paths.ts'
import { CONFIG_KEYS } from '../settings/machine.ts'
import { readSettings } from '../../base/settings/setting.ts'
import { planCgroups } from '../../os/isolation/cgroups.ts'
import { isRoot } from '../../os/isolation/namespaces.ts'
import { judgeNewRanges, judgeRanges } from './host-checks/addresses.ts'
import { gatherAgent, judgeAgent } from '../status/agent.ts'
import { isUpRunning, ownClusters } from '../find-cluster/index.ts'
import { gatherDisk, judgeDisk } from './host-checks/disk.ts'
import { isFault, verdictsOf } from '../../kube/health/finding.ts'
import { clientOf, gatherCertificates, gatherReach, judgeReach } from '../status/joined.ts'
import { checkHost, checkNewHost, checkVoterHost } from './host-checks/machine-checks.ts'
import { gatherKernel, judgeKernel, judgeResolver } from './host-checks/system.ts'
import { gatherTrials, judgeTrials } from './host-checks/trials.ts'
import { checkWithoutRoot } from './host-checks/rootless.ts'
import { checkForRealNodes, NOT_LINUX } from './host-checks/up-checks.ts'
import { judgeCertificates } from '../../store/health/certificates.ts'
import { readMetrics } from '../../store/health/read-metrics.ts'
import { checkStore, type EtcdClusterHealth } from '../../store/health/store.ts'
import { NOT_CHECKED, type HealthFinding, notChecked } from '../../base/health/finding.ts'

/** What was checked, and what was found. */
export interface DoctorReport {
  /** The command for which the host was checked, or `machine` if it belongs to a cluster. */
  readonly subject: 'up' | 'init' | 'join' | 'machine'
  readonly findings: readonly HealthFinding[]
  /** The file that `--bundle` has written. */
  readonly bundle?: string
}

/** `keelson doctor`: runs the checks that concern this host. */
export async function runDoctor(
  flags: DoctorSettings,
  tell: (progress: string) => void,
): Promise<DoctorReport> {
  const { subject, findings: found } = await diagnose(flags)
  const findings = [...found]
  const dir = resolve((subject === 'machine' ? await withConfig(flags) : flags).dataDir)
  if (flags.try) {
    if (subject !== 'machine')
      throw new UsageError(
        '--try needs root, on a machine that was set up with keelson init or keelson join',
      )
    refuseVoteOnly(await readMemberRecord(dir))
    tell('running the self-test, which starts pods; a check that fails takes 90 s or more')
    findings.push(...(await (await import('./self-test.ts')).proveMachine(dir, 'cluster')))
  }
  if (!flags.bundle) return { subject, findings }
  const bundle = resolve(
    `keelson-bundle-${new Date().toISOString().replace(/[-:]|\.\d+/g, '')}.tar.gz`,
  )
  await (await import('./bundle.ts')).writeBundle(bundle, dir, findings)
  tell(
    `wrote ${bundle}; it contains names and addresses from your cluster, so read it before you share it`,
  )
  return { subject, findings, bundle }
}

async function diagnose(flags: DoctorSettings): Promise<DoctorReport> {
  const subject = flags.for ?? (isRoot() ? 'init' : 'up')
  if (process.platform !== 'linux') return { subject, findings: [NOT_LINUX] }
  if (subject === 'up') {
    return { subject, findings: [...(await checkForUp(flags)), ...(await faultsOfUp(flags))] }
  }
  if (!isRoot()) {
    const { failure } = verdictsOf('user')
    return {
      subject,
      findings: [
        failure(
          'NotRoot',
          'Only root can check a host for keelson init or keelson join.',
          'run this command with sudo',
        ),
      ],
    }
  }
  const configured = await withConfig(flags)
  const dir = resolve(configured.dataDir)
  return existsSync(join(dir, FILES.ca))
    ? { subject: 'machine', findings: await checkMachine(dir, configured) }
    : { subject, findings: await checkForMachine(dir, configured, subject === 'init') }
}

/** Reads the config file as `init` and `join` do. */
async function withConfig({ config, given }: DoctorSettings): Promise<DoctorSettings> {
  const keys = await readMachineConfig(config ?? CONFIG_FILE, CONFIG_KEYS)
  if (keys === undefined && config !== undefined)
    throw new UsageError(`there is no config file ${config}`)
  return readSettings(DOCTOR_SETTINGS, { ...keys, ...given })
}

/** A machine that joins gets its cluster's ranges, which `join` itself compares with the host. */
async function checkForMachine(
  dir: string,
  flags: DoctorSettings,
  isFirst: boolean,
): Promise<HealthFinding[]> {
  const { given } = flags
  const wanted = {
    ...(given['cluster-cidr'] && { pods: flags.clusterCidr }),
    ...(given['service-cluster-ip-range'] && { services: flags.serviceClusterIpRange }),
  }
  // A missing `ip` is reported with the programs.
  const { finding, ranges } = judgeNewRanges(wanted, await hostNetworks().catch(() => []))
  const host = await checkNewHost({
    dir,
    ip: flags.nodeIp?.[0] ?? unlessThrown(defaultAddress),
    isMember: isFirst,
    podCidr: ranges?.pods ?? flags.clusterCidr,
    hostRuntime: given['runtime-endpoint'] && flags.runtimeEndpoint,
    flags,
  })
  return isFirst ? [...host, finding] : host
}

async function checkMachine(dir: string, given: DoctorSettings): Promise<HealthFinding[]> {
  const [member, node] = await Promise.all([readMemberRecord(dir), readNodeRecord(dir)])
  const certificates = judgeCertificates(gatherCertificates(dir), Date.now())
  const store = member && (await checkOwnStore(dir, member))
  const ofStore = store?.findings ?? []
  if (member?.isVoteOnly) return [...(await checkVoterHost(dir)), ...ofStore, ...certificates]
  const texts = overruled(DOCTOR_SETTINGS, given.given, inForce(node?.settings ?? NO_SETTINGS))
  const flags = { ...readSettings(DOCTOR_SETTINGS, texts), ...node }
  const ranges = member ? rangesOf(member.given) : { pods: flags.clusterCidr, services: '' }
  const hostRuntime = existsSync(join(dir, FILES.containerd)) ? undefined : flags.runtimeEndpoint
  const [host, networks, ofCluster] = await Promise.all([
    checkHost({ dir, isMember: member !== undefined, podCidr: ranges.pods, hostRuntime, flags }),
    hostNetworks().catch(() => []),
    // Without a quorum, each question to the API would only time out.
    store?.quorum === 'lost' ? ofStore : checkNode(dir, flags.rootDir, node),
  ])
  const ofMembers = store?.quorum === 'held' ? ofStore.filter(isFault) : []
  return [...host, ...judgeRanges(ranges, networks), ...ofMembers, ...ofCluster, ...certificates]
}

async function checkNode(
  dir: string,
  rootDir: string,
  node: MachineNodeRecord | undefined,
): Promise<HealthFinding[]> {
  const reach = await gatherReach(dir, rootDir)
  return [
    ...judgeReach(reach),
    ...(node ? judgeAgent(await gatherAgent(node, await clientOf(dir, reach))) : []),
  ]
}

/** It uses the member's own certificate, since a check must create no key. */
async function checkOwnStore(dir: string, { ip }: MachineMemberRecord): Promise<EtcdClusterHealth> {
  const own = urlOf(ip, 'client')
  const pair = textOrEmpty(join(dir, FILES.storeCertificate))
  const tls = { cert: pair, key: pair, ca: textOrEmpty(join(dir, FILES.storeKeys, 'ca.crt')) }
  const { withStore } = await import('../find-cluster/clients.ts')
  try {
    return await withStore({ endpoints: [own], tls }, (store) =>
      checkStore(store, {
        own,
        reachesAll: true,
        isMachine: true,
        readMetrics: (at) => readMetrics(at, tls),
      }),
    )
  } catch (error) {
    const finding = notChecked('members', errorText(error))
    return { findings: [finding], members: [], quorum: 'unknown' }
  }
}

/** What `status` finds broken or cannot check, if a cluster of `up` runs here. */
async function faultsOfUp({ dataDir, given }: DoctorSettings): Promise<readonly HealthFinding[]> {
  const [cluster] = await ownClusters(given['data-dir'] ? dataDir : undefined)
  if (cluster?.kind !== 'up' || !(await isUpRunning(cluster.dir))) return []
  const { readFaults } = await import('../status/status.ts')
  return (await readFaults(cluster)).filter((one) => isFault(one) || one.code === NOT_CHECKED)
}

/** The nodes of `up` have their own namespaces, so the host's ports and firewall do not matter. */
async function checkForUp({
  dataDir,
  given,
  resolvConf,
  clusterCidr,
}: DoctorSettings): Promise<HealthFinding[]> {
  const { ok, warning } = verdictsOf('cgroups')
  const [nodes, trials, { obstacle }, disk] = await Promise.all([
    checkForRealNodes(),
    gatherTrials(['containerd', 'runc', 'ip', 'nft'], clusterCidr),
    planCgroups(process.geteuid?.() ?? 0),
    gatherDisk(resolve(given['data-dir'] ? dataDir : '.')),
  ])
  return [
    judgeKernel(gatherKernel()),
    obstacle === undefined
      ? ok('Keelson can use cgroups to enforce the resource limits of containers.')
      : warning(
          'NoCgroups',
          `Keelson cannot enforce the resource limits of containers: ${obstacle}`,
          'start Keelson as root, or let systemd delegate cgroups to your user',
        ),
    ...nodes,
    ...(nodes.some(({ level }) => level === 'failure') ? [] : await checkWithoutRoot()),
    ...judgeTrials(trials),
    judgeResolver(resolvConf, textOrEmpty(resolvConf)),
    ...judgeDisk(disk, 0),
  ]
}
