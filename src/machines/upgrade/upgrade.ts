// `keelson upgrade`: restarts this machine's service with the program that runs the command.
import { join } from 'node:path'
import { openPlace, takeBackup } from '../../store/backup/archive/index.ts'
import { errorText, sleep } from '../../base/index.ts'
import type { Client, MemberStatus } from '../../client/index.ts'
import { makeFolder, realClock, textOrEmpty } from '../../os/index.ts'
import { assertRoot } from '../agent/host.ts'
import { bytesOf, originNow } from '../backups/over-client.ts'
import { readMachineConfig } from '../settings/machine-config.ts'
import { CONFIG_KEYS, JOIN_SETTINGS } from '../settings/machine.ts'
import { readSettings } from '../../base/settings/setting.ts'
import { KEELSON_VERSION } from '../../os/program/version.ts'
import { prepareInit } from '../init-and-join/init.ts'
import { installedDir } from '../layout/installed-dir.ts'
import { prepareJoin } from '../init-and-join/join.ts'
import { withLike } from '../like-k3s/cluster-likeness.ts'
import { FILES, readMemberRecord } from '../layout/machine-dir.ts'
import { urlOf } from '../layout/machine.ts'
import { withOwnStore } from '../process/membership.ts'
import {
  adoptServicePath,
  install,
  type SystemdInstallResult,
  type SystemdInstallRequest,
} from '../init-and-join/install.ts'
import { configOf, UNIT_FILE } from '../layout/unit.ts'

/** A rollback takes a backup too, which must not replace the one from before the upgrade. */
const KEPT_BACKUPS = 3
/** A small machine is slow after it has unpacked the .deb, and a timeout would cost the backup. */
const LIMITS = { timeoutMs: 90_000, attemptTimeoutMs: 30_000 }
const STATUS_TRIES = 3

/** The JSON of `keelson upgrade`. Only a member has a backup. */
export interface MachineUpgradeResult extends SystemdInstallResult {
  readonly version: string
  readonly backup: string | null
}

/** Resolves when the node is ready again. Pods keep running. */
export async function upgrade(
  isForced: boolean,
  tell: (text: string) => void,
): Promise<MachineUpgradeResult> {
  assertRoot()
  const config = configOf(textOrEmpty(UNIT_FILE))
  if (config === undefined) {
    const advice = 'if init or join runs here, stop it, and run the same command with --install'
    throw new Error(`this machine was not set up with --install; ${advice}`)
  }
  const backup = isForced ? null : await saveStore(await installedDir(), tell)
  return { ...(await reinstall(config, tell)), version: KEELSON_VERSION, backup }
}

/** Starts or restarts the service as its config file says, and resolves when it is ready. */
export async function reinstall(
  config: string,
  tell: (text: string) => void,
): Promise<SystemdInstallResult> {
  adoptServicePath()
  const given = (await readMachineConfig(config, CONFIG_KEYS)) ?? {}
  // Without k3s's files, the service's next start would take their values for new ones, and undo
  // each later `keelson settings set`.
  const settings = readSettings(JOIN_SETTINGS, await withLike(given, tell))
  const { server } = settings
  const prepare: SystemdInstallRequest['prepare'] = (stopService) => {
    const flags = { ...settings, stopService }
    return server ? prepareJoin(server, flags) : prepareInit({ ...flags, restore: undefined })
  }
  const command = server ? 'join' : 'init'
  return install({ command, config, given: {}, prepare, tell })
}

/** Rejects if another member is down, since the restart could then cost the majority. */
async function saveStore(dir: string, tell: (progress: string) => void): Promise<string | null> {
  const record = await readMemberRecord(dir)
  if (record === undefined) return null
  const save = async (store: Client): Promise<string | null> => {
    const status = await statusOf(store, urlOf(record.ip, 'client')).catch((cause: unknown) => {
      const advice = 'pass --force to continue without a backup'
      throw new Error(`this member does not answer: ${errorText(cause)}; ${advice}`, { cause })
    })
    await assertOthersRun(store, record.name)
    const url = join(dir, FILES.upgrades)
    await makeFolder(url)
    tell(`saving the store and its keys in ${url}`)
    const origin = await originNow(store, status)
    const order = { origin, keep: KEPT_BACKUPS, keysDir: join(dir, FILES.keys), damaged: [] }
    const place = openPlace({ url, s3Endpoint: '', s3Region: '' }, {})
    const { newest } = await takeBackup(place, order, bytesOf(store), new AbortController().signal)
    return newest ? place.locate(newest.name) : null
  }
  return withOwnStore(dir, record, save, LIMITS)
}

/** A handshake has a short limit of its own, and the client does not repeat this call. */
function statusOf(store: Client, url: string, tries = STATUS_TRIES): Promise<MemberStatus> {
  return store.status(url).catch(async (error: unknown) => {
    if (tries === 1) throw error
    await sleep(realClock, 1000)
    return statusOf(store, url, tries - 1)
  })
}

async function assertOthersRun(store: Client, own: string): Promise<void> {
  const others = (await store.members()).filter(({ name, isLearner }) => name !== own && !isLearner)
  for (const { name, clientUrls } of others) {
    await store.status(clientUrls[0] ?? '').catch((cause: unknown) => {
      const advice = 'bring it back or remove it first, or pass --force'
      throw new Error(`the member ${name} does not answer; ${advice}`, { cause })
    })
  }
}
