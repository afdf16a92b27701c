import { lookup } from 'node:dns/promises'
import { endpointUrl, KeelsonError } from '../../base/index.ts'
import { realClock } from '../../os/index.ts'
import { createStderrLog } from '../../os/log/server-log.ts'
import { notifyReady } from '../../os/supervisor/notify-ready.ts'
import { TcpGateway, type GatewayTcpAddress } from './tcp-gateway.ts'

/** The gateway's endpoints include its own address. */
export class GatewayError extends KeelsonError<'loop'> {}

/** `keelson gateway`. Resolves once it listens; the port then keeps the process alive. */
export async function runGateway(
  endpoints: readonly GatewayTcpAddress[],
  listenAddr: GatewayTcpAddress,
  retryDelay: number,
): Promise<void> {
  const log = createStderrLog('keelson/gateway')
  await refuseLoop(endpoints, listenAddr)
  const gateway = new TcpGateway(endpoints, retryDelay, realClock, log)
  await gateway.listen(listenAddr)
  // etcd's exact text: scripts wait for it.
  log.info('ready to proxy client requests', { endpoints: endpoints.map(showPlace) })
  await notifyReady(process.env['NOTIFY_SOCKET'], log)
}

async function refuseLoop(
  endpoints: readonly GatewayTcpAddress[],
  listenAddr: GatewayTcpAddress,
): Promise<void> {
  const own = (await lookup(listenAddr.host)).address
  for (const place of endpoints.filter(({ port }) => port === listenAddr.port)) {
    const { address } = await lookup(place.host)
    if (address !== own) continue
    throw new GatewayError(
      'loop',
      `--endpoints includes ${showPlace(place)}, which is the gateway's own --listen-addr; ` +
        'remove it from --endpoints',
    )
  }
}

function showPlace({ host, port }: GatewayTcpAddress): string {
  return endpointUrl(host, port).replace('http://', '')
}
