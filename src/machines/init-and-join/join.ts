// `keelson join`, from its line to a machine that can start. A machine that has joined needs no
// token.
import { join } from 'node:path'
import { UsageError } from '../../base/index.ts'
import { ConfigMap } from '../../kube/api/generated/core.ts'
import { SETTINGS } from '../../kube/api/objects/revocations.ts'
import { hasStatus } from '../../kube/client/kube-client.ts'
import { realClock, textOrEmpty } from '../../os/index.ts'
import { prepareMachine } from '../agent/host.ts'
import type { JoinSettings } from '../settings/machine.ts'
import { givenBy } from '../../base/settings/setting.ts'
import {
  commandClient,
  discoverCa,
  hasCa,
  withToken,
  type DiscoveredApiServer,
} from '../layout/discovery.ts'
import { fetchBundle, unpackBundle, type MemberKeyBundle } from '../process/key-bundle.ts'
import { FILES, readCa, readPair, writeMachine } from '../layout/machine-dir.ts'
import type { MachineRecord, MachineWithMember } from '../layout/machine.ts'
import { rangesOf } from '../process/member-flags.ts'
import { apiAddressOf, checkNewMember, claimNewMachine, prepare, withMember } from './prepare.ts'
import type { PreparedMachine } from '../process/open-machine.ts'
import type { MachineSetupFlags } from './prepare.ts'
import { readRanges } from '../layout/published.ts'
import { assertFree } from '../layout/ranges.ts'
import { expiryOf } from '../certificates/renewal.ts'
import { withSettings } from '../settings/apply.ts'
import { settingsIn } from '../settings/stored.ts'
import { newest, type ClusterSettings } from '../settings/cluster-values.ts'
import { findingText } from '../../base/health/finding.ts'

const EXPIRED =
  "the node's certificate has expired by this machine's clock; " +
  'if the clock is right, delete the Node and join with a new --token'

/** Loaded late: a node that resumes needs no X.509 library. */
const enrolment = () => import('./enrol.ts')

/** Resolves with a machine of the cluster whose API server is at `url`. */
export async function prepareJoin(
  url: string,
  given: MachineSetupFlags<JoinSettings>,
): Promise<PreparedMachine> {
  const { token, caHash = '', certificateKey, ...others } = given
  const { token: _, 'certificate-key': __, ...texts } = given.given
  const flags = { ...others, given: texts }
  const known = await readCa(flags.dataDir)
  // The config file keeps the hash with which the machine has joined.
  const former = textOrEmpty(join(flags.dataDir, FILES.formerCas))
  if (known !== undefined && !hasCa(known + former, caHash)) {
    const advice = 'check --ca-hash, or run keelson reset to join another cluster'
    throw new Error(`${flags.dataDir} belongs to a cluster with another CA; ${advice}`)
  }
  return prepare(flags, url, async (opened) => {
    const client = await readPair(join(opened.dir, FILES.client))
    const isValid = client !== undefined && expiryOf(client) > realClock.wallTime()
    // Not at each boot, when the API may be down for long.
    const asks = isValid && token !== undefined && (flags.install || flags.controlPlane)
    // A machine whose Node was deleted joins again, and keeps its volumes.
    const isRevoked = asks && (await (await enrolment()).isRefused(url, known ?? '', client))
    const isEnrolled = isValid && !isRevoked
    // At a boot the clock may be ahead, and the node goes on when that is corrected.
    const waits = !isEnrolled && client !== undefined && token === undefined && !flags.install
    if (waits) console.error(EXPIRED)
    if ((isEnrolled || waits) && !flags.controlPlane) {
      await prepareMachine(opened.flags)
      return opened
    }
    if (token === undefined) {
      throw new UsageError(
        'this machine needs a --token to join; ' +
          'run keelson token create on a member to get the join command',
      )
    }
    const invitation = { url, token, ca: await discoverCa(url, caHash) }
    if (flags.voteOnly && certificateKey !== undefined) {
      const { joinAsVoter } = await import('./join-voter.ts')
      return joinAsVoter(opened, invitation, { ...flags, certificateKey })
    }
    const machine = await withClusterSettings(opened, invitation)
    if (certificateKey === undefined) return joinAsNode(machine, invitation)
    const bundle = await fetchBundle(invitation, certificateKey)
    return joinAsMember(machine, url, bundle, flags, isEnrolled ? undefined : invitation)
  })
}

/** An older cluster has none, and does not let a token ask. */
export async function clusterSettingsBy(
  invitation: DiscoveredApiServer,
): Promise<ClusterSettings | undefined> {
  const stored = await withToken(invitation, (access) =>
    commandClient(access)
      .get(ConfigMap, SETTINGS)
      .catch((error: unknown) => {
        if (!hasStatus(error, 403)) throw error
        return undefined
      }),
  )
  return settingsIn(stored, invitation.ca)
}

async function withClusterSettings(
  machine: MachineRecord,
  invitation: DiscoveredApiServer,
): Promise<MachineRecord> {
  const { settings } = machine
  const published = await clusterSettingsBy(invitation)
  return withSettings(machine, { ...settings, ...newest(settings, published, 0) })
}

async function joinAsNode(
  opened: MachineRecord,
  invitation: DiscoveredApiServer,
): Promise<MachineRecord> {
  const ranges = await withToken(invitation, readRanges)
  if (ranges !== undefined) await assertFree(ranges)
  const clusterCidr = ranges?.pods ?? opened.flags.clusterCidr
  const machine = { ...opened, flags: { ...opened.flags, clusterCidr } }
  await claimNewMachine(machine)
  // Once it has a certificate, the machine resumes without asking for the ranges again.
  await writeMachine(machine)
  await (await enrolment()).enrol(machine, invitation)
  console.error(`this machine has joined as the node ${machine.name}`)
  return machine
}

/**
 * All that can be checked comes before the first change to the cluster. Without an invitation, the
 * machine is a node of the cluster already.
 */
export async function joinAsMember(
  opened: MachineRecord,
  url: string,
  bundle: MemberKeyBundle,
  flags: MachineSetupFlags,
  invitation?: DiscoveredApiServer,
): Promise<MachineRecord> {
  const { dir, name, ip } = opened
  const apiAddress = await apiAddressOf(opened, flags.apiAddress, bundle.apiAddress)
  const given = givenBy(bundle.serverFlags)
  const machine = await withMember(
    opened,
    { name, ip, given, apiAddress, peers: [], isLearner: true },
    { ...flags, isJoining: true },
  )
  if (invitation) await assertFree(rangesOf(machine.member.given))
  await claimNewMachine(machine)
  if (invitation) await (await enrolment()).enrol(machine, invitation)
  await unpackBundle(dir, bundle)
  await checkNewMember(machine, flags)
  await warnOfCertificates(machine, url)
  const peers = await (await import('../process/membership.ts')).addLearner(machine, bundle.ip)
  return { ...machine, member: { ...machine.member, peers } }
}

/** It only warns, since a machine that was reset commonly joins again at its old address. */
async function warnOfCertificates({ dir, member }: MachineWithMember, url: string): Promise<void> {
  const { ownAccess } = await import('../certificates/member-credentials.ts')
  const { checkServingCertificates } = await import('../status/serving-certificates.ts')
  const client = commandClient({ ...(await ownAccess(dir, member)), url })
  const { name, ip, apiAddress = ip } = member
  for (const finding of await checkServingCertificates(client, { name, hosts: [ip, apiAddress] })) {
    console.error(`warning: ${findingText(finding)}`)
  }
}
