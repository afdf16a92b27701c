// Installs Keelson on a machine whose old service has stopped. Each step can be repeated.
import { createHmac, createPrivateKey } from 'node:crypto'
import { existsSync } from 'node:fs'
import { readdir, readFile, rm, stat } from 'node:fs/promises'
import { dirname, join, resolve } from 'node:path'
import { ConfigMap } from '../../kube/api/generated/core.ts'
import { SETTINGS } from '../../kube/api/objects/revocations.ts'
import type { KubeClient } from '../../kube/client/kube-client.ts'
import { makeFolder, realClock, realRandom, replaceFile } from '../../os/index.ts'
import { prepareMachine } from '../agent/host.ts'
import { openBackup, restoreLocation } from '../restores/cluster/open-backup.ts'
import { kubeLog } from '../../kube/control-plane/process/remote-deps.ts'
import { caHashOf, commandClient } from '../layout/discovery.ts'
import {
  FILES,
  readMemberRecord,
  writeMachine,
  writeMemberRecord,
  writePair,
} from '../layout/machine-dir.ts'
import { urlOf, type MachineRecord } from '../layout/machine.ts'
import { nodePartOf } from '../like-k3s/k3s-settings.ts'
import { ownAccess } from '../certificates/member-credentials.ts'
import { seal, unseal } from '../certificates/sealing.ts'
import { packBundle, type MemberKeyBundle } from '../process/key-bundle.ts'
import type { PreparedMachine } from '../process/open-machine.ts'
import { withSettings } from '../settings/apply.ts'
import { settingsIn } from '../settings/stored.ts'
import { requestCertificate } from '../certificates/signing-request.ts'
import { newest } from '../settings/cluster-values.ts'
import { INIT_SETTINGS, JOIN_SETTINGS } from '../settings/machine.ts'
import { readSettings } from '../../base/settings/setting.ts'
import { clientOf, gatherReach } from '../status/joined.ts'
import { prepareInit } from '../init-and-join/init.ts'
import { install } from '../init-and-join/install.ts'
import { joinAsMember } from '../init-and-join/join.ts'
import {
  claimNewMachine,
  prepare,
  type SystemdInstallFlagExtras,
} from '../init-and-join/prepare.ts'
import { publishHandover } from './handover.ts'
import { FIRST_STORE, firstServerOf, type TakeoverJournal } from './journal.ts'
import { nodeAccessOf, type TakeoverNodeAccess } from './node-access.ts'

/** A server that has just started may need a moment to approve a certificate. */
const APPROVAL_MS = 120_000

type TakeoverProgressCallback = (progress: string) => void

/** Copies a file or a folder durably, for root alone. */
export async function copyPrivately(source: string, target: string): Promise<void> {
  if ((await stat(source)).isDirectory()) {
    for (const name of await readdir(source)) {
      await copyPrivately(join(source, name), join(target, name))
    }
    return
  }
  await makeFolder(dirname(target))
  await replaceFile(target, await readFile(source))
}

/** Makes the first member from the converted store. Resolves when its node is ready. */
export async function startFirstServer(
  journal: TakeoverJournal,
  tell: TakeoverProgressCallback,
): Promise<void> {
  const { given, node, servers, handover } = journal
  const flags = readSettings(INIT_SETTINGS, { ...given, install: ['true'] })
  const dir = resolve(flags.dataDir)
  // A store without the member's record has never run.
  if (!existsSync(join(dir, FILES.member))) {
    const dataDir = join(dir, FILES.store)
    await rm(dataDir, { recursive: true, force: true })
    const backup = await openBackup({
      from: restoreLocation(FIRST_STORE, flags),
      stage: dir,
      hasEncryption: flags.encryptionProviderConfig !== '',
      passwordFile: '',
      readsKeys: false,
      tell: () => {},
      signal: new AbortController().signal,
    })
    const peer = urlOf(flags.nodeIp?.[0] ?? '', 'peer')
    await backup.restoreMembers([{ name: node, dataDir, peer }])
  }
  const prepareMember = async (
    stopService: SystemdInstallFlagExtras['stopService'],
  ): Promise<PreparedMachine> =>
    listeningAsBefore(journal, await prepareInit({ ...flags, stopService }))
  await install({ command: 'init', config: undefined, given, prepare: prepareMember, tell })
  const member = await readMemberRecord(dir)
  if (member === undefined) throw new Error(`${dir} holds no member`)
  const { files, ...rest } = await packBundle(dir, member)
  // Each server has the charts, and they might not fit into a ConfigMap.
  const keys = Object.entries(files).filter(([path]) => !path.startsWith('charts/'))
  const bundle = seal({ ...rest, files: Object.fromEntries(keys) }, await sharedKeyOf(journal))
  const client = commandClient(await ownAccess(dir, member))
  await publishHandover(client, servers.length > 0 ? { ...handover, bundle } : handover)
}

