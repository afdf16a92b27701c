import { Socket } from 'node:net'
import { assert } from '../../../base/index.ts'
import { connect } from '../../../client/index.ts'
import { startControlPlane, type ControlPlane } from '../control-plane.ts'
import type { ApiConnectionSource } from '../api-listener.ts'
import { realClock } from '../../../os/index.ts'
import { socketPairChannel } from '../../../rpc/http2/index.ts'
import { CONTROL_PLANE_SETTINGS } from '../../settings/control-plane.ts'
import { readSettings } from '../../../base/settings/setting.ts'
import { memberLog } from '../child/member-log.ts'
import { STORE_FD } from '../child/messages.ts'
import { fail, runChild, type ChildConnectionAcceptors } from '../child/run-child.ts'
import { tuneEngineForObjects } from '../../../os/supervisor/tune-engine.ts'
import type { ControlPlaneSetup } from './messages.ts'
import { controlPlaneOptions } from './options.ts'

/** The child process of a member that runs its control plane. */
export function runControlPlaneChild(): Promise<number> {
  tuneEngineForObjects()
  return runChild(start, { isEssential: true })
}

function start(
  setup: ControlPlaneSetup,
  acceptors: ChildConnectionAcceptors,
  stopping: Promise<void>,
): Promise<ControlPlane> {
  const log = memberLog(setup.logsDebug)
  process.on('warning', (warning) => log.warn('Node.js emitted a warning', { warning }))
  const store = new Socket({ fd: STORE_FD })
  const onClose = (): void => fail('the connection to the store was closed')
  store.on('error', () => {}).once('close', onClose)
  void stopping.then(() => store.off('close', onClose))
  const main = connect({
    endpoints: ['unix:pair'],
    openChannel: () => socketPairChannel(store),
    log,
  })
  const [first, ...others] = setup.addresses.map((address, at): ApiConnectionSource => {
    return { ...address, handOver: (accept) => (acceptors[at] = accept) }
  })
  assert(first !== undefined, 'the Kubernetes API has a URL')
  const settings = readSettings(CONTROL_PLANE_SETTINGS, setup.given)
  return startControlPlane(
    { ...controlPlaneOptions(settings, setup.holder, log), listeners: [first, ...others], main },
    { clock: realClock, log },
  )
}
