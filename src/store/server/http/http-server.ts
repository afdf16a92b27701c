import { ConnectionAcceptor, type AcceptorOptions } from '../../../rpc/index.ts'
import { HttpEndpoints, type HttpEndpointsOptions } from './http-endpoints.ts'

/** A running listener. */
export interface HttpServer {
  /** The bound URL, with the actual port. */
  readonly url: string
  /** Also drops requests in progress. */
  close(): Promise<void>
}

/**
 * Serves health, version and metrics at `url`, as etcd does. Port 0 picks a free port. Rejects as
 * `RpcServer.listen` does.
 */
export async function startHttpServer(
  url: string,
  target: HttpEndpointsOptions,
  options: AcceptorOptions = {},
): Promise<HttpServer> {
  const site = new HttpEndpoints(target)
  const acceptor = new ConnectionAcceptor({ ...options, onHttp1: site.accept })
  const close = async (): Promise<void> => {
    acceptor.close()
    site.close()
  }
  return { url: await acceptor.listen(url), close }
}