/**
 * Joins with the kubelet's certificate in place of a token: a worker as a node, and a further
 * server as a member. Resolves when the node is ready.
 */
export async function joinCluster(
  journal: TakeoverJournal,
  tell: TakeoverProgressCallback,
): Promise<void> {
  const { old, handover } = journal
  const node = await nodeAccessOf(old, firstServerOf(journal))
  const { url, ca = '' } = node.access
  const role = old.server && { 'control-plane': ['true'] }
  const given = { ...nodePartOf(journal.given), ...role, server: [url], 'ca-hash': [caHashOf(ca)] }
  const flags = readSettings(JOIN_SETTINGS, { ...given, install: ['true'] })
  const enter = async (opened: MachineRecord): Promise<MachineRecord> => {
    const machine = await enrol(opened, node, handover.pods)
    if (old.server === undefined) return machine
    const bundle = unseal(handover.bundle ?? '', await sharedKeyOf(journal)) as MemberKeyBundle
    return joinAsMember(machine, url, bundle, flags)
  }
  const prepareNode = async (
    stopService: SystemdInstallFlagExtras['stopService'],
  ): Promise<PreparedMachine> =>
    listeningAsBefore(journal, await prepare({ ...flags, stopService }, url, enter))
  await install({ command: 'join', config: undefined, given, prepare: prepareNode, tell })
}

/** A secret that the old servers have in common, and nobody else. */
export async function sharedKeyOf({ old }: TakeoverJournal): Promise<Uint8Array> {
  const key = createPrivateKey(await readFile(old.server?.keys['ca.key'] ?? ''))
  const bytes = key.export({ type: 'pkcs8', format: 'der' })
  return createHmac('sha256', bytes).update('keelson takeover').digest()
}

/** Kubeconfigs may name any address of a server, and that of k3s names the loopback. */
async function listeningAsBefore(
  { old }: TakeoverJournal,
  prepared: PreparedMachine,
): Promise<PreparedMachine> {
  const { dir, member } = prepared.machine
  const listensEverywhere = old.server?.bindAddress === undefined
  if (member) await writeMemberRecord(dir, { ...member, listensEverywhere })
  return prepared
}

/** The client of Keelson's own node, which needs none of the old cluster's files. */
export async function keelsonClientOf({ given }: TakeoverJournal): Promise<KubeClient> {
  const { dataDir, rootDir } = readSettings(INIT_SETTINGS, given)
  const dir = resolve(dataDir)
  const client = await clientOf(dir, await gatherReach(dir, rootDir))
  if (client !== undefined) return client
  throw new Error(
    'no API server of Keelson answers; see journalctl -u keelson, or run keelson takeover back',
  )
}

async function enrol(
  opened: MachineRecord,
  node: TakeoverNodeAccess,
  clusterCidr: string,
): Promise<MachineRecord> {
  const { dir, name, settings } = opened
  const { client, access } = node
  if (existsSync(join(dir, FILES.client))) {
    await prepareMachine(opened.flags)
    return opened
  }
  const published = settingsIn(await client.get(ConfigMap, SETTINGS), access.ca ?? '')
  const machine = withSettings(
    { ...opened, flags: { ...opened.flags, clusterCidr } },
    { ...settings, ...newest(settings, published, 0) },
  )
  await claimNewMachine(machine)
  await writeMachine(machine)
  // The other agents trust only Keelson's CA, which in k3s has not signed the kubelet's
  // certificate.
  const signal = AbortSignal.timeout(APPROVAL_MS)
  const deps = { client, clock: realClock, random: realRandom(), log: kubeLog(), signal }
  const pair = await requestCertificate(deps, name, [])
  await replaceFile(join(dir, FILES.ca), Buffer.from(access.ca ?? ''))
  await writePair(join(dir, FILES.client), pair)
  return machine
}
