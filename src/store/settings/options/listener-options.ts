import { ThrottledLog, type Clock, type Log } from '../../../base/index.ts'
import { fileDescriptors, realClock } from '../../../os/index.ts'
import type { TlsAcceptorEvent, AcceptorOptions } from '../../../rpc/index.ts'
import type { MemberSettings } from '../member-settings.ts'
import { serverTls } from './server-tls.ts'

/** What etcd keeps for itself. Of a larger limit the store keeps an eighth, and uses more too. */
const RESERVED_DESCRIPTORS_MIN = 150

/** The options of the client or peer listeners: TLS, event logging and port sharing. */
export async function acceptorOptions(
  flags: MemberSettings,
  side: 'client' | 'peer',
  dataDir: string,
  log: Log,
): Promise<AcceptorOptions> {
  const tls = await serverTls(flags, side, dataDir, log)
  return {
    ...(tls === undefined ? {} : { tls }),
    onAcceptorEvent: acceptorLog(side, realClock, log),
    connectionsMax: connectionsMax(side),
    isOwnerOnly: flags.ownerOnly,
    sharesPorts: flags.socketReusePort,
  }
}

/**
 * Leaves descriptors for the store's files. Peers may take half, so clients cannot shut them out.
 */
function connectionsMax(side: 'client' | 'peer'): number {
  const { limit } = fileDescriptors()
  if (!limit) return Infinity
  const reserved = Math.min(Math.max(RESERVED_DESCRIPTORS_MIN, limit / 8), limit / 2)
  return limit - (side === 'peer' ? reserved / 2 : reserved)
}

/** Logs certificate reloads and rejected connections. Tools match on etcd's text for the latter. */
export function acceptorLog(
  side: 'client' | 'peer' | 'console',
  clock: Clock,
  log: Log,
): (event: TlsAcceptorEvent) => void {
  const throttled = new ThrottledLog(clock, log)
  const refused = `rejected connection on ${side} endpoint`
  return (event) => {
    if (event.type === 'reloaded') return log.info(`reloaded the ${side} certificates`)
    if (event.type === 'notReloaded') {
      const text = `cannot reload the ${side} certificates; keeping the previous ones`
      return log.warn(text, { error: event.reason })
    }
    const { peer, reason, detail, silent } = event
    const error = detail === undefined ? reason : `${reason}: ${detail}`
    const fields = { 'remote-addr': peer, error }
    if (silent) log.debug(refused, fields)
    else throttled.warn(refused, fields, reason)
  }
}
