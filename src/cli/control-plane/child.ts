import { writeFile } from 'node:fs/promises'
import { Socket } from 'node:net'
import { assert, deferred, errorText } from '../../base/index.ts'
import { connect } from '../../client/index.ts'
import { readRanges } from '../../kube/apiserver/index.ts'
import { startControlPlane, type ControlPlane } from '../../kube/control-plane/control-plane.ts'
import { selectControllers } from '../../kube/control-plane/controller-selection.ts'
import type { ApiPort } from '../../kube/control-plane/listener.ts'
import { realClock } from '../../member/real-world/index.ts'
import { socketPairChannel } from '../../rpc/http2/index.ts'
import { tuneEngineForObjects } from '../tune-engine.ts'
import { loadApiSecurity } from './api-security.ts'
import { memberLog, report } from './member-log.ts'
import { STORE_FD, type Order, type Setup } from './messages.ts'

const EXIT_FAILED = 1
const EXIT_USAGE = 2
/** When memory runs out, Linux is to kill this process before the member. */
const OOM_SCORE_ADJUSTMENT = '500'

type Acceptors = ((socket: Socket) => void)[]

/** The child process of a member that runs its control plane. It ends with the member. */
export async function runControlPlaneChild(): Promise<number> {
  if (process.send === undefined) {
    console.error('keelson: only a member starts this command; see keelson object serve --help')
    return EXIT_USAGE
  }
  tuneEngineForObjects()
  writeFile('/proc/self/oom_score_adj', OOM_SCORE_ADJUSTMENT).catch(() => undefined)
  process.on('uncaughtException', (error) => fail(error.stack ?? errorText(error)))
  process.once('disconnect', () => process.exit(EXIT_FAILED))
  const setup = deferred<Setup>()
  const stopping = deferred<void>()
  const acceptors: Acceptors = []
  process.on('message', (order: Order, socket) => {
    if (order.type === 'start') setup.resolve(order.setup)
    else if (order.type === 'stop') stopping.resolve()
    else {
      report({ type: 'accepted' })
      if (socket instanceof Socket) acceptors[order.listener]?.(socket.on('error', () => {}))
    }
  })
  // Ctrl-C and systemd signal the member and this process together.
  for (const signal of ['SIGINT', 'SIGTERM']) process.on(signal, () => stopping.resolve())
  try {
    const controlPlane = await start(await setup.promise, acceptors, stopping.promise)
    report({ type: 'serving' })
    await stopping.promise
    await controlPlane.close()
  } catch (error) {
    await new Promise(() => fail(errorText(error)))
  }
  return process.exit(0)
}

function start(setup: Setup, acceptors: Acceptors, stopping: Promise<void>): Promise<ControlPlane> {
  const log = memberLog(setup.logsDebug)
  process.on('warning', (warning) => log.warn('warning of Node.js', { warning }))
  const store = new Socket({ fd: STORE_FD })
  const onClose = (): void => fail('the connection to the store was closed')
  store.on('error', () => {}).once('close', onClose)
  void stopping.then(() => store.off('close', onClose))
  const main = connect({
    endpoints: ['unix:pair'],
    openChannel: () => socketPairChannel(store),
    log,
  })
  const [first, ...others] = setup.addresses.map((address, at): ApiPort => {
    return { ...address, handOver: (accept) => (acceptors[at] = accept) }
  })
  assert(first !== undefined, 'the Kubernetes API has a URL')
  const { keysDir, tlsSans, advertiseAddress, egressSocket, holder, runsScheduler } = setup
  const components = { holder, controllers: selectControllers(setup.controllers), runsScheduler }
  const ranges = readRanges(setup.serviceNetworks, setup.nodePorts)
  return startControlPlane(
    {
      ...loadApiSecurity(setup.apiFlags, log),
      listeners: [first, ...others],
      keys: keysDir,
      tlsSans,
      advertiseAddress,
      egressSocket,
      components,
      main,
      ranges,
    },
    { clock: realClock, log },
  )
}

/** Tells the member the cause, which it logs, and exits. */
function fail(cause: string): void {
  report({ type: 'failed', cause }, () => process.exit(EXIT_FAILED))
}
