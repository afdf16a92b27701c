// `keelson reset`: removes what `init` or `join` has made. Each step can be repeated after a kill.
import { existsSync, lstatSync } from 'node:fs'
import { readdir, rm, rmdir } from 'node:fs/promises'
import { dirname, join, resolve } from 'node:path'
import { errorText } from '../../base/index.ts'
import { removeFence } from '../../kube/addons/local-volumes/fence/process-fence.ts'
import { LOCAL_DRIVER, POOL_DIR, POOL_SOURCE_FILE } from '../../kube/addons/local-volumes/names.ts'
import { BtrfsVolumePool } from '../../kube/addons/local-volumes/pool/btrfs-volume-pool.ts'
import { CNI_CONFIG_FILE } from '../../kube/network/pod-network/pod-network.ts'
import { logLinksDir } from '../../kube/node/cri/logs.ts'
import { removeTree } from '../../kube/node/volumes/mount-table.ts'
import { isKubeletDir, KUBELET_DIR } from '../../kube/node/volumes/paths.ts'
import { ifExists, syncFolder, textOrEmpty } from '../../os/index.ts'
import { assertRoot } from '../agent/host.ts'
import { RAISED_SETTINGS_FILE, restoreConntrack } from '../agent/kernel.ts'
import { STATE_DIR } from '../containerd/own-containerd.ts'
import { removeSocketLink } from '../like-k3s/host-links.ts'
import { K3S } from '../../kube/control-plane/like-k3s/index.ts'
import { CONFIG_KEYS } from '../settings/machine.ts'
import { readMachineConfig } from '../settings/machine-config.ts'
import { readSettings, type GivenSettingTexts } from '../../base/settings/setting.ts'
import {
  FILES,
  lockMachine,
  readNodeRecord,
  type MachineNodeRecord,
} from '../layout/machine-dir.ts'
import { CONFIG_FILE } from '../settings/machine-paths.ts'
import { systemctl } from '../layout/systemctl.ts'
import { adoptServicePath } from '../init-and-join/install.ts'
import { removeNetwork } from './remove-network.ts'
import { removeCgroups, removePods } from '../process/remove-pods.ts'
import { configOf, SCOPES_FILE, UNIT, UNIT_FILE } from '../layout/unit.ts'

/** What the agent makes in its `--root-dir`. Anything else there belongs to another program. */
const IN_ROOT_DIR = [
  'pods',
  'memory',
  'plugins',
  'plugins_registry',
  'device-plugins',
  'pod-resources',
  'api-servers',
  'network-policies',
  'owned-tables.nft',
  'host-failures.json',
  'silent-peers.json',
  'keelson-last-logs',
  'keelson-pulls',
  'wireguard.key',
  RAISED_SETTINGS_FILE,
]
const ROOT_MARK = 'keelson-agent'

/** What a reset would remove. */
export interface MachineResetPlan {
  readonly dir: string
  readonly node: MachineNodeRecord
  readonly config: string
  readonly hasUnit: boolean
  /** The names of the local volumes and of their snapshots. */
  readonly volumes: readonly string[]
  readonly isMember: boolean
  readonly isClone: boolean
}

/** Undefined if this host has no such machine. `given` has `config` and `data-dir`, or neither. */
export async function planReset(given: GivenSettingTexts): Promise<MachineResetPlan | undefined> {
  assertRoot()
  const installed = configOf(textOrEmpty(UNIT_FILE))
  const config = resolve(given['config']?.at(-1) ?? installed ?? CONFIG_FILE)
  const stored = await readMachineConfig(config, CONFIG_KEYS)
  const flags = readSettings(CONFIG_KEYS, { ...stored, ...given })
  const dir = resolve(flags.dataDir)
  // The unit and its config file belong to the machine that the file names.
  const hasUnit = config === installed && resolve(readSettings(CONFIG_KEYS, stored).dataDir) === dir
  const record = await readNodeRecord(dir)
  const has = (name: string): boolean => existsSync(join(dir, name))
  const marks = [
    FILES.client,
    FILES.member,
    FILES.containerd,
    FILES.restoring,
    FILES.storeKeys,
    FILES.like,
  ]
  if (record === undefined && !hasUnit && !marks.some(has)) return undefined
  const node = record ?? { ...flags, name: flags.name ?? '', rootDir: resolve(flags.rootDir) }
  const driverDir = join(node.rootDir, 'plugins', LOCAL_DRIVER)
  const kinds = ['volumes', 'snapshots', `${POOL_DIR}/points`, `${POOL_DIR}/snapshots`]
  const lists = kinds.map((kind) => ifExists(readdir(join(driverDir, kind))))
  const volumes = (await Promise.all(lists)).flatMap((names) => names ?? [])
  const isUnmounted = !existsSync(join(driverDir, POOL_DIR, 'points'))
  if (isUnmounted && existsSync(join(driverDir, POOL_SOURCE_FILE)))
    volumes.push('the replicated ones')
  const isMember = [FILES.member, FILES.backups].some(has)
  return { dir, node, config, hasUnit, volumes, isMember, isClone: has(FILES.clone) }
}

