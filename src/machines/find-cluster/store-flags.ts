// The endpoints and credentials of ctl, where no flag and no variable names any.
import { once } from 'node:events'
import { existsSync } from 'node:fs'
import { connect } from 'node:net'
import { join } from 'node:path'
import { printable } from '../../base/index.ts'
import { installedDir } from '../layout/installed-dir.ts'
import { PORTS, urlOf } from '../layout/machine.ts'
import { ambiguity } from './choice.ts'
import { upClusterHere } from './find.ts'
import { MEMBER_FILES } from '../../store/process/enclosing-dirs.ts'

const LOOPBACK = '127.0.0.1'

/** The flags that reach this host's member. None if there is none, or it is not ours. */
export async function machineStoreFlags(): Promise<readonly string[]> {
  const dir = await installedDir()
  if (!existsSync(join(dir, MEMBER_FILES.member))) return []
  const { FILES, readMemberRecord } = await import('../layout/machine-dir.ts')
  const record = await readMemberRecord(dir)
  if (record === undefined) return []
  const pair = join(dir, FILES.storeCertificate)
  return [
    `--endpoints=${urlOf(record.ip, 'client')}`,
    `--cacert=${join(dir, FILES.storeKeys, 'ca.crt')}`,
    `--cert=${pair}`,
    `--key=${pair}`,
  ]
}

/**
 * The endpoints of the members that `keelson up` runs in this folder. Rejects if another store has
 * etcdctl's default endpoint, since the command could mean that as well.
 */
export async function upEndpoints(): Promise<readonly string[]> {
  const dir = upClusterHere()?.dir
  if (dir === undefined) return []
  const { readRecord } = await import('../../store/process/local-cluster/index.ts')
  const { findMembers } = await import('../../store/process/local-cluster/member-pid.ts')
  const record = await readRecord(dir).catch(() => undefined)
  const members = await findMembers(dir, record?.members ?? [])
  const running = members.filter(({ state }) => state === 'running')
  const endpoints = running.map(({ client }) => new URL(client).host)
  const usual = `${LOOPBACK}:${PORTS.client}`
  const isOurs = members.some(({ state, client }) => state !== 'stopped' && client.endsWith(usual))
  if (endpoints.length === 0 || isOurs || !(await isListening(PORTS.client))) return endpoints
  throw ambiguity([
    [[`--endpoints=${endpoints.join()}`], `the cluster in ${dir}`],
    [[`--endpoints=${usual}`], "the store at etcd's port"],
  ])
}

/** ctl keeps etcdctl's default beside a stopped `up`, where another store may answer. */
export function noteStoppedUp(): void {
  const here = upClusterHere()
  if (here?.kind !== 'up') return
  const usual = `${LOOPBACK}:${PORTS.client}`
  console.error(
    printable(
      `No member of the cluster in ${here.dir} runs, so this command tries the default endpoint, ${usual}.`,
    ),
  )
}

async function isListening(port: number): Promise<boolean> {
  const socket = connect(port, LOOPBACK)
  const signal = AbortSignal.timeout(1000)
  const isOpen = await once(socket, 'connect', { signal }).then(Boolean, () => false)
  socket.destroy()
  return isOpen
}
