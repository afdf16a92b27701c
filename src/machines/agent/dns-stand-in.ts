// The process that serves a node's DNS between two agents.
import { errorText, SILENT_LOG, sleep, type Log } from '../../base/index.ts'
import { standIn, type DnsStateSnapshot } from '../../kube/network/dns/stand-in.ts'
import { RpcChildProcess, realClock, realRandom, serveParent } from '../../os/index.ts'
import { DNS_STAND_IN_COMMAND, MAIN } from '../../os/program/program-path.ts'

/** A machine kills its agent if a stop takes much longer. */
const START_MS = 4000
/** For the queries that the agent has already received. */
const DRAIN_MS = 100

interface DnsStandInCalls {
  serve(copy: DnsStateSnapshot): Promise<void>
}

/** Resolves when the stand-in answers, or when the agent can wait no longer. */
export async function leaveDnsStandIn(copy: DnsStateSnapshot, log: Log): Promise<void> {
  const child = new RpcChildProcess<DnsStandInCalls>(
    [process.execPath, MAIN, DNS_STAND_IN_COMMAND],
    {
      title: 'the temporary DNS server',
      stdio: ['ignore', 'ignore', 'ignore'],
      detached: true,
      cwd: '/',
    },
  )
  const serving = child.call('serve', copy).catch((error: unknown) => {
    log.warn('pods have no DNS until the next agent starts', { error: errorText(error) })
  })
  await Promise.race([serving, sleep(realClock, START_MS)])
  await sleep(realClock, DRAIN_MS)
}

/** The main function of the child process, which outlives its parent. */
export function runDnsStandIn(): Promise<never> {
  const ending = new AbortController()
  const deps = { clock: realClock, random: realRandom(), log: SILENT_LOG, signal: ending.signal }
  const serve: DnsStandInCalls['serve'] = (copy) =>
    new Promise((resolve, reject) => {
      process.once('SIGTERM', () => ending.abort())
      void standIn(deps, copy, resolve)
        .catch(reject)
        .then(() => setImmediate(() => process.exit()))
    })
  return serveParent({ serve }, { onStop: () => ending.abort(), onOrphaned: () => undefined })
}
