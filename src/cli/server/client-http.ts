import type { Member } from '../../member/index.ts'
import type { ServiceTable } from '../../rpc/index.ts'
import { Gateway } from '../../server/gateway/index.ts'
import { CallTraces, debugPages, HttpSite, type HttpTarget } from '../../server/http/index.ts'
import type { ServerFlags } from '../flags/server-flags.ts'

/** What is served at the clients' address: the services, and the same and more over HTTP/1. */
export interface ClientSite {
  readonly services: ServiceTable
  readonly site: HttpSite
}

/** `messageBytesMax`: as for gRPC. */
export function openClientSite(
  flags: ServerFlags,
  services: ServiceTable,
  target: HttpTarget & { readonly member: Member },
  messageBytesMax: number,
): ClientSite {
  // etcd shows its calls then, and its profiles as well.
  const isDebugged = flags.text('log-level') === 'debug'
  const traces = isDebugged ? new CallTraces() : undefined
  const served = traces?.watch(services) ?? services
  const access = {
    cors: flags.list('cors'),
    hostWhitelist: flags.list('host-whitelist'),
    certificateNames: () => flags.bool('client-cert-auth') && target.member.auth.enabled,
  }
  const profiling = flags.bool('enable-pprof') || isDebugged
  const debug = debugPages(target.member, {
    profiling,
    ...(traces === undefined ? {} : { traces }),
  })
  const gateway = flags.bool('enable-grpc-gateway')
    ? { gateway: new Gateway(served, { messageBytesMax }) }
    : {}
  return { services: served, site: new HttpSite({ ...target, access, debug, ...gateway }) }
}
