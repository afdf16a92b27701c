// Whether this host's programs, folders and disks are fit for a takeover. It changes nothing.
import { existsSync } from 'node:fs'
import { statfs } from 'node:fs/promises'
import { join, resolve } from 'node:path'
import { bytesText, counted, errorText } from '../../base/index.ts'
import { usedBytes } from '../../kube/addons/local-volumes/copying.ts'
import { verdictsOf } from '../../kube/health/finding.ts'
import { leastOf } from '../../kube/node/upkeep/thresholds.ts'
import { findProgram, isWithin, readMountTable } from '../../os/index.ts'
import { hardThresholdsOf } from '../../kube/control-plane/like-k3s/index.ts'
import { checkHost } from '../doctor/host-checks/machine-checks.ts'
import { FILES } from '../layout/machine-dir.ts'
import { UNIT_FILE } from '../layout/unit.ts'
import type { InitCommandSettings } from '../settings/machine.ts'
import type { TakeoverFolderVolume } from './objects/folder-volumes.ts'
import { listOldImages } from './images.ts'
import type { TakeoverSourceMachine } from './old-machine.ts'
import { storePathOf } from './survey.ts'
import { checkVolumes, existingAbove } from './volumes.ts'
import type { HealthFinding } from '../../base/health/finding.ts'

/** containerd keeps an image's layers both compressed and unpacked. */
const IMAGE_GROWTH = 3.5
/** The copy of a store, its conversion, and the new member's files and first backup. */
const STORE_COPIES = 4

/**
 * The uninstall script must not reach Keelson's folders, and the way back renames what is in one.
 */
export function judgeFolders(
  { distribution, uninstalledDirs }: TakeoverSourceMachine,
  flags: InitCommandSettings,
): HealthFinding[] {
  const { failure } = verdictsOf('layout')
  const { dataDir, rootDir, volumePool, backupTo } = flags
  const places = {
    'data-dir': dataDir,
    'root-dir': rootDir,
    'volume-pool': volumePool,
    'backup-to': backupTo,
  }
  const findings = Object.entries(places).flatMap(([flag, given]) => {
    if (!given || given.includes('://')) return []
    const path = resolve(given)
    const deleted = uninstalledDirs.find((dir) => {
      return (
        isWithin(path, dir) ||
        (existsSync(dir) && isWithin(existingAbove(path), existingAbove(dir)))
      )
    })
    if (deleted === undefined) return []
    const message = `--${flag} is in ${deleted}, which an uninstall of ${distribution} deletes.`
    return failure('LayoutUnknown', message, 'choose another folder')
  })
  const isMounted =
    existsSync(dataDir) && readMountTable().some(({ point }) => point === existingAbove(dataDir))
  const message = `--data-dir is a mount point, so the way back could not set its files aside.`
  return isMounted
    ? [...findings, failure('LayoutUnknown', message, 'choose a folder inside it')]
    : findings
}

/** The ports and the CNI configuration are still the old service's, so they are not checked. */
export async function checkOwnHost(
  { server }: TakeoverSourceMachine,
  flags: InitCommandSettings,
): Promise<HealthFinding[]> {
  const dir = resolve(flags.dataDir)
  const marks = [FILES.node, FILES.member, FILES.client].map((name) => join(dir, name))
  const taken = [UNIT_FILE, ...marks].find(existsSync)
  const { failure } = verdictsOf('layout')
  const plan = {
    dir,
    isMember: !!server,
    podCidr: flags.clusterCidr,
    hostRuntime: undefined,
    flags,
  }
  const findings = (await checkHost(plan)).filter(({ level }) => level !== 'ok').map(asBlocker)
  if (taken !== undefined) {
    const message = `Keelson is already set up on this machine, as ${taken} shows.`
    findings.push(
      failure('LayoutUnknown', message, 'if you need none of its data, run keelson reset first'),
    )
  }
  if (findProgram('ctr') === undefined) {
    const message = 'ctr is not installed, so the images cannot be copied.'
    findings.push(failure('LayoutUnknown', message, 'install the package containerd'))
  }
  return findings
}

/**
 * flannel's own rules let the pods through a firewall, and they go with it. The proof would miss
 * that, since it connects from the machine itself.
 */
function asBlocker(finding: HealthFinding): HealthFinding {
  return finding.code === 'FirewallBlocksPods' ? { ...finding, level: 'failure' } : finding
}

/** Whether the images, the store and the volumes of another disk fit beside the old ones. */
export async function checkRoom(
  { server, runtimeSocket }: TakeoverSourceMachine,
  flags: InitCommandSettings,
  volumes: readonly TakeoverFolderVolume[],
  skipsImages = false,
): Promise<readonly HealthFinding[]> {
  const { ok, failure } = verdictsOf('room')
  const images = skipsImages ? [] : await listOldImages(runtimeSocket).catch(errorText)
  if (typeof images === 'string') {
    const message = `No containerd answers at ${runtimeSocket}: ${images}.`
    return [failure('LayoutUnknown', message, 'move the node to containerd first')]
  }
  const { findings, copiedBytes } = await checkVolumes(volumes, flags.rootDir)
  const sizes = images.map(({ bytes }) => bytes)
  // The archive of one image at a time is on the disk too.
  const imageBytes = IMAGE_GROWTH * sizes.reduce((a, b) => a + b, 0) + Math.max(0, ...sizes)
  const storeBytes = server ? STORE_COPIES * (await usedBytes(storePathOf(server))) : 0
  const needed = imageBytes + storeBytes + copiedBytes
  const place = existingAbove(flags.rootDir)
  const { bavail, blocks, bsize } = await statfs(place)
  const floors = (['nodefs.available', 'imagefs.available'] as const).map((signal) => {
    return leastOf(hardThresholdsOf(flags).get(signal), blocks * bsize)
  })
  const room = Math.max(0, bavail * bsize - Math.max(...floors))
  const what = `${counted(images.length, 'image')}${server ? ' and the store' : ''}`
  const text = `Keelson's copy of ${what} needs about ${bytesText(needed)} in ${place}, and ${bytesText(room)} can be used before the node evicts pods.`
  const advice = 'free some space, remove unused images, or pass a lower --eviction-hard'
  const lacksRsync = copiedBytes > 0 && findProgram('rsync') === undefined
  return [
    ...findings,
    ...(lacksRsync
      ? [
          failure(
            'VolumeUnmovable',
            'A copied volume cannot be verified without rsync.',
            'install rsync',
          ),
        ]
      : []),
    needed > room ? failure('RoomLacking', text, advice) : ok(text),
  ]
}
