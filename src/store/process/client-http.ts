import type { Member } from '../member/index.ts'
import type { RpcServiceTable } from '../../rpc/index.ts'
import { JsonGateway } from '../server/gateway/index.ts'
import {
  CallTraces,
  debugPages,
  HttpEndpoints,
  type HttpEndpointsOptions,
} from '../server/http/index.ts'
import type { MemberSettings } from '../settings/member-settings.ts'

/** The handlers of the client port: the gRPC services and the HTTP/1 endpoints. */
export interface ClientPortHandlers {
  readonly services: RpcServiceTable
  readonly site: HttpEndpoints
}

/** Creates the client port's handlers. `messageBytesMax` is gRPC's limit, for the gateway. */
export function openClientSite(
  flags: MemberSettings,
  services: RpcServiceTable,
  target: HttpEndpointsOptions & { readonly member: Member },
  messageBytesMax: number,
): ClientPortHandlers {
  // As in etcd, the debug log level enables request traces and profiling.
  const isDebugged = flags.logLevel === 'debug'
  const traces = isDebugged ? new CallTraces() : undefined
  const served = traces?.watch(services) ?? services
  const access = {
    cors: flags.cors,
    hostWhitelist: flags.hostWhitelist,
    isLocalOriginsOnly: flags.localOriginsOnly,
    certificateNames: () => flags.clientCertAuth && target.member.auth.enabled,
  }
  const profiling = flags.enablePprof || isDebugged
  const debug = debugPages(target.member, {
    profiling,
    ...(traces === undefined ? {} : { traces }),
  })
  const gateway = flags.enableGrpcGateway
    ? { gateway: new JsonGateway(served, { messageBytesMax }) }
    : {}
  return {
    services: served,
    site: new HttpEndpoints({ ...target, access, debug, ...gateway }),
  }
}
