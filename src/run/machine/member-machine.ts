import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { errorText, UsageError, type Log } from '../../base/index.ts'
import { Secret } from '../../kube/api/generated/core.ts'
import { ApiAuthority } from '../../kube/pki/authority.ts'
import { keepRenewed } from '../../kube/pki/renewal.ts'
import { hasStatus } from '../../kube/client/kube-client.ts'
import { loadKubeconfig } from '../../kube/client/kubeconfig/index.ts'
import { maintainAdminKubeconfig } from '../../kube/control-plane/admin-kubeconfig.ts'
import { createFile, realClock, replaceFile } from '../../os/index.ts'
import { runMember } from '../member/run-member.ts'
import { keepRunning } from '../supervisor/index.ts'
import { listenOnDefaultPort } from '../console/loopback.ts'
import { kubeLog } from '../control-plane/remote-world.ts'
import { apiAddressHolder } from './api-address.ts'
import { adminKubeconfigOf, renewStoreCertificate } from './certificates/member-credentials.ts'
import { commandClient } from './discovery.ts'
import { withToken, type Invitation } from './enrol.ts'
import { NODE_COMMAND, urlOf, type Machine } from './machine.ts'
import { ensureOwnCertificate, type NodeOrder } from './joined-node.ts'
import { bundleSecretName, openBundle, type KeyBundle } from './key-bundle.ts'
import { FILES, type MemberRecord } from './machine-dir.ts'
import { memberSetup } from './member-flags.ts'
import { promote, publishAddress } from './membership.ts'
import { announce } from './published.ts'
import { MAIN } from '../program-path.ts'

/** Creates the keys of a new cluster. */
export async function createKeys(dir: string): Promise<void> {
  const keysDir = join(dir, FILES.keys)
  const { cert } = await ApiAuthority.open(keysDir)
  await Promise.all([ApiAuthority.frontProxy(keysDir), ApiAuthority.tokenKey(keysDir)])
  await replaceFile(join(dir, FILES.ca), Buffer.from(cert))
}

/** Fetches and decrypts the keys that were stored with a control-plane token. */
export async function fetchBundle(invitation: Invitation, key: string): Promise<KeyBundle> {
  const id = invitation.token.slice(0, 6)
  const secret = await withToken(invitation, (access) =>
    commandClient(access)
      .get(Secret, bundleSecretName(id))
      .catch((error: unknown) => {
        if (!hasStatus(error, 403)) throw error
      }),
  )
  const sealed = secret?.data?.['keys']
  if (sealed !== undefined) return openBundle(sealed, key)
  const advice = 'make one with keelson token create --control-plane'
  throw new Error(`the token ${id} lets a machine join only as a node; ${advice}`)
}

/**
 * Runs the member in this process, and the node in a child. No failure of the node ends the member,
 * whose vote the cluster may need. Exits when the member has stopped.
 */
export async function runMemberMachine(machine: Machine, record: MemberRecord): Promise<never> {
  const { dir, ip } = machine
  const world = { clock: realClock, log: kubeLog(), signal: new AbortController().signal }
  const { apiAddress } = record
  const url = urlOf(ip, 'api')
  const admin = adminKubeconfigOf(dir, record)
  const { file, server } = admin
  const renew = (): Promise<void> => renewStoreCertificate(dir, record)
  await renew()
  void keepRenewed('store', renew, world)
  await maintainAdminKubeconfig(admin, world)
  // The node's process fills it.
  const removed = join(dir, FILES.removedMachines)
  if (!existsSync(removed)) await createFile(removed, Buffer.from('{}'))
  await ensureOwnCertificate(machine)
  world.log.info('starting a member and a node', { server, kubeconfig: file })
  const cwd = process.cwd()
  // A relative path in a server flag then means the same on every machine.
  process.chdir(dir)
  const voting = record.isLearner ? promote(dir, record, world.log) : Promise.resolve()
  const agent = { name: "the node's agent", run: () => runNodeOnce({ machine, url }, cwd) }
  void voting.then(() => keepRunning(agent, world))
  void voting.then(async () => announce(await loadKubeconfig({ file, env: {} }), record, world.log))
  void voting.then(() => publishAddress(dir, record, world.log))
  const companion = apiAddress === undefined ? undefined : apiAddressHolder(apiAddress, ip)
  // The agent and the renewals would keep the process alive.
  const status = await consoleFlag(world.log)
    .then((flag) => memberSetup(dir, record, [flag]))
    .then((setup) => runMember(setup, companion, { hasCheckedBackups: true }))
    .catch((error: unknown) => {
      console.error(`keelson: ${errorText(error)}`)
      return error instanceof UsageError ? 2 : 1
    })
  return process.exit(status)
}

/** A port that another program has taken must not keep the member from starting. */
async function consoleFlag(log: Log): Promise<string> {
  const listener = await listenOnDefaultPort((text) => log.warn(text))
  listener.close()
  return `--listen-console-urls=${listener.url}`
}

/** Resolves with the cause when the node's process has ended. */
function runNodeOnce(order: NodeOrder, cwd: string): Promise<string> {
  const child = spawn(process.execPath, [MAIN, NODE_COMMAND], {
    cwd,
    stdio: ['ignore', 'inherit', 'inherit', 'ipc'],
    serialization: 'advanced',
  })
  child.once('message', () => child.send(order, () => {}))
  return once(child, 'exit').then(([code, signal]) => `${signal ?? code}`)
}
