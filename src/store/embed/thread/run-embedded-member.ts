import { parentPort, workerData } from 'node:worker_threads'
import { assert, UsageError } from '../../../base/index.ts'
import { superviseMember, type MemberStopRequest } from '../../process/supervise-member.ts'
import { LiveValue } from '../../../os/supervisor/index.ts'
import type { MemberThreadReport, MemberThreadRequest, MemberThreadSetup } from '../messages.ts'
import { checkedSettingsOf } from './checked-settings.ts'
import { lockDataDir } from './data-dir-lock.ts'
import { embedCodeOf } from './error-code.ts'
import { untilNoFileRequests } from './file-requests.ts'
import { forwardedLog } from './forwarded-log.ts'
import { embedTextOf } from './join-advice.ts'
import { ProgramConnections } from './program-connections.ts'

/** Runs the member that `workerData` describes, and ends the thread when it has stopped. */
export async function runEmbeddedMember(): Promise<never> {
  assert(parentPort !== null, 'an embedded member runs in a worker thread')
  const connections = new ProgramConnections()
  const stopping = Promise.withResolvers<MemberStopRequest>()
  parentPort.on('message', (request: MemberThreadRequest) => {
    if (request.type === 'connect') connections.accept(request.port)
    else stopping.resolve({ signal: undefined })
  })
  const setup = workerData as MemberThreadSetup
  try {
    await runUntil(stopping.promise, setup, connections)
  } catch (error) {
    const code = embedCodeOf(error)
    // The causes of the other codes would only repeat the message.
    const options = code === 'failed' ? { cause: error } : {}
    const peerUrls = setup.given['initial-advertise-peer-urls']?.join().split(',') ?? []
    report({ type: 'failed', code, message: embedTextOf(error, peerUrls), options })
  }
  await untilNoFileRequests()
  // In a worker this ends only the thread, with whatever an unfinished start has left open.
  return process.exit()
}

async function runUntil(
  stopping: Promise<MemberStopRequest>,
  { given, hasLog }: MemberThreadSetup,
  connections: ProgramConnections,
): Promise<void> {
  const { checked, warnings } = await checkedSettingsOf(given)
  const { flags } = checked
  await lockDataDir(flags.dataDir)
  const log = forwardedLog(hasLog ? flags.logLevel : undefined, report)
  for (const warning of warnings) log.warn(warning)
  const ending = await superviseMember(
    {
      settings: new LiveValue(checked),
      log,
      hostProgram: {
        serve: (member, api) => {
          if (flags.listenPeerUrls.length === 0 && member.members().length > 1) {
            const text = 'holds a member of a cluster, so it needs the option cluster or peerUrl'
            throw new UsageError(`${flags.dataDir} ${text}`)
          }
          // The other copies would form a second store, and each store would grant the same locks.
          if (namesSeveral(flags.initialCluster) && member.hasAlwaysBeenAlone()) {
            throw new UsageError(
              `${flags.dataDir} holds a store of one member, and cluster cannot add others to it: ` +
                'start it with peerUrl instead, call membership.add, and start each new copy ' +
                'with join and an empty directory',
            )
          }
          return connections.serve(api)
        },
      },
      onReady: () => report({ type: 'ready', clientUrls: connections.clientUrls }),
    },
    stopping,
  )
  if ('error' in ending) throw ending.error
}

/** Whether a value of `--initial-cluster` has several names. One name may have several URLs. */
function namesSeveral(initialCluster: string): boolean {
  return new Set(initialCluster.split(',').map((member) => member.split('=')[0])).size > 1
}

function report(message: MemberThreadReport): void {
  parentPort?.postMessage(message, [])
}