/**
 * Rejects if the machine runs in the foreground, or if a mount would expose other data. `keepData`
 * runs when all pods have ended, and before any file is deleted.
 */
export async function reset(
  plan: MachineResetPlan,
  tell: (progress: string) => void,
  keepData: () => Promise<void> = async () => {},
): Promise<void> {
  const { dir, node } = plan
  if (plan.hasUnit) {
    adoptServicePath()
    tell(`stopping ${UNIT}`)
    await systemctl('disable', '--now', UNIT)
  }
  // A stale data directory may name the root directory of the machine that runs now.
  const unlock = await lockMachine(dir, resolve(node.rootDir))
  const containerdDir = join(dir, FILES.containerd)
  const hasOwnRuntime = existsSync(containerdDir)
  // Without the mark, the folder and the pod network may be a kubelet's.
  const hasRun = existsSync(join(node.rootDir, ROOT_MARK))
  if (hasRun) {
    tell('removing the pods')
    await removePods(node, hasOwnRuntime ? containerdDir : undefined, tell)
    removeFence()
  }
  await keepData()
  if (hasRun) {
    await new BtrfsVolumePool(join(node.rootDir, 'plugins', LOCAL_DRIVER))
      .empty()
      .catch((error: unknown) => {
        tell(`warning: the replicated volumes stay on their disk: ${errorText(error)}`)
      })
    await restoreConntrack(node.rootDir)
    for (const name of IN_ROOT_DIR) await removeTree(join(node.rootDir, name))
    tell('removing links, routes, rules and cgroups')
    await removeNetwork(node)
    await removeCgroups()
    await rm(join(node.cniConfDir, CNI_CONFIG_FILE), { force: true })
    if (isKubeletDir(node.rootDir) && lstatSync(KUBELET_DIR).isSymbolicLink()) await rm(KUBELET_DIR)
  }
  tell('removing the files')
  if (hasRun) removeSocketLink(K3S, node)
  if (hasOwnRuntime) {
    await removeTree(STATE_DIR)
    await removeIfEmpty(dirname(STATE_DIR))
  }
  if (hasRun) await remove(node.rootDir, [...IN_ROOT_DIR, ROOT_MARK])
  await removeTree(containerdDir)
  // The records go last, so that a second run finds all the rest.
  const { client, node: nodeRecord, ...others } = FILES
  await remove(dir, [...Object.values(others), client, nodeRecord])
  const { podLogsDir, rootDir } = node
  for (const folder of [podLogsDir, logLinksDir(podLogsDir), rootDir]) await removeIfEmpty(folder)
  if (plan.hasUnit) await removeUnit(plan.config)
  await unlock()
}

async function removeUnit(config: string): Promise<void> {
  await rm(SCOPES_FILE, { force: true })
  await removeIfEmpty(dirname(SCOPES_FILE))
  await rm(UNIT_FILE, { force: true })
  // A unit that a power cut brought back would make a new cluster at the next boot.
  await syncFolder(dirname(UNIT_FILE))
  await systemctl('daemon-reload')
  // A file in another place is the operator's own.
  if (config === CONFIG_FILE) await remove(dirname(config), ['config.yaml'])
}

/** Removes entries of a folder, and then the folder if that has emptied it. */
async function remove(dir: string, names: readonly string[]): Promise<void> {
  for (const name of names) await rm(join(dir, name), { recursive: true, force: true })
  await removeIfEmpty(dir)
}

function removeIfEmpty(dir: string): Promise<void> {
  return rmdir(dir).catch(() => undefined)
}
