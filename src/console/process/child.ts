import { existsSync } from 'node:fs'
import { readFile } from 'node:fs/promises'
import type { Socket } from 'node:net'
import { dirname, join } from 'node:path'
import { ConsoleServer, type ConsoleStoreTarget } from '../server/index.ts'
import type { ApiServerConnectionConfig, KubeCredentials } from '../../kube/client/access.ts'
import { realClock, runProgram } from '../../os/index.ts'
import { TlsAcceptor } from '../../rpc/index.ts'
import { memberLog } from '../../kube/control-plane/child/member-log.ts'
import {
  runChild,
  type ChildConnectionAcceptors,
} from '../../kube/control-plane/child/run-child.ts'
import { ask } from '../../rpc/json-socket/index.ts'
import { FAULTS_COMMAND, MAIN } from '../../os/program/program-path.ts'
import { acceptorLog } from '../../store/settings/options/listener-options.ts'
import { CONSOLE_SOCKET, type ConsoleSetup } from './setup.ts'
import type { HealthFinding } from '../../base/health/finding.ts'
import { MEMBER_FILES } from '../../store/process/enclosing-dirs.ts'

/** The owner of the data directory can issue this certificate anyway. It outlasts a session. */
const OWNER = { name: 'admin', groups: ['system:masters'], days: 1 }

/** The child process of a member that serves its console. */
export function runConsoleChild(): Promise<number> {
  return runChild(start)
}

async function start(
  setup: ConsoleSetup,
  acceptors: ChildConnectionAcceptors,
): Promise<{ close(): Promise<void> }> {
  const { urls, dataDir, tls, kube } = setup
  const log = memberLog(setup.logsDebug)
  const machineDir = dirname(dataDir)
  const isMachine = existsSync(join(machineDir, MEMBER_FILES.member))
  const server = new ConsoleServer({
    store: () => storeTarget(setup),
    kube: kube && (() => kubeAccess(kube.url, kube.keysDir)),
    readFaults: isMachine ? (signal) => readFaults(machineDir, signal) : undefined,
    owner: OWNER.name,
    redeemLink: (redeem) =>
      ask(join(dataDir, CONSOLE_SOCKET), { redeem }).then(
        (reply) => reply?.result === true,
        () => false,
      ),
    linkCommand: 'keelson console --data-dir DATA_DIR',
    clock: realClock,
    log,
  })
  const accept = (socket: Socket): void => server.accept(socket)
  const secure =
    tls && new TlsAcceptor(tls, ['http/1.1'], accept, acceptorLog('console', realClock, log))
  for (const url of urls) {
    acceptors.push(url.startsWith('https:') ? (socket) => secure?.enter(socket) : accept)
  }
  // It has no state that must outlast the process.
  return { close: () => Promise.resolve() }
}

/** The checks belong to a command, whose code no process that serves may load. */
async function readFaults(dir: string, signal: AbortSignal): Promise<readonly HealthFinding[]> {
  const output = await runProgram([process.execPath, MAIN, FAULTS_COMMAND], { cwd: dir, signal })
  return JSON.parse(output) as readonly HealthFinding[]
}

/** The member's own certificate is trusted too, since it may be self-signed. */
async function storeTarget(setup: ConsoleSetup): Promise<ConsoleStoreTarget> {
  const { clientUrls: endpoints, tls, caFile, needsCertificate } = setup
  if (tls === undefined) return { endpoints }
  const cert = await readFile(tls.certFile, 'utf8')
  const ca = caFile === '' ? cert : `${await readFile(caFile, 'utf8')}\n${cert}`
  if (!needsCertificate) return { endpoints, tls: { ca } }
  return { endpoints, tls: { ca, cert, key: await readFile(tls.keyFile, 'utf8') } }
}

async function kubeAccess(url: string, keysDir: string): Promise<ApiServerConnectionConfig> {
  if (!url.startsWith('https:')) return { url }
  const { ApiCertificateAuthority } = await import('../../kube/pki/api-certificate-authority.ts')
  const authority = await ApiCertificateAuthority.open(keysDir)
  let issued: Promise<KubeCredentials> | undefined
  return {
    url,
    ca: authority.cert,
    credentials: { get: () => (issued ??= authority.issue(OWNER)) },
  }
}
