import type { Channel, ConnectOptions } from '../../rpc/index.ts'
import { http2Engine } from '../../rpc/http2/index.ts'

/** Keep-alive must not drop a stalled server, because stalls are what is measured. */
const PATIENT: ConnectOptions = { keepaliveIntervalMs: 600_000, keepaliveTimeoutMs: 600_000 }

/** Opens a benchmark connection to Keelson or etcd. */
export function connect(endpoint: string): Channel {
  return http2Engine.connect(endpoint, PATIENT)
}
