// `keelson init`: makes a new cluster, unless this machine is a member already.
import { existsSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { ApiCertificateAuthority } from '../../kube/pki/api-certificate-authority.ts'
import { isWithin, replaceFile } from '../../os/index.ts'
import { BACKUP_SETTINGS } from '../../store/settings/backups.ts'
import { CLUSTER_SETTINGS, type InitCommandSettings } from '../settings/machine.ts'
import { flagsOf, type GivenSettingTexts } from '../../base/settings/setting.ts'
import { FILES, readUnfinishedRestore } from '../layout/machine-dir.ts'
import type { MachineRecord } from '../layout/machine.ts'
import { assertKeysDecided, memberSetup, memberGivenOf, rangesOf } from '../process/member-flags.ts'
import { apiAddressOf, checkNewMember, claimNewMachine, prepare } from './prepare.ts'
import type { PreparedMachine } from '../process/open-machine.ts'
import type { MachineSetupFlags } from './prepare.ts'
import { assertFree, chooseRanges, givenRanges, hostNetworks } from '../layout/ranges.ts'
import {
  RANGE_FLAGS,
  rangesGiven,
  widens,
  withRangesLike,
  type ClusterCidrRanges,
} from '../layout/ranges.ts'
import { likenessOf } from '../../kube/control-plane/like-k3s/index.ts'
import { withSettings } from '../settings/apply.ts'
import { NO_SETTINGS, valuesIn, type ClusterSettingValues } from '../settings/cluster-values.ts'
import { serviceVariables } from '../layout/service-environment.ts'
import { describePorts } from '../layout/ports.ts'

/** These are remembered like an operator's flags, so that older clusters stay as they are. */
const NEW_CLUSTER: GivenSettingTexts = { addons: ['*'] }

/** A restored cluster keeps its own. */
const NEW_SETTINGS: ClusterSettingValues = { 'pod-network': 'auto', 'node-load-balancers': 'true' }

/** A restored cluster may be a drill, whose backups must not mix with those of its original. */
const NO_BACKUP_SETTINGS: ClusterSettingValues = Object.fromEntries(
  Object.keys(BACKUP_SETTINGS).map((name) => [name, null]),
)

/** Resolves with the first machine of a cluster. */
export async function prepareInit(
  flags: MachineSetupFlags<InitCommandSettings>,
): Promise<PreparedMachine> {
  if (flags.restore !== undefined && existsSync(join(flags.dataDir, FILES.member))) {
    await assertUnfinished(flags.restore, flags.dataDir)
    console.error('the store is already restored; continuing with the remaining steps')
  }
  const dir = resolve(flags.dataDir)
  if (existsSync(join(dir, FILES.client)) && !existsSync(join(dir, FILES.member))) {
    throw new Error(`${dir} belongs to a node of a cluster; run keelson reset first`)
  }
  return prepare(flags, undefined, (machine) => createCluster(machine, flags))
}

/** Rejects unless a restore from this backup has made the member, and has not ended. */
async function assertUnfinished(restore: string, dir: string): Promise<void> {
  const from = (await readUnfinishedRestore(dir))?.from
  if (from === restore || from === resolve(restore)) return
  const other = isWithin(resolve(restore), resolve(dir))
    ? 'keelson reset deletes the volumes and that backup, so copy it elsewhere first'
    : 'keelson reset deletes the volumes too'
  const advice = `keelson restore machine --keep-volumes sets its store aside, while ${other}`
  throw new Error(`${dir} holds a member, and a restore never overwrites data; ${advice}`)
}

/** Creates the keys of a new cluster. */
export async function createKeys(dir: string): Promise<void> {
  const keysDir = join(dir, FILES.keys)
  const { cert } = await ApiCertificateAuthority.open(keysDir)
  await Promise.all([
    ApiCertificateAuthority.frontProxy(keysDir),
    ApiCertificateAuthority.tokenKey(keysDir),
  ])
  await replaceFile(join(dir, FILES.ca), Buffer.from(cert))
}

async function createCluster(
  opened: MachineRecord,
  flags: InitCommandSettings,
): Promise<MachineRecord> {
  const { dir, name, ip } = opened
  const chosen = await memberGivenOf(flags)
  const apiAddress = await apiAddressOf(opened, flags.apiAddress)
  const { openRestore } = await import('../restores/cluster/restore.ts')
  const backup = await openRestore(opened, flags, chosen, console.error)
  const ranges = backup?.contents.hasObjects
    ? await restoredRanges(backup.contents.ranges, chosen)
    : await newRanges(flags.like, chosen)
  const given = { ...NEW_CLUSTER, ...backup?.given, ...chosen }
  const member = { name, ip, given, apiAddress, peers: [], isLearner: false }
  const asked = valuesIn(CLUSTER_SETTINGS, { ...flags.given, ...chosen })
  const pending = {
    ...(!backup?.contents.hasObjects && NEW_SETTINGS),
    ...(backup && NO_BACKUP_SETTINGS),
    ...asked,
    ...valuesIn(CLUSTER_SETTINGS, rangesGiven(ranges)),
  }
  const machine = withSettings({ ...opened, member }, { ...NO_SETTINGS, asked, pending })
  const variables = flags.install ? await serviceVariables() : process.env
  assertKeysDecided((await memberSetup(dir, machine.member, {}, variables)).flags)
  await claimNewMachine(machine)
  await backup?.restoreKeys()
  await checkNewMember(machine, flags)
  if (backup === undefined && !existsSync(join(dir, FILES.store))) {
    const { refuseOlderBackups } = await import('./older-backups.ts')
    await refuseOlderBackups(machine, variables)
  }
  await backup?.restoreStore()
  await createKeys(dir)
  console.error(describePorts(machine))
  return machine
}

async function newRanges(like: string, chosen: GivenSettingTexts): Promise<ClusterCidrRanges> {
  const host = await hostNetworks()
  return chooseRanges(withRangesLike(likenessOf(like), givenRanges(chosen), host), host)
}

/** The objects of a backup have addresses of its ranges, so the cluster keeps those. */
async function restoredRanges(
  stored: ClusterCidrRanges | undefined,
  chosen: GivenSettingTexts,
): Promise<ClusterCidrRanges> {
  let ranges = rangesOf({ ...(stored && rangesGiven(stored)), ...chosen })
  if (stored === undefined) {
    console.error(
      "the backup does not record the cluster's address ranges; " +
        `using ${flagsOf(rangesGiven(ranges)).join(' ')}`,
    )
  } else if (!widens(ranges.pods, stored.pods)) {
    console.error(
      `ignoring the new --${RANGE_FLAGS.pods}: ` +
        `the cluster keeps its existing range ${stored.pods}`,
    )
    ranges = { ...ranges, pods: stored.pods }
  }
  await assertFree(ranges)
  return ranges
}
