// The check before a machine starts anything. It needs no API server, so it also protects a member.
import { X509Certificate } from 'node:crypto'
import { join } from 'node:path'
import { connect } from 'node:tls'
import { errorText, unlessThrown } from '../../base/index.ts'
import { NODE_USER_PREFIX } from '../../kube/api/objects/credentials/signing-requests.ts'
import { accessAt } from '../../kube/client/http/api-server-failover.ts'
import { hostAddresses, textOrEmpty } from '../../os/index.ts'
import { anchorsIn } from '../../rpc/index.ts'
import { knownApiServers } from '../agent/api-servers.ts'
import type { NodeSettings } from '../../kube/settings/node.ts'
import { commandClient } from '../layout/discovery.ts'
import { FILES, readCa, readMemberRecord, readNodeRecord, readPair } from '../layout/machine-dir.ts'
import { PORTS, urlOf } from '../layout/machine.ts'
import { cloneCause, markClone, reportClone, type DuplicateMachine } from './stand-back.ts'

/** A kernel accepts at once, however busy its programs are. A machine that has moved waits this. */
const CONNECT_MS = 250
const HANDSHAKE_MS = 10_000

/** Rejects if the machine is marked, or if another one has its name at the address it has lost. */
export async function assertNoClone(
  dir: string,
  name: string,
  { port, rootDir }: Pick<NodeSettings, 'port' | 'rootDir'>,
  server: string | undefined,
): Promise<void> {
  const marked = cloneCause(dir)
  if (marked !== undefined) throw marked
  const member = await readMemberRecord(dir)
  const holderIp = member?.ip ?? (await formerAddress(dir))
  if (holderIp === undefined || hostAddresses().includes(holderIp)) return
  const ip = await (member
    ? reach(holderIp, PORTS.peer, name, join(dir, FILES.storeKeys, FILES.ca))
    : reach(holderIp, port, NODE_USER_PREFIX + name, join(dir, FILES.ca)))
  if (ip === undefined) return
  const clone = { dir, name, ip, holderIp }
  const cause = await markClone(clone)
  await warnCluster(clone, member || !server ? urlOf(holderIp, 'api') : server, rootDir)
  throw cause
}

async function formerAddress(dir: string): Promise<string | undefined> {
  const found = (await readNodeRecord(dir))?.foundIp
  if (found !== undefined) return found
  const serving = unlessThrown(() => new X509Certificate(textOrEmpty(join(dir, FILES.serving))))
  const [, ip] = /IP Address:([^,]+)/.exec(serving?.subjectAltName ?? '') ?? []
  // A certificate spells an IPv6 address out.
  return ip?.includes(':') ? new URL(`https://[${ip}]`).hostname.slice(1, -1) : ip
}

/**
 * Resolves with this machine's address if the server proves that the CA has certified it as `name`.
 * The dates are not checked, since either clock may be wrong.
 */
function reach(
  host: string,
  port: number,
  name: string,
  caFile: string,
): Promise<string | undefined> {
  const anchors = anchorsIn(textOrEmpty(caFile))
  const socket = connect({ host, port, rejectUnauthorized: false })
  const timers = [
    // After the pending I/O, because this process may not have run meanwhile.
    setTimeout(() => setImmediate(() => socket.connecting && socket.destroy()), CONNECT_MS),
    setTimeout(() => socket.destroy(), HANDSHAKE_MS),
  ]
  return new Promise((resolve) => {
    socket.on('error', () => socket.destroy())
    socket.once('close', () => {
      timers.forEach(clearTimeout)
      resolve(undefined)
    })
    socket.once('secureConnect', () => {
      const shown = socket.getPeerX509Certificate()
      const isNamesake =
        shown?.subject.split('\n').includes(`CN=${name}`) === true &&
        anchors.some(({ publicKey }) => shown.verify(publicKey))
      resolve(isNamesake ? socket.localAddress : undefined)
      socket.destroy()
    })
  })
}

async function warnCluster(clone: DuplicateMachine, url: string, rootDir: string): Promise<void> {
  const pair = await readPair(join(clone.dir, FILES.client))
  if (pair === undefined) return
  const access = { url, ca: await readCa(clone.dir), credentials: { get: async () => pair } }
  for (const server of new Set([url, ...knownApiServers(rootDir)])) {
    try {
      return await reportClone(commandClient(accessAt(access, server)), clone)
    } catch (error) {
      console.error(`cannot write an Event through ${server}: ${errorText(error)}`)
    }
  }
}
